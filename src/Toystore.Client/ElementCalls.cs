using Toystore.Core;

namespace Toystore.Client;

/// <summary>The requests for the elements of collections, and the outcomes of their answers.</summary>
internal static class ElementCalls
{
    /// <summary>The name of the problem of a key that holds something else than a request is for.</summary>
    public const string WrongType = "wrong-type";

    /// <summary>The path below which collections are.</summary>
    public const string Root = "/v1/collections/";

    /// <summary>Creates a read of a page, or of one element.</summary>
    public static HttpRequestMessage Get(Uri node, Key key, ElementReadOptions options)
    {
        var target = Requests.KeyTarget(Root, key);
        target += FormattableString.Invariant($"{(target.Contains('?', StringComparison.Ordinal) ? '&' : '?')}limit={options.Limit}");
        target += options.After is { } after ? "&after=" + Uri.EscapeDataString(after) : "";
        target += options.Name is { } name ? "&name=" + PercentEncoding.Encode(name.Span) : "";
        target += options.IsRaw ? "&raw=true" : "";
        return Requests.WithTouch(Requests.To(node, HttpMethod.Get, target), options.IsNoTouch);
    }

    /// <summary>Creates a write with a body of <see cref="ElementJson"/>.</summary>
    public static HttpRequestMessage Write(Uri node, HttpMethod method, Key key, ReadOnlyMemory<byte> body, int announcedBytesMin) =>
        Requests.To(node, method, Requests.KeyTarget(Root, key)).WithBody(body, "application/json", announcedBytesMin);

    /// <summary>Returns the outcome of a read.</summary>
    public static ElementReadOutcome OfRead(Sent sent) =>
        sent switch
        {
            Sent.Answered { Answer: var answer } when (int)answer.Status == 200 && ElementJson.ReadPage(answer.Body, out _) is { } page =>
                page with
                {
                    MayBeStale = Replies.IsStale(answer),
                },
            Sent.Answered { Answer: { Problem.Name: "not-found" } answer } => new ElementReadOutcome.NotFound
            {
                MayBeStale = Replies.IsStale(answer),
            },
            Sent.Answered { Answer: { Problem.Name: WrongType } answer } => new ElementReadOutcome.Invalid(answer.Detail)
            {
                MayBeStale = Replies.IsStale(answer),
                IsWrongType = true,
            },
            _ => Replies.Read(sent) switch
            {
                ReadOutcome.Unavailable(_, _, var detail) => new ElementReadOutcome.Unavailable(detail),
                ReadOutcome.Overloaded(var retryAfter) => new ElementReadOutcome.Overloaded(retryAfter),
                ReadOutcome.Invalid invalid => new ElementReadOutcome.Invalid(invalid.Problem) { IsDenied = invalid.IsDenied },
                _ => new ElementReadOutcome.Invalid("The answer is not a page of elements: check the address."),
            },
        };

    /// <summary>Returns the outcome of a write. One that is neither clearly done nor clearly not done is unknown.</summary>
    public static ElementWriteOutcome OfWrite(Sent sent) =>
        sent switch
        {
            Sent.Answered { Answer: var answer } when (int)answer.Status == 200 && DoneOf(answer) is { } done => done,
            Sent.Answered { Answer: { Problem.Name: WrongType } answer } => new ElementWriteOutcome.Invalid(answer.Detail)
            {
                IsWrongType = true,
            },
            _ => Replies.Write(sent) switch
            {
                WriteOutcome.NotDone(var reason, var detail) => new ElementWriteOutcome.NotDone(reason, detail),
                WriteOutcome.Invalid invalid => new ElementWriteOutcome.Invalid(invalid.Problem) { IsDenied = invalid.IsDenied },
                WriteOutcome.Unknown(_, _, var detail) => new ElementWriteOutcome.Unknown(detail),
                _ => new ElementWriteOutcome.Unknown("The answer does not match a write of elements: check the address."),
            },
        };

    private static ElementWriteOutcome.Done? DoneOf(Answer answer) =>
        ElementJson.Read(answer.Body, out _, static root => new ElementWriteOutcome.Done(ElementJson.Needed(root, "changed").GetInt32()));
}
