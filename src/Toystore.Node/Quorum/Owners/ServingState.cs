using Toystore.Core.Clocks;
using Toystore.Node.Runtime;

namespace Toystore.Node.Quorum;

/// <summary>Says whether this node answers requests now, and why not. Safe to call from any thread.</summary>
internal sealed class ServingState(Func<bool> isInDoubt, ClusterClock clock)
{
    /// <summary>The error message of a node that answers no requests because its disk is an older copy.</summary>
    public const string InDoubt =
        "The disk of this node is an older copy of itself. The node serves no requests until it has read the newest topology from a majority of the acceptors. Ask another node.";

    /// <summary>True once the node closes its store. A request that outlasts the node then fails without a fault of the disk.</summary>
    public bool IsClosed
    {
        get => Volatile.Read(ref field);
        set => Volatile.Write(ref field, value);
    }

    /// <summary>True while this node's disk may be an older copy. The node answers no requests meanwhile.</summary>
    public bool IsInDoubt => isInDoubt();

    /// <summary>The reason why this node answers no requests of clients now; null if it does.</summary>
    public string? Doubt =>
        IsInDoubt ? InDoubt
        : clock.State == ClockState.Checking ? ClusterClock.Checking
        : null;
}
