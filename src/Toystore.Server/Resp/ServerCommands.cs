using System.Text;
using Toystore.Commands;
using Toystore.Node.Insight;

namespace Toystore.Server.Resp;

/// <summary>Commands about the server: what tools and libraries ask when they connect, and what people look at.</summary>
internal sealed class ServerCommands(
    Func<CommandTable> commands,
    SlowLog slow,
    InfoCommand info,
    ServerRole role,
    Notifications notifications,
    TimeProvider time
)
{
    public IEnumerable<Command> All =>
        [
            new("time", 1, (_, _) => new(NodeCommands.TimeOf(time.GetUtcNow()))),
            info.Command,
            new("command", -1, (_, request) => new ValueTask<Reply>(Commands(request)))
            {
                Subcommands =
                [
                    ("(no subcommand)", "Return details of all commands."),
                    ("COUNT", "Return how many commands there are."),
                    ("DOCS [<name> ...]", "Return the group of commands, and the page that describes them."),
                    ("GETKEYS <command> [<arg> ...]", "Return the keys of a request."),
                    ("INFO [<name> ...]", "Return details of the given commands."),
                    ("LIST [FILTERBY (ACLCAT <category>|PATTERN <pattern>|MODULE <name>)]", "Return the names of commands."),
                ],
            },
            new ConfigCommand(info, role, notifications, info.Tracker).Command,
            new("object", -2, static (session, request) => ObjectCommands.ObjectAsync(session.Keys, request))
            {
                KeyFirst = 2,
                KeyLast = 2,
                Subcommands =
                [
                    ("ENCODING <key>", "Return the encoding that Redis would use for a value."),
                    ("FREQ <key>", "Return an error: uses are not counted."),
                    ("IDLETIME <key>", "Return 0."),
                    ("REFCOUNT <key>", "Return 1."),
                ],
            },
            new("memory", -2, static (session, request) => ObjectCommands.MemoryAsync(session.Keys, request))
            {
                KeyFirst = 2,
                KeyLast = 2,
                Subcommands = [("USAGE <key> [SAMPLES <count>]", "Return the bytes of a key and its value.")],
            },
            new("slowlog", -2, (session, request) => new ValueTask<Reply>(Slow(session, request)))
            {
                Subcommands =
                [
                    ("GET [<count>]", "Return the latest requests that took 10 ms or more (10 by default, -1 for all)."),
                    ("LEN", "Return the number of entries."),
                    ("RESET", "Forget them."),
                ],
            },
            new("latency", -2, (_, request) => new ValueTask<Reply>(Latency(request)))
            {
                Subcommands =
                [
                    ("HISTORY <event>", "Return nothing: latencies are not monitored. See SLOWLOG."),
                    ("LATEST", "Return nothing."),
                    ("RESET [<event> ...]", "Return 0."),
                ],
            },
        ];

    private Reply Commands(RespRequest request)
    {
        if (request.Count == 1)
        {
            return Reply.Of(commands().All.Select(CommandDescription.Of));
        }

        switch (request.Text(1).ToUpperInvariant())
        {
            case "COUNT" when request.Count == 2:
                return new Reply.Integer(commands().All.Count());
            case "LIST" when request.Count == 2:
                return NamesOf(static _ => true);
            case "LIST":
                return request.Count == 5 && request.Is(2, "FILTERBY"u8)
                    ? Filtered(request.Text(3).ToUpperInvariant(), request.Text(4).ToLowerInvariant())
                    : Errors.Syntax;
            case "INFO":
                return request.Count == 2
                    ? Reply.Of(commands().All.Select(CommandDescription.Of))
                    : Reply.Of(
                        Enumerable
                            .Range(2, request.Count - 2)
                            .Select(index => commands().Find(request[index].Span))
                            .Select(static command => command is null ? Reply.Null.Instance : CommandDescription.Of(command))
                            .Select(new ReplyLimit().Admit)
                    );
            case "DOCS":
                return new Reply.Map([.. Named(request).SelectMany(command => (Reply[])[Reply.Of(command.Name), Documentation(command)])]);
            case "GETKEYS" when request.Count > 2:
                return KeysOf(request);
            default:
                return Errors.Subcommand("COMMAND", request.Text(1));
        }
    }

    private Reply Filtered(string filter, string wanted) =>
        filter switch
        {
            "ACLCAT" => NamesOf(command => command.Right.Categories.Contains(wanted)),
            "PATTERN" => NamesMatching(Encoding.Latin1.GetBytes(wanted)),
            "MODULE" => Reply.Array.Empty,
            _ => Errors.Syntax,
        };

    private Reply NamesMatching(byte[] pattern)
    {
        var matcher = new NameMatcher();
        return NamesOf(command => matcher.Matches(pattern, Encoding.Latin1.GetBytes(command.Name)));
    }

    private Reply NamesOf(Func<Command, bool> isWanted) =>
        Reply.Of(
            commands()
                .All.Where(isWanted)
                .Select(static command => command.Name)
                .Order(StringComparer.Ordinal)
                .Select(static name => Reply.Of(name))
        );

    // Returns the commands that follow a subcommand; all if none does.
    private IEnumerable<Command> Named(RespRequest request) =>
        request.Count == 2
            ? commands().All
            : Enumerable.Range(2, request.Count - 2).Select(index => commands().Find(request[index].Span)).OfType<Command>().Distinct();

    private static Reply.Map Documentation(Command command) =>
        ReplyMap.Of(
            ("summary", Reply.Of("As in Redis, except for the differences in docs/redis.md.")),
            ("group", Reply.Of(command.Store?.Group ?? "server"))
        );

    private Reply KeysOf(RespRequest request)
    {
        if (commands().Find(request[2].Span) is not { } command)
        {
            return new Reply.Error("ERR Invalid command specified");
        }

        if (!command.Takes(request.Count - 2))
        {
            return new Reply.Error("ERR Invalid number of arguments specified for command");
        }

        var keys = new List<Reply>();
        foreach (var key in command.KeysOf(new WordList([.. request.Kept().All.Skip(2)])))
        {
            keys.Add(new Reply.Bulk(request[key + 2].ToArray()));
        }

        return keys.Count == 0 && !command.IsScript ? new Reply.Error("ERR The command has no key arguments") : new Reply.Array(keys);
    }

    private Reply Slow(RespSession session, RespRequest request)
    {
        switch (request.Text(1).ToUpperInvariant())
        {
            case "GET" when request.Count <= 3:
                var count = 10L;
                if (request.Count == 3 && (!request.TryInteger(2, out count) || count < -1))
                {
                    return new Reply.Error("ERR count should be greater than or equal to -1");
                }

                return Reply.Of(
                    slow.Newest(count < 0 ? long.MaxValue : count, session.Caller.Permit is { ReadsAll: true } ? null : session.Caller.Name)
                        .Select(each =>
                            (Reply)
                                new Reply.Array([
                                    new Reply.Integer(each.Number),
                                    new Reply.Integer(each.At.ToUnixTimeSeconds()),
                                    new Reply.Integer((long)each.Took.TotalMicroseconds),
                                    Reply.Of(each.Words.Select(word => (Reply)new Reply.Bulk(word))),
                                    Reply.Of(each.Client.Address),
                                    Reply.Of(each.Client.Name),
                                ])
                        )
                );
            case "LEN" when request.Count == 2:
                return new Reply.Integer(slow.Count);
            case "RESET" when request.Count == 2:
                slow.Clear();
                return Reply.Ok;
            default:
                return Errors.Subcommand("SLOWLOG", request.Text(1));
        }
    }

    // Answers like a Redis that watches no latencies, which is the default there. SLOWLOG and `toystore status` say more.
    private static Reply Latency(RespRequest request) =>
        request.Text(1).ToUpperInvariant() switch
        {
            "LATEST" or "HISTORY" => Reply.Array.Empty,
            "RESET" => Reply.Zero,
            _ => Errors.Subcommand("LATENCY", request.Text(1)),
        };
}
