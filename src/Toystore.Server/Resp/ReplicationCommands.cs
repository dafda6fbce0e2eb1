using System.Diagnostics;
using Toystore.Commands;
using Toystore.Node;

namespace Toystore.Server.Resp;

/// <summary>
/// Commands that ask about replicas. A write is answered when W members hold it, so once the earlier writes of a connection have ended,
/// there is nothing more to wait for: <c>WAIT</c> and <c>WAITAOF</c> count one of these copies as the master's, and the others as replicas.
/// </summary>
/// <param name="node">The node; null in front of another store, which has one copy.</param>
/// <param name="cluster">The cluster.</param>
/// <param name="role">The kind of server that this node claims to be.</param>
/// <param name="time">The clock.</param>
internal sealed class ReplicationCommands(ToystoreNode? node, IClusterView cluster, ServerRole role, TimeProvider time)
{
    private static readonly TimeSpan WriteTimeMax = TimeSpan.FromSeconds(61); // by then each copy is stored, or has become a hint

    public IEnumerable<Command> All =>
        [
            new("wait", 3, WaitAsync) { FollowsWrites = true },
            new("waitaof", 4, WaitForDisksAsync) { FollowsWrites = true },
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

    private async ValueTask<Reply> RoleAsync(RespSession session, RespRequest request) =>
        await role.ShownToAsync(session) switch
        {
            ShownRole.Master => Reply.Of([Reply.Of("master"), Reply.Zero, Reply.Array.Empty]),
            ShownRole.Replica(var master) => ReplicaOf(master.Host, master.Port, "connected"),
            ShownRole.LostReplica => ReplicaOf("?", 0, "connect"),
            _ => throw new UnreachableException(),
        };

    private async ValueTask<Reply> WaitAsync(RespSession session, RespRequest request)
    {
        request.Integer(1);
        CheckTimeout(request);
        return await ReplicasAsync(session);
    }

    private async ValueTask<Reply> WaitForDisksAsync(RespSession session, RespRequest request)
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

        // With the durability os there is a log, but nothing is known to be synced, as in Redis with "appendfsync no".
        return Reply.Of(node?.Durability == WriteDurability.Fsync ? [Reply.One, await ReplicasAsync(session)] : [Reply.Zero, Reply.Zero]);
    }

    // Operations have the cluster's W, even if the connection has asked for more. As in Redis, a replica that is away does not count.
    private async Task<Reply> ReplicasAsync(RespSession session)
    {
        if (node?.Quorums is not { } quorums)
        {
            return Reply.Zero;
        }

        if (session.WeakWrites is { } weak && await HaveArrivedAsync(weak) && session.WeakWrites == weak)
        {
            session.WeakWrites = null;
        }

        int?[] limits = [quorums.Writes, session.W, session.WeakWrites?.Copies, node.ReachableMembers];
        return Reply.Of(limits.Min()!.Value - 1);
    }

    private async Task<bool> HaveArrivedAsync(WeakWrites writes) =>
        time.GetElapsedTime(writes.Last) > WriteTimeMax && await cluster.HintsAsync() is { Kept.Count: 0, Unknown.Count: 0 };
}

/// <summary>Writes that were answered without the cluster's W.</summary>
/// <param name="Copies">The fewest copies that any of them was known to have.</param>
/// <param name="Last">The timestamp of the last of them.</param>
internal sealed record WeakWrites(int Copies, long Last);
