using Toystore.Commands;

namespace Toystore.Server.Resp;

/// <summary>
/// The entry of a command in the reply of <c>COMMAND</c>, by which cluster clients route requests. Arities, flags and key positions are
/// those of Redis; an end-to-end test compares them with a real server.
/// </summary>
internal static class CommandDescription
{
    // In the order of Redis.
    private static readonly string[] Flags = (
        "write readonly denyoom admin pubsub noscript blocking loading stale skip_monitor skip_slowlog fast no_auth no_mandatory_keys "
        + "movablekeys allow_busy"
    ).Split(' ');

    // The flags that follow neither from a command's categories nor from its row. Each line has flags, and commands that have them.
    private const string ByFlags = """
        denyoom: psubscribe ssubscribe subscribe toy.put
        loading stale: command echo info publish readonly readwrite select spublish time
        movablekeys: sort_ro
        loading stale: monitor role psubscribe punsubscribe ssubscribe subscribe sunsubscribe unsubscribe
        loading stale allow_busy: auth discard hello multi quit reset unwatch watch
        loading stale skip_slowlog: exec
        stale skip_monitor no_mandatory_keys: eval eval_ro evalsha evalsha_ro
        readonly: eval_ro evalsha_ro
        """;

    private static readonly ILookup<string, string> OtherFlags = ByFlags
        .Split('\n', StringSplitOptions.TrimEntries)
        .Select(static line => line.Split(": "))
        .SelectMany(NamesAndFlags)
        .ToLookup(static each => each.Name, static each => each.Flag);

    /// <summary>Returns the entry of a command. It has no tips, key specifications or subcommands.</summary>
    public static Reply Of(Command command)
    {
        // Clients route a shard channel as a key. For rights, transactions and pipelines it is none.
        var (first, last) = command.Name switch
        {
            "spublish" => (1, 1),
            "ssubscribe" or "sunsubscribe" => (1, -1),
            _ => (command.KeyFirst, command.KeyLast),
        };
        return new Reply.Array([
            Reply.Of(command.Name),
            Reply.Of(command.Arity),
            new Reply.Set([.. Flags.Where(flag => Has(command, flag)).Select(static flag => new Reply.Simple(flag))]),
            Reply.Of(first),
            Reply.Of(last),
            Reply.Of(first > 0 ? command.KeyStep : 0),
            new Reply.Set([.. command.Right.Categories.Select(static category => new Reply.Simple($"@{category}"))]),
            Reply.Array.Empty,
            Reply.Array.Empty,
            Reply.Array.Empty,
        ]);
    }

    private static bool Has(Command command, string flag)
    {
        // OBJECT, MEMORY, XINFO and XGROUP stand for their subcommands, as they did up to Redis 6.2, so that clients find their keys.
        var isParent = command is { KeyFirst: > 0, Right.Subcommands.Length: > 0 };
        return OtherFlags[command.Name].Contains(flag)
            || flag switch
            {
                "write" when isParent => command.Writes,
                "readonly" when isParent => !command.Writes,
                "readonly" => command.Right.Categories.Contains("read"),
                "admin" => command.Name != "role" && command.Right.Categories.Contains(flag),
                "noscript" => command.Right is { IsForScripts: false, Subcommands: [] },
                "denyoom" => command.Store is { MayGrow: true },
                "no_auth" => command.IsForStrangers,
                "movablekeys" => command.Store?.FindKeys is not null,
                _ => command.Right.Categories.Contains(flag),
            };
    }

    private static IEnumerable<(string Name, string Flag)> NamesAndFlags(string[] line) =>
        line[1].Split(' ').SelectMany(_ => line[0].Split(' '), static (name, flag) => (name, flag));
}
