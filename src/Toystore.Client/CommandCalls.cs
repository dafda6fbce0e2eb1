using System.Collections.Frozen;
using System.Net;
using Toystore.Core;

namespace Toystore.Client;

/// <summary>The requests for commands and channels, and the outcomes of their answers.</summary>
internal static class CommandCalls
{
    // Any other command is taken for a write, and never sent twice. The command table would add all commands to a trimmed application.
    private static readonly FrozenSet<string> Reads = """
        BITCOUNT BITFIELD_RO BITPOS DIGEST DUMP EVAL_RO EXISTS EXPIRETIME GEODIST GEOHASH GEOPOS GEORADIUS_RO GEORADIUSBYMEMBER_RO GEOSEARCH
        GET GETBIT GETRANGE HEXISTS HEXPIRETIME HGET HGETALL HKEYS HLEN HMGET HPEXPIRETIME HPTTL HRANDFIELD HSCAN HSTRLEN HTTL HVALS LCS
        LINDEX LLEN LPOS LRANGE MEMORY MGET OBJECT PEXPIRETIME PFCOUNT PTTL SCARD SDIFF SINTER SINTERCARD SISMEMBER SMEMBERS SMISMEMBER
        SORT_RO SRANDMEMBER SSCAN STRLEN SUBSTR SUNION TOUCH TTL TYPE XINFO XLEN XPENDING XRANGE XREAD XREVRANGE ZCARD ZCOUNT ZDIFF ZINTER
        ZINTERCARD ZLEXCOUNT ZMSCORE ZRANDMEMBER ZRANGE ZRANGEBYLEX ZRANGEBYSCORE ZRANK ZREVRANGE ZREVRANGEBYLEX ZREVRANGEBYSCORE ZREVRANK
        ZSCAN ZSCORE ZUNION
        """.Split([' ', '\r', '\n'], StringSplitOptions.RemoveEmptyEntries).ToFrozenSet(StringComparer.OrdinalIgnoreCase);

    private static readonly FrozenSet<string> Blocking = FrozenSet.Create(
        StringComparer.OrdinalIgnoreCase,
        ["BLPOP", "BRPOP", "BLMOVE", "BRPOPLPUSH", "BLMPOP", "BZPOPMIN", "BZPOPMAX", "BZMPOP", "XREAD", "XREADGROUP"]
    );

    /// <summary>True if a request is known to change nothing.</summary>
    public static bool OnlyReads(CommandRequest request) => request.Commands.All(static command => OnlyReads(command.Name));

    /// <summary>True if a command is known to change nothing.</summary>
    public static bool OnlyReads(string command) => Reads.Contains(command);

    /// <summary>True if a request may wait for an element.</summary>
    public static bool MayBlock(CommandRequest request) => !request.IsTransaction && MayBlock(request.Commands[0].Name);

    /// <summary>True if a command may wait for an element.</summary>
    public static bool MayBlock(string command) => Blocking.Contains(command);

    /// <summary>Guesses the first key of a request, to send it to an owner; empty for none. A wrong guess only costs a hop.</summary>
    public static Key GuessKey(CommandRequest request)
    {
        var argument = request.Commands is [var first, ..]
            ? first.Arguments.ElementAtOrDefault(first.Name.StartsWith("EVAL", StringComparison.OrdinalIgnoreCase) ? 2 : 0)
            : default;
        return Key.TryCreate(argument, out var key) ? key : default;
    }

    /// <summary>Creates the HTTP request for commands, with a body of <see cref="CommandJson"/>.</summary>
    public static HttpRequestMessage Execute(Uri node, CommandRequest request, ReadOnlyMemory<byte> body, int announcedBytesMin)
    {
        // The body of a KeyCommand has the database in its key.
        var query = request.Database == 0 || request.IsOnOneKey ? "" : FormattableString.Invariant($"?database={request.Database}");
        var target = (request.IsTransaction ? "/v1/transactions" : "/v1/commands") + query;
        return Requests.To(node, HttpMethod.Post, target).WithBody(body, "application/json", announcedBytesMin);
    }

    /// <summary>Creates the request that publishes a message.</summary>
    public static HttpRequestMessage Publish(Uri node, byte[] channel, ReadOnlyMemory<byte> message, int announcedBytesMin) =>
        Requests.To(node, HttpMethod.Post, TargetOf(channel)).WithBody(message, "application/octet-stream", announcedBytesMin);

    /// <summary>Creates the request that subscribes to a channel.</summary>
    public static HttpRequestMessage Listen(Uri node, byte[] channel) => Requests.Events(node, TargetOf(channel));

    /// <summary>Returns the outcome of a command.</summary>
    public static CommandOutcome OutcomeOf(Sent sent, bool onlyReads) =>
        sent switch
        {
            Sent.Succeeded(CommandOutcome outcome) => outcome,
            Sent.Answered({ Status: HttpStatusCode.OK } answer) => CommandJson.ReadReply(answer.Body)
                ?? new CommandOutcome.Unknown("The answer is not a reply to a command: check the address."),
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

    private static string TargetOf(byte[] channel) => KeyPath.Target("/v1/channels/", "name", channel);
}
