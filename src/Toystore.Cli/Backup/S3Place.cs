using System.Net;
using System.Runtime.InteropServices;
using System.Web;
using Amazon;
using Amazon.Runtime;
using Amazon.S3;
using Amazon.S3.Model;
using Toystore.Node.Backup;

namespace Toystore.Cli.Backup;

/// <summary>
/// A bucket for backups, at Amazon S3 or a server that speaks its protocol. Uses single requests without conditions or extra checksums,
/// which all of them know. Credentials come from the SDK's usual chain, beginning with <c>AWS_ACCESS_KEY_ID</c>.
/// </summary>
internal sealed class S3Place : IBackupPlace
{
    /// <summary>The form of an address.</summary>
    public const string Form = "s3://BUCKET/PATH, with ?endpoint=https://HOST:PORT for another server than Amazon's, and region=REGION";

    private readonly Lazy<AmazonS3Client> _client;
    private readonly string _bucket;
    private readonly string _path;
    private readonly string _address;

    private S3Place(Uri address, AmazonS3Config config, AWSCredentials? credentials)
    {
        (_address, _bucket) = (address.GetLeftPart(UriPartial.Path).TrimEnd('/'), address.Host);
        _path = Uri.UnescapeDataString(address.AbsolutePath).Trim('/') is { Length: > 0 } path ? $"{path}/" : "";
        _client = new(
            () => credentials is null ? new AmazonS3Client(config) : new AmazonS3Client(credentials, config),
            LazyThreadSafetyMode.PublicationOnly
        );
    }

    /// <summary>Returns the place with an address; null if that does not have the <see cref="Form"/>.</summary>
    public static S3Place? Of(string address, AWSCredentials? credentials = null)
    {
        if (!Uri.TryCreate(address, UriKind.Absolute, out var uri) || uri is not { Host.Length: > 0, UserInfo: "", Port: -1 })
        {
            return null;
        }

        var query = HttpUtility.ParseQueryString(uri.Query);
        var (endpoint, region) = (query["endpoint"], query["region"]);
        if (query.AllKeys.Any(static name => name is not ("endpoint" or "region")) || (endpoint is not null && !IsHttp(endpoint)))
        {
            return null;
        }

        var config = new AmazonS3Config
        {
            RequestChecksumCalculation = RequestChecksumCalculation.WHEN_REQUIRED,
            ResponseChecksumValidation = ResponseChecksumValidation.WHEN_REQUIRED,
            Timeout = TimeSpan.FromMinutes(5),
        };
        if (endpoint is not null)
        {
            (config.ServiceURL, config.ForcePathStyle, config.AuthenticationRegion) = (endpoint, true, region ?? "us-east-1");
        }
        else if (region is not null)
        {
            config.RegionEndpoint = RegionEndpoint.GetBySystemName(region);
        }

        return new S3Place(uri, config, credentials);

        static bool IsHttp(string text) => Uri.TryCreate(text, UriKind.Absolute, out var uri) && uri.Scheme is "http" or "https";
    }

    /// <inheritdoc/>
    public Task PutAsync(string name, ReadOnlyMemory<byte> bytes, CancellationToken cancellationToken) =>
        AskAsync(
            client =>
            {
                var array = MemoryMarshal.TryGetArray(bytes, out var segment) && segment.Array is not null ? segment : bytes.ToArray();
                var request = new PutObjectRequest
                {
                    BucketName = _bucket,
                    Key = _path + name,
                    InputStream = new MemoryStream(array.Array!, array.Offset, array.Count, writable: false),
                    UseChunkEncoding = false,
                };
                return client.PutObjectAsync(request, cancellationToken);
            },
            cancellationToken
        );

    /// <inheritdoc/>
    public Task<byte[]?> GetAsync(string name, CancellationToken cancellationToken) =>
        AskAsync(
            async client =>
            {
                try
                {
                    using var response = await client.GetObjectAsync(_bucket, _path + name, cancellationToken);
                    using var bytes = new MemoryStream();
                    await response.ResponseStream.CopyToAsync(bytes, cancellationToken);
                    return bytes.ToArray();
                }
                catch (AmazonS3Exception missing) when (missing is { StatusCode: HttpStatusCode.NotFound, ErrorCode: not "NoSuchBucket" })
                {
                    return null;
                }
            },
            cancellationToken
        );

    /// <inheritdoc/>
    public Task<IReadOnlyList<BackupFile>> ListAsync(string folder, CancellationToken cancellationToken) =>
        AskAsync<IReadOnlyList<BackupFile>>(
            async client =>
            {
                var (files, request) = (new List<BackupFile>(), new ListObjectsV2Request { BucketName = _bucket, Prefix = _path + folder });
                await foreach (var page in client.Paginators.ListObjectsV2(request).Responses.WithCancellation(cancellationToken))
                {
                    files.AddRange(
                        (page.S3Objects ?? []).Select(file => new BackupFile(
                            file.Key[_path.Length..],
                            file.Size ?? 0,
                            file.LastModified ?? DateTime.UnixEpoch
                        ))
                    );
                }

                return files;
            },
            cancellationToken
        );

    /// <inheritdoc/>
    public Task DeleteAsync(string name, CancellationToken cancellationToken) =>
        AskAsync(client => client.DeleteObjectAsync(_bucket, _path + name, cancellationToken), cancellationToken);

    /// <inheritdoc/>
    public override string ToString() => _address;

    // Looking for credentials blocks, so it begins on the thread pool. The SDK has repeated a request before it fails.
    private async Task<T> AskAsync<T>(Func<AmazonS3Client, Task<T>> call, CancellationToken cancellationToken)
    {
        await Task.Yield();
        try
        {
            return await call(_client.Value);
        }
        catch (AmazonClientException problem)
        {
            throw new IOException(
                $"{problem.Message.ReplaceLineEndings("\n").Split('\n')[0].TrimEnd('.', ':')}. Set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, and ?region= or ?endpoint= in the address",
                problem
            );
        }
        catch (Exception problem)
            when (problem is AmazonServiceException or HttpRequestException or TimeoutException or System.Xml.XmlException
                || (problem is OperationCanceledException && !cancellationToken.IsCancellationRequested)
            )
        {
            throw new IOException(problem.Message, problem);
        }
    }
}
