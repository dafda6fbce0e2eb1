using System.Collections.Frozen;
using System.Net;
using System.Net.Http.Headers;

namespace Toystore.Client;

/// <summary>The requests for commands and channels, and the outcomes of their answers.</summary>
internal static class CommandCalls
{
    // The reads that the typed collections send. Any other command is taken for a write, and never sent twice.
    private static readonly FrozenSet<string> Reads = FrozenSet.Create(
        StringComparer.OrdinalIgnoreCase,
        ["GET", "HGET", "HEXISTS", "HLEN", "SISMEMBER", "SCARD", "ZSCORE", "ZREVRANK", "ZRANGE", "ZCARD", "LLEN"]
    );

    /// <summary>True if a command is known to change nothing.</summary>
    public static bool OnlyReads(KeyCommand command) => Reads.Contains(command.Name);

    /// <summary>True for the commands on one key that may wait for an element.</summary>
    public static bool MayBlock(KeyCommand command) =>
        command.Name.ToUpperInvariant() is "BLPOP" or "BRPOP" or "BLMOVE" or "BZPOPMIN" or "BZPOPMAX";

    /// <summary>Creates the request for a command, with a body of <see cref="CommandJson"/>.</summary>
    public static HttpRequestMessage Execute(Uri node, ReadOnlyMemory<byte> body, int announcedBytesMin) =>
        Post(node, "/v1/commands", body, "application/json", announcedBytesMin);

    /// <summary>Creates the request that publishes a message.</summary>
    public static HttpRequestMessage Publish(Uri node, byte[] channel, ReadOnlyMemory<byte> message, int announcedBytesMin) =>
        Post(node, TargetOf(channel), message, "application/octet-stream", announcedBytesMin);

    /// <summary>Creates the request that subscribes to a channel.</summary>
    public static HttpRequestMessage Listen(Uri node, byte[] channel)
    {
        var request = Requests.To(node, HttpMethod.Get, TargetOf(channel));
        request.Headers.Accept.ParseAdd(Sent.Streaming.Accept);
        return request;
    }

    /// <summary>Returns the outcome of a command.</summary>
    public static CommandOutcome OutcomeOf(Sent sent, bool onlyReads) =>
        sent switch
        {
            Sent.Answered({ Status: HttpStatusCode.OK } answer) => CommandJson.ReadReply(answer.Body)
                ?? new CommandOutcome.Unknown("The answer is not a reply to a command: check the address."),
            Sent.Answered({ Problem.Name: "no-such-path" } answer) => new CommandOutcome.Invalid(
                $"The node at {answer.Node} runs a release without this call: upgrade it."
            )
            {
                IsNotOffered = true,
            },
            Sent.Nowhere(var detail) => new CommandOutcome.NotDone(NotDoneReason.Unavailable, detail) { IsUnreachable = new(true) },
            Sent.Lost(var detail) when onlyReads => new CommandOutcome.NotDone(NotDoneReason.Unavailable, detail),
            _ => CommandOutcome.OfFailure(ElementCalls.OfWrite(sent)),
        };

    /// <summary>Returns the number of subscribers that a message has reached.</summary>
    /// <exception cref="ToystoreException">The message was not sent, or that is unknown.</exception>
    public static long ReceiversOf(Sent sent) =>
        OutcomeOf(sent, onlyReads: false) switch
        {
            CommandOutcome.Number(var receivers) => receivers,
            var failure when failure.AsFailure() is not null => throw ToystoreException.Of("Publishing the message", key: default, failure),
            _ => throw new ToystoreException("The answer is not a number of subscribers: check the address.", mayBeDone: true),
        };

    private static string TargetOf(byte[] channel) => "/v1/channels/" + KeyPath.Encode(channel);

    private static HttpRequestMessage Post(Uri node, string target, ReadOnlyMemory<byte> body, string type, int announcedBytesMin)
    {
        var request = Requests.To(node, HttpMethod.Post, target);
        request.Content = new ReadOnlyMemoryContent(body) { Headers = { ContentType = new MediaTypeHeaderValue(type) } };
        request.Headers.ExpectContinue = body.Length >= announcedBytesMin ? true : null;
        return request;
    }
}
