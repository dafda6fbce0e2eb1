using System.Globalization;
using System.Net;
using System.Net.Http.Headers;
using System.Text.Json;
using Toystore.Calls;

namespace Toystore.Client;

/// <summary>A complete answer of one node: status, headers and body.</summary>
internal sealed record Answer(HttpStatusCode Status, HttpResponseHeaders Headers, HttpContentHeaders ContentHeaders, byte[] Body, Uri Node)
{
    private Problem? _problem;

    /// <summary>The error that the answer describes; all parts are null if it describes none in Toystore's format.</summary>
    public Problem Problem => _problem ??= ReadProblem();

    /// <summary>The explanation that came with an error, or a sentence that names the status.</summary>
    public string Detail =>
        Problem.Detail
        ?? Problem.Title
        ?? (
            Status == HttpStatusCode.RequestUriTooLong
                ? $"The URL of the request is too long for {Node}: use a shorter key, or read an element with a long name from its page."
                : $"{Node} answered {(int)Status} without saying why."
        );

    /// <summary>The token in the header <c>Toystore-Context</c>; null if there is none.</summary>
    public ContextToken? Context => Header("Toystore-Context") is { Length: > 0 } text ? new ContextToken(text) : null;

    /// <summary>True if a Toystore node wrote the answer, and not a proxy or another server at its address.</summary>
    public bool IsOurs => Problem.Name.Length > 0 || Context is not null;

    /// <summary>True if the credentials are missing or wrong, or the user lacks the right.</summary>
    public bool IsDenied => Status is HttpStatusCode.Unauthorized or HttpStatusCode.Forbidden;

    /// <summary>True if the node has rejected the client's credentials, its rights or the way it connects. A retry does not help.</summary>
    public bool IsRejection => IsDenied || Status is HttpStatusCode.MisdirectedRequest || Problem.Name == "bad-request";

    /// <summary>The delay before a retry that the server asks for; 1 s if it names none.</summary>
    public TimeSpan RetryAfter => Headers.RetryAfter?.Delta is { } delta && delta > TimeSpan.Zero ? delta : TimeSpan.FromSeconds(1);

    /// <summary>Returns the answer that a call on a shared connection would have got as a request of its own.</summary>
    public static Answer Of(SharedReply.Failed failed, Uri node)
    {
        using var response = new HttpResponseMessage();
        response.Content.Headers.ContentType = new MediaTypeHeaderValue("application/problem+json");
        foreach (var (name, value) in failed.Headers)
        {
            response.Headers.TryAddWithoutValidation(name, value);
        }

        return new Answer((HttpStatusCode)failed.Status, response.Headers, response.Content.Headers, failed.Problem.ToArray(), node);
    }

    /// <summary>Returns the first value of a header; null if the header is missing.</summary>
    public string? Header(string name) =>
        Headers.NonValidated.TryGetValues(name, out var values) || ContentHeaders.NonValidated.TryGetValues(name, out values)
            ? values.First()
            : null;

    /// <summary>Reads a time in RFC 3339; null if the text is missing or anything else.</summary>
    public static DateTimeOffset? ReadMoment(string? text) =>
        DateTimeOffset.TryParse(
            text,
            CultureInfo.InvariantCulture,
            DateTimeStyles.AssumeUniversal | DateTimeStyles.AdjustToUniversal,
            out var moment
        )
            ? moment
            : null;

    private Problem ReadProblem()
    {
        if (ContentHeaders.ContentType?.MediaType is "application/problem+json" && Body.Length > 0)
        {
            try
            {
                return JsonSerializer.Deserialize(Body, Wire.Default.Problem) ?? new Problem(null, null, null, null, null);
            }
            catch (JsonException)
            {
                // The status alone must do.
            }
        }

        return new Problem(null, null, null, null, null);
    }
}
