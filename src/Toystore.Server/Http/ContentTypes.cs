using System.Diagnostics.CodeAnalysis;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Primitives;

namespace Toystore.Server.Http;

/// <summary>Content types and encodings of values, which are returned as they were sent.</summary>
internal static class ContentTypes
{
    public const string Bytes = "application/octet-stream";
    public const string Text = "text/plain; charset=utf-8";

    private const int LengthMax = 255;
    private const int EncodingLengthMax = 64;

    public static bool TryTake(string? sent, out string? contentType, [NotNullWhen(false)] out string? problem)
    {
        contentType = string.IsNullOrEmpty(sent) ? null : sent;
        problem =
            contentType is null || IsSendable(contentType)
                ? null
                : $"The Content-Type must be at most {LengthMax} printable ASCII characters.";
        return problem is null;
    }

    /// <summary>Reads a <c>Content-Encoding</c> header; <c>identity</c> counts as none.</summary>
    public static bool TryTakeEncoding(StringValues sent, out string? encoding, [NotNullWhen(false)] out string? problem)
    {
        encoding = sent.Count == 0 ? null : sent.ToString();
        if (string.IsNullOrEmpty(encoding) || encoding.Equals("identity", StringComparison.OrdinalIgnoreCase))
        {
            encoding = null;
        }

        problem =
            encoding is null || (encoding.Length <= EncodingLengthMax && !encoding.AsSpan().ContainsAnyExceptInRange(' ', '~'))
                ? null
                : $"The Content-Encoding must be at most {EncodingLengthMax} printable ASCII characters, like gzip.";
        return problem is null;
    }

    /// <summary>
    /// Sets the content type of a response with a value. Anyone who may write can store a page or picture with scripts, and a browser would
    /// run these as if they were this server's own. So every type that is not plainly harmless is put into a sandbox.
    /// </summary>
    public static void Set(HttpResponse response, string? contentType)
    {
        var type = Sendable(contentType);
        response.ContentType = type;
        if (!IsHarmless(type))
        {
            response.Headers.ContentSecurityPolicy = "sandbox";
            response.Headers.XContentTypeOptions = "nosniff";
        }
    }

    /// <summary>Returns a content type that a header can hold: clients of other protocols may have stored any text as the type.</summary>
    public static string Sendable(string? contentType) => contentType is not null && IsSendable(contentType) ? contentType : Bytes;

    // Compares whole texts only: a browser takes the last of several types in one header.
    private static bool IsHarmless(string type) =>
        type
            is Bytes
                or Text
                or "text/plain"
                or "text/plain;charset=utf-8"
                or "application/json"
                or "application/json; charset=utf-8"
                or "application/json;charset=utf-8";

    private static bool IsSendable(string type) =>
        type.Length is > 0 and <= LengthMax && type.AsSpan().IndexOfAnyExceptInRange(' ', '~') < 0;
}
