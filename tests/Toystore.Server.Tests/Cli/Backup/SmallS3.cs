using System.Collections.Concurrent;
using System.Security.Cryptography;
using System.Xml.Linq;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;

namespace Toystore.Tests.Cli.Backup;

/// <summary>
/// A server with the bucket <c>bucket</c> and the four requests of S3 that backups use. Like some real ones, it refuses checksums and
/// encodings in chunks, and requires <c>Content-MD5</c> as a bucket with Object Lock does. Its pages have two names.
/// </summary>
internal sealed class SmallS3 : IAsyncDisposable
{
    private static readonly XNamespace S3 = "http://s3.amazonaws.com/doc/2006-03-01/";

    private readonly WebApplication _app;

    private SmallS3()
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.UseUrls("http://127.0.0.1:0");
        _app = builder.Build();
        _app.Run(context => Faults.TryDequeue(out var fault) ? fault(context) : AnswerAsync(context));
    }

    public ConcurrentDictionary<string, byte[]> Objects { get; } = new();

    /// <summary>Handlers that answer the next requests in place of the bucket, one each.</summary>
    public ConcurrentQueue<RequestDelegate> Faults { get; } = new();

    public string Endpoint => _app.Urls.Single();

    public static async Task<SmallS3> StartAsync()
    {
        var server = new SmallS3();
        await server._app.StartAsync();
        return server;
    }

    public ValueTask DisposeAsync() => _app.DisposeAsync();

    private static Task RefuseAsync(HttpContext context, int status, string code)
    {
        context.Response.StatusCode = status;
        return context.Response.WriteAsync($"<Error><Code>{code}</Code><Message>{code}</Message></Error>");
    }

    private async Task AnswerAsync(HttpContext context)
    {
        var request = context.Request;
        var parts = context.Request.Path.Value!.Split('/', 3);
        var name = parts.ElementAtOrDefault(2) ?? "";
        if (!request.Headers.Authorization.ToString().Contains("Credential=id/", StringComparison.Ordinal))
        {
            await RefuseAsync(context, 403, "AccessDenied");
        }
        else if (
            request.Headers.Keys.Any(static header =>
                header.Contains("checksum", StringComparison.OrdinalIgnoreCase)
                || header.Contains("decoded", StringComparison.OrdinalIgnoreCase)
            )
        )
        {
            await RefuseAsync(context, 400, "NotImplemented");
        }
        else if (parts[1] != "bucket")
        {
            await RefuseAsync(context, 404, "NoSuchBucket");
        }
        else if (name.Length == 0)
        {
            await ListAsync(context);
        }
        else if (request.Method == "PUT")
        {
            await PutAsync(context, name);
        }
        else if (request.Method == "DELETE")
        {
            await Task.FromResult(Objects.TryRemove(name, out _));
        }
        else if (Objects.TryGetValue(name, out var bytes))
        {
            await context.Response.Body.WriteAsync(bytes).AsTask();
        }
        else
        {
            await RefuseAsync(context, 404, "NoSuchKey");
        }
    }

    private async Task PutAsync(HttpContext context, string name)
    {
        using var body = new MemoryStream();
        await context.Request.Body.CopyToAsync(body);
#pragma warning disable CA5351 // The protocol prescribes MD5.
        if (context.Request.Headers.ContentMD5 != Convert.ToBase64String(MD5.HashData(body.ToArray())))
#pragma warning restore CA5351
        {
            await RefuseAsync(context, 400, "InvalidRequest");
            return;
        }

        if (context.Request.Headers["x-amz-content-sha256"] == Convert.ToHexStringLower(SHA256.HashData(body.ToArray())))
        {
            Objects[name] = body.ToArray();
            return;
        }

        await RefuseAsync(context, 400, "XAmzContentSHA256Mismatch");
    }

    private Task ListAsync(HttpContext context)
    {
        var prefix = $"{context.Request.Query["prefix"]}";
        var after = $"{context.Request.Query["continuation-token"]}";
        var names = Objects
            .Keys.Where(name => name.StartsWith(prefix, StringComparison.Ordinal) && string.CompareOrdinal(name, after) > 0)
            .Order(StringComparer.Ordinal)
            .ToList();
        var page = new XElement(
            S3 + "ListBucketResult",
            new XElement(S3 + "IsTruncated", names.Count > 2),
            names.Count > 2 ? new XElement(S3 + "NextContinuationToken", names[1]) : null,
            names
                .Take(2)
                .Select(name => new XElement(
                    S3 + "Contents",
                    new XElement(S3 + "Key", name),
                    new XElement(S3 + "Size", Objects[name].Length),
                    new XElement(S3 + "LastModified", "2026-05-01T02:00:00.000Z")
                ))
        );
        return context.Response.WriteAsync(page.ToString());
    }
}
