using System.Globalization;
using Toystore.Commands;
using Toystore.Core.Placement;
using static System.FormattableString;

namespace Toystore.Server.Resp;

/// <summary>
/// The <c>CLUSTER</c> command, for Redis Cluster clients and tools. Clients see a single shard: one master with all slots, and the other
/// members as its replicas. That is all they need, because any node serves any key and none answers MOVED. The master depends on the
/// client's address (docs/decisions/0014-one-shard-for-redis-clients.md).
/// </summary>
internal sealed class ClusterCommands(string self, ServerRole role, KeyspaceCommands keyspace, Func<Reply?> gone)
{
    private static readonly Reply OnlyInClusterMode = new Reply.Error(
        "ERR This instance has cluster support disabled: CLUSTER NODES needs the setting --redis-mode cluster"
    );

    private static readonly Reply Disabled = new Reply.Error("ERR This instance has cluster support disabled");

    private static readonly Reply Nobody = Errors.Of(
        ErrorCause.Transient,
        "No known member accepts Redis clients. The node may still be starting, or no member has a redis address."
    );

    public IEnumerable<Command> All =>
        [
            new("cluster", -2, RunAsync)
            {
                Subcommands =
                [
                    ("COUNTKEYSINSLOT <slot>", "Return how many keys the cluster has in a slot."),
                    ("GETKEYSINSLOT <slot> <count>", "Return keys of a slot."),
                    ("INFO", "Return whether the cluster can serve requests."),
                    ("KEYSLOT <key>", "Return the slot of a key."),
                    ("MYID", "Return the id of this node."),
                    ("NODES", "Return the members as text: each as master of some slots, or as one shard."),
                    ("SHARDS", "Return the nodes that clients should use, as maps."),
                    ("SLOTS", "Return the nodes that clients should use: one master for all slots, and its replicas."),
                ],
            },
        ];

    private async ValueTask<Reply> RunAsync(RespSession session, RespRequest request)
    {
        if (!role.ServesClusterClients)
        {
            return Disabled;
        }

        var verb = request.Text(1).ToUpperInvariant();
        var words = request.Count;
        switch (verb)
        {
            case "SLOTS" when words == 2:
                return await ShowAsync(session, static nodes => new(Slots(nodes)));
            case "SHARDS" when words == 2:
                return await ShowAsync(session, nodes => new(Shards(nodes, session.IsEncrypted)));
            case "NODES" when words == 2:
                return role.IsCluster ? await ShowAsync(session, nodes => NodesAsync(nodes, session)) : OnlyInClusterMode; // any answer means a cluster
            case "INFO" when words == 2:
                return await InfoAsync();
            case "MYID" when words == 2:
                return Reply.Of(RedisNodes.HexOf(self));
            case "KEYSLOT" when words == 3:
                return request.TryKey(2, out var key) ? new Reply.Integer(Slot.Of(key).Index) : Reply.Zero;
            case "COUNTKEYSINSLOT" when words == 3:
                return TrySlot(request, out var counted) ?? await keyspace.CountInSlotAsync(session, counted);
            case "GETKEYSINSLOT" when words == 4:
                if (TrySlot(request, out var slot) is { } wrong)
                {
                    return wrong;
                }

                return !request.TryInteger(3, out var most) || most < 0
                    ? new Reply.Error("ERR Invalid number of keys")
                    : await keyspace.InSlotAsync(session, slot, most);
            case "SLOTS" or "SHARDS" or "NODES" or "INFO" or "MYID" or "KEYSLOT" or "COUNTKEYSINSLOT" or "GETKEYSINSLOT":
                return Errors.Arity($"cluster|{verb}");
            default:
                return Errors.Subcommand("CLUSTER", request.Text(1));
        }
    }

    private static Reply.Error? TrySlot(RespRequest request, out Slot slot)
    {
        slot = default;
        if (!request.TryInteger(2, out var number) || number is < 0 or >= Slot.Count)
        {
            return new Reply.Error("ERR Invalid or out of range slot");
        }

        slot = new Slot((ushort)number);
        return null;
    }

    private async ValueTask<Reply> ShowAsync(RespSession session, Func<IReadOnlyList<RedisNode>, ValueTask<Reply>> show)
    {
        var nodes = await role.Nodes.ForAsync(session, prefersLeader: role.IsCluster);
        if (nodes.Count == 0)
        {
            return gone() ?? Nobody;
        }

        // A node that is cut off would name only itself, and the client would forget the nodes that work.
        return role.WriteProblem is { } problem ? new Reply.Error($"CLUSTERDOWN {problem}") : await show(nodes);
    }

    private static Reply.Array Slots(IReadOnlyList<RedisNode> nodes) =>
        new([
            new Reply.Array([
                Reply.Zero,
                new Reply.Integer(Slot.Count - 1),
                .. nodes.Select(node => new Reply.Array([
                    Reply.Of(node.Host),
                    new Reply.Integer(node.Port),
                    Reply.Of(RedisNodes.HexOf(node.Id)),
                    Reply.Array.Empty,
                ])),
            ]),
        ]);

    private static Reply.Array Shards(IReadOnlyList<RedisNode> nodes, bool isEncrypted) =>
        new([
            ReplyMap.Of(
                ("slots", new Reply.Array([Reply.Zero, new Reply.Integer(Slot.Count - 1)])),
                ("nodes", Reply.Of(nodes.Select(node => Describe(node, isMaster: node == nodes[0], isEncrypted))))
            ),
        ]);

    private static Reply.Map Describe(RedisNode node, bool isMaster, bool isEncrypted) =>
        ReplyMap.Of(
            ("id", Reply.Of(RedisNodes.HexOf(node.Id))),
            ("port", Reply.Of(node.Port)),
            ("tls-port", isEncrypted ? Reply.Of(node.Port) : null),
            ("ip", Reply.Of(node.Host)),
            ("endpoint", Reply.Of(node.Host)),
            ("role", Reply.Of(isMaster ? "master" : "replica")),
            ("replication-offset", Reply.Zero),
            ("health", Reply.Of("online"))
        );

    // Lettuce reads only this command, and would add up the keys of all masters. StackExchange.Redis routes by it. Tools need several
    // masters, even if one node leads all slots.
    private async ValueTask<Reply> NodesAsync(IReadOnlyList<RedisNode> nodes, RespSession session)
    {
        var ranges = await role.Nodes.RangesByLeaderAsync(nodes);
        var isOneShard =
            role.Nodes.MasterIsHub
            || session.Library.StartsWith("Lettuce", StringComparison.OrdinalIgnoreCase)
            || (ranges is null && session.Library.Contains("SE.Redis", StringComparison.Ordinal));
        var lines = isOneShard
            ? nodes.Skip(1).Select(Replica).Prepend(Master(nodes[0], [(0, Slot.Count - 1)]))
            : nodes
                .OrderBy(static node => node.Id, StringComparer.Ordinal)
                .Select((node, index) => Master(node, ranges?[node] ?? [(ShareStart(index), ShareStart(index + 1) - 1)]));
        return new Reply.Verbatim(string.Concat(lines));

        int ShareStart(int share) => share * Slot.Count / nodes.Count;

        string Master(RedisNode node, IEnumerable<(int First, int Last)> slots) =>
            Line(node, $"master - 0 0 1 connected{string.Concat(slots.Select(static range => Invariant($" {range.First}-{range.Last}")))}");

        string Replica(RedisNode node) => Line(node, $"slave {RedisNodes.HexOf(nodes[0].Id)} 0 0 1 connected");

        string Line(RedisNode node, FormattableString rest) =>
            Invariant(
                $"{RedisNodes.HexOf(node.Id)} {node.Host}:{node.Port}@{node.Port} {(node.Id == self ? "myself," : "")}{Invariant(rest)}\n"
            );
    }

    // The state is that of plain commands, which any members can run if enough of them answer.
    private async ValueTask<Reply> InfoAsync()
    {
        var status = await role.StatusAsync();
        var isUp = status.Members.Count(member => member.Node is not null) >= Math.Max(status.R, status.W);
        return new Reply.Verbatim(
            string.Create(
                CultureInfo.InvariantCulture,
                $"cluster_enabled:1\r\ncluster_state:{(isUp ? "ok" : "fail")}\r\ncluster_slots_assigned:{Slot.Count}\r\ncluster_slots_ok:{(isUp ? Slot.Count : 0)}\r\ncluster_slots_pfail:0\r\ncluster_slots_fail:{(isUp ? 0 : Slot.Count)}\r\ncluster_known_nodes:{status.Members.Count}\r\ncluster_size:1\r\ncluster_current_epoch:1\r\ncluster_my_epoch:1\r\n"
            )
        );
    }
}
