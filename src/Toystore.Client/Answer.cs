using System.Globalization;
using System.Net;
using System.Net.Http.Headers;
using System.Text;
using System.Text.Json;
using Toystore.Calls;

namespace Toystore.Client;

/// <summary>A complete answer of one node: status, headers and body.</summary>
internal sealed record Answer(HttpStatusCode Status, HttpResponseHeaders Headers, HttpContentHeaders ContentHeaders, byte[] Body, Uri Node)
{
    private const int PartBytes = 16 << 10;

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
                : $"{Node} answered {(int)Status} without saying why.{ConnectionFailures.PortHint(Node)}"
        );

    /// <summary>The token in the header <c>Toystore-Context</c>; null if there is none.</summary>
    public ContextToken? Context => Header("Toystore-Context") is { Length: > 0 } text ? new ContextToken(text) : null;

    /// <summary>True if a Toystore node wrote the answer, and not a proxy or another server at its address.</summary>
    public bool IsOurs => Problem.Name.Length > 0 || Context is not null;

    /// <summary>True if the credentials are missing or wrong, or the user lacks the right.</summary>
    public bool IsDenied => Status is HttpStatusCode.Unauthorized or HttpStatusCode.Forbidden;

    /// <summary>True if the node has rejected the client's credentials, its rights or the way it connects. A retry does not help.</summary>
    public bool IsRejection => IsDenied || Status is HttpStatusCode.MisdirectedRequest || Problem.Name == "bad-request";

    /// <summary>True if the node says that its own state is the cause, or a proxy says that it cannot reach the node.</summary>
    public bool IsNodeTrouble => IsOurs ? Problem.NodeTrouble || Status == HttpStatusCode.Gone : IsUnready;

    /// <summary>True if the node has not done the call, and another node might.</summary>
    public bool IsRefusal => Status is HttpStatusCode.ServiceUnavailable or HttpStatusCode.TooManyRequests;

    /// <summary>True if the node asks its clients to slow down.</summary>
    public bool IsOverloaded => Status == HttpStatusCode.TooManyRequests || (IsRefusal && Problem.Name == "overloaded");

    /// <summary>True if the answer to a health check says that the node cannot serve.</summary>
    public bool IsUnready =>
        Status is HttpStatusCode.BadGateway or HttpStatusCode.ServiceUnavailable or HttpStatusCode.GatewayTimeout or HttpStatusCode.Gone;

    /// <summary>The explanation in the answer to a health check.</summary>
    public string HealthText => ContentHeaders.ContentType?.MediaType is "text/plain" ? Encoding.UTF8.GetString(Body).Trim() : Detail;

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

    /// <summary>Reads the body of a response, and tells <paramref name="watch"/> of each part that arrives.</summary>
    /// <exception cref="IOException">The connection broke.</exception>
    public static async Task<Sent> ReadAsync(
        HttpResponseMessage response,
        Uri node,
        int bytesMax,
        SilenceWatch watch,
        CancellationToken cancellationToken
    )
    {
        var announced = response.Content.Headers.ContentLength;
        if (announced > bytesMax)
        {
            return TooLarge(node, bytesMax);
        }

        await using var stream = await response.Content.ReadAsStreamAsync(cancellationToken);
        var body = GC.AllocateUninitializedArray<byte>((int)(announced ?? PartBytes));
        var length = 0;
        while (length != announced)
        {
            if (length == body.Length)
            {
                Array.Resize(ref body, (int)Math.Min(2L * length, Array.MaxLength));
            }

            var read = await stream.ReadAsync(body.AsMemory(length), cancellationToken);
            if (read == 0)
            {
                body = announced is null ? body[..length] : throw new EndOfStreamException();
                break;
            }

            watch.Hear();
            length += read;
            if (length > bytesMax)
            {
                return TooLarge(node, bytesMax);
            }
        }

        return new Sent.Answered(new Answer(response.StatusCode, response.Headers, response.Content.Headers, body, node));
    }

    /// <summary>Returns the result of a call whose answer is beyond the client's limit.</summary>
    public static Sent.Lost TooLarge(Uri node, int bytesMax) =>
        new(FormattableString.Invariant($"The answer of {node} has more than {bytesMax} bytes. Raise the option AnswerBytesMax."))
        {
            IsTooLarge = true,
        };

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
