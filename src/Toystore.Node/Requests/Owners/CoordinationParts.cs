using Toystore.Core;
using Toystore.Core.Clocks;
using Toystore.Node.Cluster;
using Toystore.Node.Copies;
using Toystore.Node.Peers;
using Toystore.Node.Peers.Messages;
using Toystore.Node.Runtime;
using Toystore.Storage;

namespace Toystore.Node.Requests;

/// <summary>
/// The parts that a coordinator needs: the topology and the seams, this node's copy and its hints for others, timers and limits.
/// </summary>
internal sealed record CoordinationParts(
    CurrentCluster Cluster,
    IPeers Peers,
    Replica Replica,
    HintStore HintStore,
    MissedShares Hints,
    TimerWheel Wheel,
    Hedging Hedging,
    PeerChoice Choice,
    IStore Store,
    NodeCounters Counters,
    NodeLimits Limits,
    TimeProvider Time
)
{
    /// <summary>The error message of a node that answers no requests because its disk was rolled back.</summary>
    public const string InDoubt =
        "The disk of this node is an older copy of itself. The node serves no requests until it has read the newest topology from a majority of the acceptors. Ask another node.";

    private readonly Hedging _hedgingInRegion = new(Time);

    /// <summary>The measure of the time that clients' requests take, which limits background work.</summary>
    public Foreground Foreground { get; init; } = new(Time);

    /// <summary>Counts, times and traces clients' requests.</summary>
    public required RequestObserver Observer { get; init; }

    /// <summary>The waits that explain slow requests; null if this node has no slow log.</summary>
    public RecentWaits? Waits { get; init; }

    /// <summary>The calls to the leaders of slots.</summary>
    public required LeaderCalls Leaders { get; init; }

    /// <summary>This node's ability to lead.</summary>
    public required LeaderFitness Fitness { get; init; }

    /// <summary>The limit on the calls to leaders that are under way.</summary>
    public WorkWindow Window { get; } = new(Limits.Timeout, Time);

    /// <summary>The writes on their way to the owners outside the group that served them.</summary>
    public required Followers Followers { get; init; }

    /// <summary>The writes that other nodes have forwarded to this one.</summary>
    public Handover Handover { get; } = new();

    /// <summary>True once the node closes its store. A request that outlasts the node then fails without a fault of the disk.</summary>
    public bool IsClosed
    {
        get => Volatile.Read(ref field);
        set => Volatile.Write(ref field, value);
    }

    /// <summary>The source of random numbers.</summary>
    public required NodeRandom Random { get; init; }

    /// <summary>The time for which this node adds to one share of a counter that merges.</summary>
    public required TimeSpan ShareTime { get; init; }

    /// <summary>True if writes that arrive one by one are carried out in batches where they fit.</summary>
    public required bool BatchesSingleWrites { get; init; }

    /// <summary>
    /// The function that returns true while this node's disk may have been rolled back. The node answers no requests meanwhile.
    /// </summary>
    public Func<bool> IsInDoubt { get; init; } = static () => false;

    /// <summary>The comparison of this node's disk with the other owners after a restart.</summary>
    public required DiskCheck Check { get; init; }

    /// <summary>The clock behind <see cref="Time"/>.</summary>
    public required ClusterClock Clock { get; init; }

    /// <summary>The reason why this node answers no requests of clients now; null if it does.</summary>
    public string? Doubt =>
        IsInDoubt() ? InDoubt
        : Clock.State == ClockState.Checking ? ClusterClock.Checking
        : null;

    /// <summary>The action that tells the marked caches of a key that a job uses without naming it.</summary>
    public Action<Key> NoteCacheUse { get; set; } = static _ => { };

    /// <summary>
    /// Waits until this node follows a topology that another node has shown, or a later one. Returns null if it does not by the deadline.
    /// </summary>
    public ValueTask<ClusterSnapshot?> LearnAsync(Newer newer, Deadline deadline) =>
        Cluster.LearnAsync(newer.At, newer.Epoch, deadline, Wheel);

    /// <summary>
    /// Returns the topology to go on with if a node has refused a request as sent under an older one. Null if the node has not, or if that
    /// topology does not come in time.
    /// </summary>
    public ValueTask<ClusterSnapshot?> LearnFromAsync(ClusterSnapshot cluster, NodeId node, PeerReply reply, Deadline deadline) =>
        reply is PeerReply.StaleEpoch(var theirs) && Newer.Of(cluster, node, theirs) is { IsThere: true } newer
            ? LearnAsync(newer, deadline)
            : default;

    /// <summary>Returns the hedging for the owners of a view. Distant voters must not slow that of a region (regions.md, rule 4).</summary>
    public Hedging HedgingIn(ClusterSnapshot cluster) => cluster.View is OwnerView.Local or OwnerView.Fallback ? _hedgingInRegion : Hedging;
}
