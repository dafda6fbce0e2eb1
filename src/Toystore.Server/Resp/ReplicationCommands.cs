using Toystore.Commands;
using Toystore.Node;

namespace Toystore.Server.Resp;

/// <summary>
/// Commands that ask about replicas. A write is answered when W members hold it, so once the earlier writes of a connection have ended,
/// there is nothing more to wait for: <c>WAIT</c> and <c>WAITAOF</c> count one of these copies as the master's, and the others as replicas.
/// </summary>
/// <param name="node">The node; null in front of another store, which has one copy.</param>
/// <param name="cluster">The cluster.</param>
/// <param name="self">The id of this node.</param>
/// <param name="role">The kind of server that this node claims to be.</param>
internal sealed class ReplicationCommands(ToystoreNode? node, IClusterView cluster, string self, ServerRole role)
{
    public IEnumerable<Command> All =>
        [
            new("wait", 3, (session, request) => new(Wait(session, request))) { FollowsWrites = true },
            new("waitaof", 4, (session, request) => new(WaitForDisks(session, request))) { FollowsWrites = true },
            new("role", 1, RoleAsync),
        ];

    private static void CheckTimeout(RespRequest request)
    {
        if (request.Integer(request.Count - 1, new Reply.Error("ERR timeout is not an integer or out of range")) < 0)
        {
            throw new CommandException("ERR timeout is negative");
        }
    }

    private static Reply ReplicaOf(string host, int port, string link) =>
        Reply.Of([Reply.Of("slave"), Reply.Of(host), Reply.Of(port), Reply.Of(link), Reply.Zero]);

    // Sentinel clients check that a server has the role that the Sentinel gave it.
    private async ValueTask<Reply> RoleAsync(RespSession session, RespRequest request)
    {
        if (!role.IsMaster)
        {
            return ReplicaOf("?", 0, "connect");
        }

        var named = node?.SentinelClients.MasterOf(session.Host) ?? self;
        return named != self && RedisNodes.For(session, await cluster.RingAsync()).Find(each => each.Id == named) is { } master
            ? ReplicaOf(master.Host, master.Port, "connected")
            : Reply.Of([Reply.Of("master"), Reply.Zero, Reply.Array.Empty]);
    }

    private Reply Wait(RespSession session, RespRequest request)
    {
        request.Integer(1);
        CheckTimeout(request);
        return ReplicasOf(session);
    }

    private Reply WaitForDisks(RespSession session, RespRequest request)
    {
        if (request.Integer(1) is not (0 or 1))
        {
            return new Reply.Error("ERR value is out of range, value must between 0 and 1");
        }

        if (request.Integer(2) < 0)
        {
            return new Reply.Error("ERR value is out of range, must be positive");
        }

        CheckTimeout(request);
        return node?.Durability == WriteDurability.Fsync ? Reply.Of([Reply.One, ReplicasOf(session)])
            : request.Integer(1) == 0 ? Reply.Of([Reply.Zero, Reply.Zero])
            : new Reply.Error("ERR WAITAOF cannot be used when numlocal is set but the node's durability is not fsync.");
    }

    // Jobs have the cluster's W, even if the connection has asked for more. As in Redis, a replica that is away does not count.
    private Reply ReplicasOf(RespSession session)
    {
        var copies = Math.Min(session.LowestW, node?.Quorums?.Writes ?? 1);
        return Reply.Of(Math.Min(copies, node?.ReachableMembers ?? 1) - 1);
    }
}
