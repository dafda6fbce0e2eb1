using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Node.Cluster;
using Toystore.Node.Copies;

namespace Toystore.Node.Quorum;

/// <summary>Reads what this node holds of a key, for a request that has to do without a quorum, or to confirm a digest.</summary>
internal sealed class OwnCopies(CurrentCluster current, Replica replica, HintStore hintStore)
{
    /// <summary>Returns this node's copy of a key, or its hints if it is not an owner. Hints always count as incomplete.</summary>
    public async Task<HeldContainer> ReadAsync(ClusterSnapshot cluster, Key key) =>
        cluster.Owns(Slot.Of(key))
            ? await replica.ReadAsync(key, CancellationToken.None)
            : new HeldContainer(await hintStore.ReadAsync(key, CancellationToken.None), Unknowing: true);

    /// <summary>True if this node answers reads of a slot, and has lost nothing of a copy that it has just read.</summary>
    public bool Knows(ClusterSnapshot cluster, Slot slot, HeldContainer own) =>
        own is { Unknowing: false, Trouble: RecordTrouble.None }
        && cluster.PositionToRead(slot) >= 0
        && current.IsSince(slot, cluster.Topology.SinceOf(slot));
}
