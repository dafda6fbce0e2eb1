namespace Toystore.Commands.Streams;

/// <summary>The arguments of <c>XREAD</c> or <c>XREADGROUP</c>.</summary>
internal sealed record ReadOptions
{
    /// <summary>The most entries to return of each stream.</summary>
    public long Count { get; private init; } = long.MaxValue;

    /// <summary>The time to wait for entries; null without <c>BLOCK</c>.</summary>
    public TimeSpan? Wait { get; private init; }

    /// <summary>The index of the group's name, which that of the consumer follows; 0 for <c>XREAD</c>.</summary>
    public int Group { get; private init; }

    /// <summary>True with <c>NOACK</c>: delivered entries do not become pending.</summary>
    public bool IsAcknowledged { get; private init; }

    /// <summary>The time after which pending entries are claimed, in milliseconds; null without <c>CLAIM</c>.</summary>
    public long? ClaimsAfterMs { get; private init; }

    /// <summary>The index of the first key.</summary>
    public int FirstKey { get; private init; }

    /// <summary>The number of streams, which is also the distance from a key to its ID.</summary>
    public int Streams { get; private init; }

    /// <summary>The indexes of the keys.</summary>
    public IEnumerable<int> Keys => Enumerable.Range(FirstKey, Streams);

    /// <summary>Parses a request, except for its keys and IDs.</summary>
    /// <exception cref="CommandException">An option is wrong or missing.</exception>
    public static ReadOptions Of(Words request)
    {
        var options = new ReadOptions();
        var isOfGroup = request.Is(0, "XREADGROUP"u8);
        for (var index = 1; index < request.Count; )
        {
            var option = request.Text(index).ToUpperInvariant();
            var left = request.Count - index - 1;
            (options, index) = (option, left) switch
            {
                ("COUNT", > 0) => (
                    options with
                    {
                        Count = request.Integer(index + 1) is > 0 and var count ? count : long.MaxValue,
                    },
                    index + 2
                ),
                ("BLOCK", > 0) => (options with { Wait = WaitOf(request, index + 1) }, index + 2),
                ("GROUP", > 1) or ("NOACK", _) or ("CLAIM", > 0) when !isOfGroup => throw new CommandException(
                    $"ERR The {option} option is only supported by XREADGROUP. You called XREAD instead."
                ),
                ("GROUP", > 1) => (options with { Group = index + 1 }, index + 3),
                ("CLAIM", > 0) => (options with { ClaimsAfterMs = IdleTimeOf(request, index + 1) }, index + 2),
                ("NOACK", _) => (options with { IsAcknowledged = true }, index + 1),
                ("STREAMS", > 0) when left % 2 == 1 => throw new CommandException(
                    $"ERR Unbalanced '{request.Text(0).ToLowerInvariant()}' list of streams: for each stream key an {(isOfGroup ? "ID or '>'" : "ID, '+', or '$'")} must be specified."
                ),
                ("STREAMS", > 0) => (options with { FirstKey = index + 1, Streams = left / 2 }, request.Count),
                _ => throw new CommandException(Errors.Syntax),
            };
        }

        return options.Streams == 0 ? throw new CommandException(Errors.Syntax)
            : isOfGroup && options.Group == 0 ? throw new CommandException("ERR Missing GROUP option for XREADGROUP")
            : options;
    }

    /// <summary>Returns the ID after which the stream of a key is read; null for <c>$</c>, <c>+</c> and <c>&gt;</c>.</summary>
    /// <exception cref="CommandException">The word is no ID, or the sign of the other command.</exception>
    public StreamId? IdOf(Words request, int key) =>
        request.Word(key + Streams) switch
        {
            [(byte)'$' or (byte)'+'] when Group > 0 => throw new CommandException(
                $"ERR The {request.Text(key + Streams)} ID is meaningless in the context of XREADGROUP: you want to read the history of this consumer by specifying a proper ID, or use the > ID to get new messages. The {request.Text(key + Streams)} ID would just return an empty result set."
            ),
            [(byte)'>'] when Group == 0 => throw new CommandException(
                "ERR The > ID can be specified only when calling XREADGROUP using the GROUP <group> <consumer> option."
            ),
            [(byte)'$' or (byte)'>' or (byte)'+'] => null,

            // Redis takes the highest ID for another way to write >.
            var text when Group > 0 && StreamId.Parse(text) == StreamId.Max => null,
            var text => StreamId.Parse(text),
        };

    private static long IdleTimeOf(Words request, int index) =>
        request.Integer(index, new Reply.Error("ERR min-idle-time is not an integer or out of range")) is >= 0 and var milliseconds
            ? milliseconds
            : throw new CommandException("ERR min-idle-time must be a positive integer");

    private static TimeSpan WaitOf(Words request, int index) =>
        request.Integer(index, new Reply.Error("ERR timeout is not an integer or out of range")) switch
        {
            < 0 => throw new CommandException("ERR timeout is negative"),
            0 or > 1000L * int.MaxValue => Timeout.InfiniteTimeSpan,
            var milliseconds => TimeSpan.FromMilliseconds(milliseconds),
        };
}
