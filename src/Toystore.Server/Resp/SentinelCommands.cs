using System.Collections.Concurrent;
using System.Text;
using Toystore.Commands;
using static System.FormattableString;

namespace Toystore.Server.Resp;

/// <summary>
/// The commands of a Redis Sentinel. Every node serves all keys, so there is nothing to elect: the master is a member that can write
/// (<see cref="RedisNodes"/>), under whatever name a client asks for.
/// </summary>
/// <param name="survey">The state of the members.</param>
/// <param name="self">The id of this node.</param>
/// <param name="name">The name that <c>SENTINEL MASTERS</c> always lists.</param>
/// <param name="time">The clock.</param>
internal sealed class SentinelCommands(SentinelSurvey survey, string self, string name, TimeProvider time)
{
    /// <summary>The end of the error for any other command.</summary>
    public const string Advice = "this is the Sentinel port of a node. Ask it for the master, or connect to the node's Redis port";

    private const int NamesMax = 64;
    private const int NameBytesMax = 256;

    private readonly ConcurrentDictionary<string, bool> _names = new(StringComparer.Ordinal) { [name] = true };

    public IEnumerable<Command> All =>
        [
            new("sentinel", -2, RunAsync)
            {
                Subcommands =
                [
                    ("CKQUORUM <name>", "Return whether a master can be named."),
                    ("GET-MASTER-ADDR-BY-NAME <name>", "Return the host and the port of the node that this client should use."),
                    ("MASTER <name>", "Return information about that node."),
                    ("MASTERS", "Return that node under each name that is known."),
                    ("MYID", "Return the id of this node."),
                    ("REPLICAS <name>", "Return the other nodes that this client may use."),
                    ("SENTINELS <name>", "Return the Sentinels of the other nodes."),
                ],
            },
            new("role", 1, (_, _) => new(Reply.Of([Reply.Of("sentinel"), Reply.Of(Names.Select(Reply.Of))]))),
        ];

    private IEnumerable<string> Names => _names.Keys.Order(StringComparer.Ordinal);

    /// <summary>True for a command of the Redis port that a Sentinel has too.</summary>
    public static bool Shares(Command command) =>
        command.Name
            is "ping"
                or "echo"
                or "hello"
                or "auth"
                or "quit"
                or "reset"
                or "client"
                or "post"
                or "host:"
                or "info"
                or "command"
                or "subscribe"
                or "psubscribe"
                or "unsubscribe"
                or "punsubscribe";

    /// <summary>Announces each change of a client's servers until it has left.</summary>
    public Task AnnounceAsync(RespSession session, Task left) => new SentinelAnnouncer(session, survey, () => Names, time).RunAsync(left);

    /// <summary>Returns the lines of <c>INFO sentinel</c>.</summary>
    public async Task<string[]> InfoAsync(RespSession session)
    {
        var masters = await survey.ViewAsync(session) is SentinelView.Servers(var master, var replicas, var sentinels)
            ? Names
                .Select(
                    (each, index) =>
                        Invariant(
                            $"master{index}:name={each},status=ok,address={master.Host}:{master.Port},slaves={replicas.Count},sentinels={sentinels.Count + 1}"
                        )
                )
                .ToList()
            : [];
        return [Invariant($"sentinel_masters:{masters.Count}"), "sentinel_tilt:0", .. masters];
    }

    private static Reply.Map MasterOf(SentinelView.Servers view, string named) =>
        Entry(
            view.Master,
            named,
            $"flags master role-reported master num-slaves {view.Replicas.Count} num-other-sentinels {view.Sentinels.Count} quorum 1"
        );

    private static Reply.Map ReplicaOf(RedisNode replica, RedisNode master) =>
        Entry(
            replica,
            Invariant($"{replica.Host}:{replica.Port}"),
            $"flags slave role-reported slave master-link-status ok master-host {master.Host} master-port {master.Port} slave-priority 100"
        );

    // None is flagged as down: node-redis would forget it, although it may be this node that is cut off.
    private static Reply.Map SentinelOf(RedisNode sentinel) => Entry(sentinel, RedisNodes.HexOf(sentinel.Id), $"flags sentinel");

    // The fields are names and values, separated by spaces.
    private static Reply.Map Entry(RedisNode node, string named, FormattableString fields)
    {
        var text = Invariant($"ip {node.Host} port {node.Port} runid {RedisNodes.HexOf(node.Id)} {Invariant(fields)}");
        return new([Reply.Of("name"), Reply.Of(named), .. text.Split(' ').Select(Reply.Of)]);
    }

    // Each of these replies makes a client try its next Sentinel. A null would end the search of Predis and Redisson.
    private static Reply Refuse(string verb, string reason) =>
        verb switch
        {
            "MASTERS" => Reply.Array.Empty,
            "MASTER" => new Reply.Error($"ERR No such master with that name. {reason}"),
            "CKQUORUM" => new Reply.Error($"NOQUORUM {reason}"),
            _ => new Reply.Error($"IDONTKNOW {reason}"),
        };

    private async ValueTask<Reply> RunAsync(RespSession session, RespRequest request)
    {
        var verb = request.Text(1).ToUpperInvariant();
        if (
            verb
            is not ("MASTERS" or "MYID" or "GET-MASTER-ADDR-BY-NAME" or "MASTER" or "REPLICAS" or "SLAVES" or "SENTINELS" or "CKQUORUM")
        )
        {
            return Errors.Subcommand("SENTINEL", request.Text(1));
        }

        if (request.Count != (verb is "MASTERS" or "MYID" ? 2 : 3))
        {
            return Errors.Arity($"sentinel|{verb}");
        }

        var named = request.Count == 3 ? Encoding.UTF8.GetString(request.Word(2)) : name;
        if (_names.Count < NamesMax && named.Length is > 0 and <= NameBytesMax && ClientCommand.IsName(named))
        {
            _names.TryAdd(named, true);
        }

        if (verb == "MYID")
        {
            return Reply.Of(RedisNodes.HexOf(self));
        }

        var view = await survey.ViewAsync(session);
        return view is SentinelView.NoMaster(var reason)
            ? Refuse(verb, reason)
            : await AnswerAsync(session, verb, named, (SentinelView.Servers)view);
    }

    private async Task<Reply> AnswerAsync(RespSession session, string verb, string named, SentinelView.Servers view)
    {
        session.FirstSentinelView ??= view;
        var master = view.Master;
        switch (verb)
        {
            case "SENTINELS":
                return Reply.Of(view.Sentinels.Select(SentinelOf));
            case "CKQUORUM":
                var usable = 1 + view.Sentinels.Count(static each => !each.IsSuspect);
                return new Reply.Simple(Invariant($"OK {usable} usable Sentinels. This one can name a master"));
            case "REPLICAS" or "SLAVES":
                await survey.ReferAsync(session, view.Replicas, master);
                return Reply.Of(view.Replicas.Select(replica => ReplicaOf(replica, master)));
        }

        await survey.ReferAsync(session, [master], master);
        return verb switch
        {
            "MASTERS" => Reply.Of(Names.Select(each => MasterOf(view, each))),
            "MASTER" => MasterOf(view, named),
            _ => Reply.Of([Reply.Of(master.Host), Reply.Of(Invariant($"{master.Port}"))]),
        };
    }
}
