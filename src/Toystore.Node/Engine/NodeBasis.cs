using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Node.Cluster;
using Toystore.Node.Runtime;

namespace Toystore.Node;

/// <summary>
/// The basis of every part of a node: its setup, its seams to the outside world, the topology that it uses, and its timers.
/// </summary>
internal sealed class NodeBasis(NodeSetup setup, ToystoreOptions options, NodeSeams seams, ClusterClock clock)
{
    public NodeSetup Setup => setup;

    public NodeId Self => setup.Self;

    public ToystoreOptions Options => options;

    public NodeSeams Seams => seams;

    public ClusterClock Clock => clock;

    /// <summary>The present topology, and the way to a newer one.</summary>
    public CurrentCluster Cluster { get; } = new(new ClusterSnapshot(setup.Self, setup.Topology, setup.Ring));

    /// <summary>The bounds and defaults of clients' requests.</summary>
    public NodeLimits Limits { get; } =
        new(options.ValueBytesMax, options.RequestsMax, options.Timeout, options.Durability) { StaleReads = options.StaleReads };

    /// <summary>The timers that wake callers at their deadlines.</summary>
    public TimerWheel Wheel { get; } = new(seams.Time);

    /// <summary>The thread-safe source of random numbers.</summary>
    public NodeRandom Random { get; } = new(seams.Random);

    public NodeCounters Counters { get; } = new();

    /// <summary>The load of clients' requests, and the share that it leaves to background work.</summary>
    public Foreground Foreground { get; } = new(seams.Time);

    /// <summary>True if only the last write of the key counts.</summary>
    public bool IsLastWriteWins(Key key) => Cluster.Now.Topology.PolicyFor(key) == ConflictPolicy.LastWriteWins;
}
