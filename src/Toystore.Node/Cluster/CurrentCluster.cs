using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Node.Runtime;

namespace Toystore.Node.Cluster;

/// <summary>
/// The topology that this node follows. Every request about a slot carries the number of the topology in which that slot last changed (its
/// <em>since</em>). A replica refuses a request that was sent under an older one; a replica that is itself behind learns the newer topology
/// first (docs/protocols/moves.md, rule 4). Changes of other slots refuse nothing.
/// </summary>
/// <remarks>
/// A changed slot is <em>unsettled</em> on this node until every write that was accepted under the older topology is visible in the store.
/// Reads under the newer topology wait for that, for some milliseconds. So if this owner acknowledges a write under the older topology and
/// then answers a read under the newer one, the read shows the write.
/// </remarks>
internal sealed class CurrentCluster(ClusterSnapshot first)
{
    private readonly Lock _lock = new(); // guards the replacement of all fields below
    private volatile ClusterSnapshot _now = first;
    private volatile TaskCompletionSource _next = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private volatile Unsettled? _unsettled;

    /// <summary>The topology in force, in the voters' view. It is on the disk before it appears here.</summary>
    public ClusterSnapshot Now => _now;

    /// <summary>
    /// The callback for an epoch that another node has shown and this node has not reached. It fetches the topology from that node.
    /// </summary>
    public Action<NodeId, Epoch> HeardOf { get; set; } = static (_, _) => { };

    /// <summary>True if a slot last changed in the topology with this number, or if the number is 0, which matches any.</summary>
    public bool IsSince(Slot slot, ulong since) => since == 0 || _now.Topology.SinceOf(slot) == since;

    /// <summary>
    /// Returns the number to check with <see cref="IsSince"/> for a request that began under a snapshot: 0 while that is in force.
    /// </summary>
    public ulong SinceUnder(ClusterSnapshot begun, Slot slot) => ReferenceEquals(_now, begun.Voters) ? 0 : begun.Topology.SinceOf(slot);

    /// <summary>Returns the task that a read of this slot has to wait for; null if the read may go to the store at once.</summary>
    public Task? SettlingOf(Slot slot) =>
        _unsettled is { } unsettled && _now.Topology.SinceOf(slot) > unsettled.After ? unsettled.Over.Task : null;

    /// <summary>The task that completes when all changed slots are settled; null if they are already, as is usual.</summary>
    public Task? Settling => _unsettled?.Over.Task;

    /// <summary>
    /// Adopts a later topology. Its changed slots are unsettled until <see cref="Settle"/>. Returns false if the topology is not later than
    /// the current one.
    /// </summary>
    public bool Follow(ClusterSnapshot next)
    {
        TaskCompletionSource reached;
        lock (_lock)
        {
            if (next.Epoch.Lineage == _now.Epoch.Lineage && next.Epoch.Number <= _now.Epoch.Number)
            {
                return false;
            }

            _unsettled ??= new Unsettled(_now.Epoch.Number, new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously));
            _now = next;
            reached = _next;
            _next = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        }

        reached.SetResult();
        return true;
    }

    /// <summary>Runs a function while the topology cannot change. The function must be short.</summary>
    public T While<T>(Func<ClusterSnapshot, T> act)
    {
        lock (_lock)
        {
            return act(_now);
        }
    }

    /// <summary>Settles the changed slots: every write accepted under topologies before this one is visible in the store.</summary>
    public void Settle(ClusterSnapshot settled)
    {
        Unsettled? over;
        lock (_lock)
        {
            over = _unsettled;
            _unsettled = ReferenceEquals(settled.Voters, _now)
                ? null
                : new Unsettled(settled.Epoch.Number, new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously));
        }

        over?.Over.TrySetResult();
    }

    /// <summary>
    /// Waits until this node has the topology of an epoch that another node has shown, or a later one, and asks that node for it if need
    /// be. Returns null if the topology does not arrive by the deadline.
    /// </summary>
    public ValueTask<ClusterSnapshot?> LearnAsync(NodeId from, Epoch epoch, Deadline deadline, TimerWheel wheel)
    {
        if (!_now.HasReached(epoch))
        {
            HeardOf(from, epoch);
        }

        return ReachAsync(now => now.HasReached(epoch), deadline, wheel);
    }

    /// <summary>Waits for a topology that <paramref name="isEnough"/> accepts; returns null if there is none by the deadline.</summary>
    public async ValueTask<ClusterSnapshot?> ReachAsync(Func<ClusterSnapshot, bool> isEnough, Deadline deadline, TimerWheel wheel)
    {
        while (true)
        {
            var next = _next.Task;
            var now = _now;
            if (isEnough(now))
            {
                return now;
            }

            if (!await Alarm.EndsBeforeAsync(InCallerContextAsync(next), deadline, wheel))
            {
                return null;
            }
        }
    }

    // Wraps a task so that it completes in the caller's synchronization context. Without the await, a task that is only combined with
    // others would continue on whichever thread completes it.
    private static async Task InCallerContextAsync(Task task) => await task;

    /// <summary>The slots that changed after a topology, and the task that completes when they can be read.</summary>
    private sealed record Unsettled(ulong After, TaskCompletionSource Over);
}

/// <summary>
/// A later topology than the one that a request was sent under, and the node that has it. The request goes on under that topology
/// (docs/protocols/moves.md, rule 5).
/// </summary>
internal readonly record struct Newer(NodeId At, Epoch Epoch)
{
    /// <summary>True if there is a later topology.</summary>
    public bool IsThere => Epoch.Number != 0;

    /// <summary>
    /// Interprets a node's refusal of a request because that node is at topology <paramref name="theirs"/>. Returns none if the node is the
    /// one that is behind.
    /// </summary>
    public static Newer Of(ClusterSnapshot cluster, NodeId node, Epoch theirs) =>
        cluster.HasReached(theirs) ? default : new Newer(node, theirs);
}
