using System.Globalization;
using System.Text.Encodings.Web;
using System.Text.Json;
using Toystore.Node;
using Toystore.Server.Access;

namespace Toystore.Server.Http;

/// <summary>An error as clients see it (RFC 9457). Its type tells programs what happened, its detail tells people what to do.</summary>
internal sealed class Problem(string name, int status, string title, string detail)
{
    public const string TypePrefix = "urn:toystore:problem:";

    private const int RetrySecondsOfDisks = 30;

    // People read these sentences in their terminal, with quotation marks in them. No browser takes them for a page.
    private static readonly HttpJson Json = new(
        new JsonSerializerOptions(HttpJson.Default.Options) { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping }
    );

    private byte[]? _json;

    /// <summary>The problem of a key without a value. It is by far the most frequent one, so its text is made only once.</summary>
    public static readonly Problem NotFound = new(
        "not-found",
        404,
        "The key has no value",
        "Nothing is stored under this key: it was never written, was deleted, or has expired."
    );

    public static readonly Problem HoldsCollection = WrongType(
        "The key holds a collection (a hash, a set, a sorted set, a list or a stream), which has no single value. Its elements are at /v1/collections/{key}."
    );

    public static readonly Problem NoSuchPath = new(
        "no-such-path",
        404,
        "There is nothing at this path",
        "GET /v1/openapi.json lists the routes. Values are at /v1/keys/{key}."
    );

    public static readonly Problem TooManyWords = new(
        "too-large",
        413,
        "The request is too large",
        $"The commands of a request have at most {ElementJson.WriteTokensMax} JSON tokens, which is about one for each argument. Split it."
    );

    public static readonly Problem Stopping = Unavailable("The node is stopping. Ask another one.").AsNodeTrouble();

    public static readonly Problem Internal = new(
        "internal",
        500,
        "The server failed",
        "The server failed unexpectedly; its log has the cause. A write may or may not have been done: read the key to see what it holds now."
    );

    public static readonly Problem CrossSite = new(
        "cross-site",
        403,
        "Cross-site request refused",
        "A browser sent this from a page of another site (Origin is not Host). Send it from a page of this server or without a browser. A proxy must pass the Host header on unchanged."
    );

    public static readonly Problem Stranger = new(
        "unauthorized",
        401,
        "Authentication required",
        "Send a user's name and secret ('Authorization: Bearer NAME:SECRET', or Basic), or a token of the node ('Authorization: Bearer TOKEN'). For toystore, set TOYSTORE_USER and TOYSTORE_SECRET, or TOYSTORE_TOKEN. In .NET, set User and Secret, or Token, in ToystoreHttpOptions or the connection string. A client certificate that the node trusts also works."
    );

    public static readonly Problem WrongSecret = new(
        "unauthorized",
        401,
        "Authentication failed",
        "The name and secret, or the token, are refused: they are wrong, or the user is disabled or removed. For toystore, check TOYSTORE_USER and TOYSTORE_SECRET, or else TOYSTORE_TOKEN. In .NET, check that both User and Secret are set, or else Token."
    );

    public static readonly Problem NeedsTls = BadRequest(
        400,
        "This node requires TLS: put https:// before its address, as in toystore --node https://HOST:PORT."
    );

    public static readonly Problem WrongHost = new(
        "wrong-host",
        421,
        "Host name not allowed",
        "This node has no authentication, so it only accepts requests for localhost or an IP address, to prevent DNS rebinding. Use one of those, or start the node with TOYSTORE_TOKEN."
    );

    public static readonly Problem KeysFromElsewhere = NotFromHere(
        "The cluster's keys can only be shown and changed on a node's own machine: run toystore keys there, with --node and the node's listening address."
    );

    public static readonly Problem ForcedFromElsewhere = NotFromHere(
        "The topology can only be forced on a node's own machine: run toystore topology force there, with --node and the node's listening address."
    );

    public static readonly Problem ChangedFromElsewhere = NotFromHere(
        "The cluster can only be changed on a node's own machine: run toystore cluster there, with --node and the node's listening address. A plan (plan=true) can be requested from any machine."
    );

    /// <summary>The last part of the problem's type, like <c>not-found</c>.</summary>
    public string Name { get; } = name;

    public int Status { get; } = status;

    public string Title { get; } = title;

    public string Detail { get; } = detail;

    /// <summary>The number of owners that had to answer; null if that is not the problem.</summary>
    public int? Needed { get; private init; }

    /// <summary>The number of owners that did answer; null if that is not the problem.</summary>
    public int? Got { get; private init; }

    /// <summary>The time to wait before a retry, in whole seconds; null if waiting does not help.</summary>
    public string? RetryAfter { get; private init; }

    /// <summary>The methods that the path takes; null unless the method is the problem.</summary>
    public string? Allow { get; private init; }

    /// <summary>True if the connection must be closed, because the client goes on sending a body that is not read.</summary>
    public bool ClosesConnection { get; private init; }

    /// <summary>True if the cause is the state of this node, so that other nodes may serve all calls meanwhile.</summary>
    public bool IsNodeTrouble { get; private init; }

    /// <summary>Returns the problem as a node reports it: one that cannot serve takes the blame for being unavailable.</summary>
    public Problem At(INodeHealth? node) =>
        Name == "unavailable" && node is { WriteProblem: not null } or ToystoreNode { RefusesWrites: true } ? AsNodeTrouble() : this;

    public static Problem Invalid(string detail) => new("invalid", 400, "The request is invalid", detail);

    public static Problem RefusedCertificate(string detail) => new("unauthorized", 401, "The certificate is refused", detail);

    /// <summary>Returns a problem of the same type, with more advice in its detail.</summary>
    public Problem And(string advice) => new(Name, Status, Title, $"{Detail} {advice}");

    public static Problem NotAllowed(string detail) => new("not-allowed", 403, "The user lacks a right", detail);

    public static Problem UsersUnchanged(string detail) => new("users-unchanged", 409, "The change of users is refused", detail);

    /// <summary>Returns the problem of a request that cannot be judged or logged now. Nothing was done.</summary>
    public static Problem Later(string detail) =>
        new("unavailable", 503, "The request cannot be admitted now", detail) { RetryAfter = "1" };

    public static Problem WrongType(string detail) => new("wrong-type", 409, "The key holds another type", detail);

    public static Problem BadRequest(int status, string detail) => new("bad-request", status, "The request could not be read", detail);

    public static Problem MethodNotAllowed(string allow) =>
        new("method-not-allowed", 405, "The method is not allowed here", $"This path takes {allow}.") { Allow = allow };

    public static Problem UnsupportedForm(string? contentType) =>
        new(
            "unsupported-form",
            415,
            "Not a form",
            $"The content type is '{contentType}'; send application/x-www-form-urlencoded or multipart/form-data, or use PUT /v1/keys/{{key}}."
        );

    public static Problem BodyTooLarge(int bytesMax, int valueBytesMax) =>
        bytesMax == valueBytesMax
            ? TooLarge(bytesMax)
            : new(
                "too-large",
                413,
                "The request is too large",
                FormattableString.Invariant($"A request has at most {bytesMax} bytes as JSON, and each value {valueBytesMax}. Split it.")
            );

    public static Problem TooLarge(int bytesMax) =>
        new(
            "too-large",
            413,
            "The value is too large",
            string.Create(CultureInfo.InvariantCulture, $"A value has at most {bytesMax} bytes. Split it across several keys.")
        )
        {
            ClosesConnection = true,
        };

    /// <summary>Returns the problem that a read ended with.</summary>
    public static Problem Of(ReadOutcome outcome) =>
        outcome switch
        {
            ReadOutcome.NotFound => NotFound,
            ReadOutcome.Unavailable unavailable => Unavailable(unavailable.Detail, unavailable.Needed, unavailable.Got),
            ReadOutcome.Overloaded overloaded => Overloaded(overloaded.RetryAfter),
            ReadOutcome.Invalid { IsCollection: true } => HoldsCollection,
            ReadOutcome.Invalid invalid => Invalid(invalid.Problem),
            _ => throw new Core.InvariantException($"{outcome} is not a problem"),
        };

    /// <summary>Returns the problem of a caller that may not do what it has asked for.</summary>
    public static Problem Of(NotAllowedException refusal) => refusal.IsUnlogged ? Later(refusal.Message) : NotAllowed(refusal.Message);

    /// <summary>Returns the problem that a write or delete ended with.</summary>
    public static Problem Of(WriteOutcome outcome) =>
        outcome switch
        {
            WriteOutcome.PreconditionFailed => new(
                "precondition-failed",
                412,
                "The precondition failed",
                "Nothing was written. Read the key and decide again. Toystore-Context, if present, describes the key's current state."
            ),
            WriteOutcome.NotDone notDone => Of(notDone),
            WriteOutcome.Unknown unknown => Unknown(unknown.Detail, unknown.Needed, unknown.Got),
            WriteOutcome.Invalid { IsCollection: true } => HoldsCollection,
            WriteOutcome.Invalid invalid => Invalid(invalid.Problem),
            _ => throw new Core.InvariantException($"{outcome} is not a problem"),
        };

    /// <summary>Returns the problem that a read of elements ended with.</summary>
    public static Problem Of(ElementReadOutcome outcome) =>
        outcome switch
        {
            ElementReadOutcome.Invalid { IsWrongType: true } wrong => WrongType($"{wrong.Problem} Values are at /v1/keys/{{key}}."),
            ElementReadOutcome.Unavailable(var detail) => Unavailable(detail),
            _ => Of(outcome.AsFailure()),
        };

    /// <summary>Returns the problem that a write of elements ended with.</summary>
    public static Problem Of(ElementWriteOutcome outcome) =>
        outcome switch
        {
            ElementWriteOutcome.Invalid { IsWrongType: true } wrong => WrongType(wrong.Problem),
            ElementWriteOutcome.Unknown(var detail) => Unknown(detail),
            _ => Of(outcome.AsFailure()),
        };

    /// <summary>Returns the problem that a watch, a subscription or a message was refused with.</summary>
    public static Problem Of(ToystoreException failure) => failure.IsTransient ? Later(failure.Message) : Invalid(failure.Message);

    /// <summary>Returns the problem that a listing ended with.</summary>
    public static Problem Of(ListOutcome outcome) =>
        outcome switch
        {
            ListOutcome.Unavailable unavailable => Unavailable(unavailable.Detail),
            ListOutcome.Overloaded overloaded => Overloaded(overloaded.RetryAfter),
            ListOutcome.Invalid invalid => Invalid(invalid.Problem),
            _ => throw new Core.InvariantException($"{outcome} is not a problem"),
        };

    /// <summary>Returns the problem of a write that may have been done.</summary>
    public static Problem Unknown(string detail, int? needed = null, int? got = null) =>
        new("unknown", 504, "It is not known whether the write was done", detail) { Needed = needed, Got = got };

    /// <summary>Returns the problem of a request that too few owners answered.</summary>
    public static Problem Unavailable(string detail, int? needed = null, int? got = null) =>
        new("unavailable", 503, "Too few owners of the key can be reached", detail)
        {
            Needed = needed,
            Got = got,
            RetryAfter = "1",
        };

    /// <summary>Returns the problem as <c>application/problem+json</c>.</summary>
    public byte[] ToJson()
    {
        if (_json is null)
        {
            var document = new ProblemDocument(TypePrefix + Name, Title, Status, Detail, Needed, Got, IsNodeTrouble);
            _json = JsonSerializer.SerializeToUtf8Bytes(document, Json.ProblemDocument);
        }

        return _json;
    }

    private static Problem Of(WriteOutcome.NotDone notDone) =>
        notDone.Reason switch
        {
            NotDoneReason.Unavailable => Unavailable(notDone.Detail),
            NotDoneReason.Overloaded => Overloaded(TimeSpan.FromSeconds(1), notDone.Detail),
            NotDoneReason.DiskFull => new("disk-full", 503, "The disks are full", notDone.Detail)
            {
                RetryAfter = Seconds(RetrySecondsOfDisks),
            },
            NotDoneReason.ReadOnly => new("read-only", 503, "The disks refuse writes", notDone.Detail)
            {
                RetryAfter = Seconds(RetrySecondsOfDisks),
            },
            NotDoneReason.TooManySiblings => new("too-many-siblings", 409, "The key has too many values", notDone.Detail),
            NotDoneReason.NotANumber => new("not-a-number", 409, "The value is not a number", notDone.Detail),
            NotDoneReason.OutOfRange => new("out-of-range", 409, "The sum is out of range", notDone.Detail),
            NotDoneReason.TooLarge => new("too-large", 413, "The value is too large", notDone.Detail),
            _ => throw new Core.InvariantException($"no reason {notDone.Reason}"),
        };

    /// <summary>The problem of a request for whose large body there is no memory, because others are being received.</summary>
    public static Problem NoRoomForBody =>
        Overloaded(TimeSpan.FromSeconds(1), "Too many large values are being received. Retry after the time in Retry-After.");

    private Problem AsNodeTrouble() =>
        new(Name, Status, Title, Detail)
        {
            Needed = Needed,
            Got = Got,
            RetryAfter = RetryAfter,
            IsNodeTrouble = true,
        };

    private static Problem NotFromHere(string detail) => new("not-from-here", 403, "Local requests only", detail);

    private static Problem Overloaded(
        TimeSpan retryAfter,
        string detail = "The node has too many requests. Retry after the time in Retry-After."
    ) =>
        new("overloaded", 429, "The node is overloaded", detail)
        {
            RetryAfter = Seconds(Math.Max(1, Math.Ceiling(retryAfter.TotalSeconds))),
        };

    private static string Seconds(double seconds) => seconds.ToString("F0", CultureInfo.InvariantCulture);
}
