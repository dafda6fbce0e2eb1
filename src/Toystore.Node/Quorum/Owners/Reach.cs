using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Core.Quorum;
using Toystore.Node.Cluster;
using Toystore.Node.Peers;
using Toystore.Node.Runtime;

namespace Toystore.Node.Quorum;

/// <summary>
/// Decides which nodes are up, and whether enough owners of a slot are: when a request is refused, falls back, reads stale or uses its
/// region (docs/protocols/fallback.md). It asks nobody, and reads only what the links and membership know.
/// </summary>
/// <remarks>
/// The meaning of <see cref="Up"/> depends on what a wrong answer costs. A guess is enough to take a faster path. A fallback or a stale
/// read gives up the single order of all commands, so it needs evidence that owners are down. A timeout is no such evidence.
/// <code>
/// A request                   Up           Decided by
/// is refused at once          CountedOn    TooFew, CanReadStrictly
/// falls back                  Possible     LacksReaders, LacksWriters
/// reads stale                 Possible     MayFallBack, AcceptsStale
/// uses its region             Possible     SkipsVoters, GivesUpVoters
/// </code>
/// A request that has asked the owners also leaves out those that have said that they cannot help. Under
/// <c>without-majority refuse</c> a Redis request is refused instead of falling back or reading stale
/// (<see cref="ClusterSnapshot.RefusesWithoutMajority"/>), and an atomic operation always is.
/// </remarks>
internal sealed class Reach(CurrentCluster current, IPeers peers, ServingState serving, NodeLimits limits)
{
    /// <summary>True if a node is up. A former member never is. This node always is, but a lost disk is evidence against it too.</summary>
    public bool IsUp(ClusterSnapshot cluster, NodeId node, Up meaning) =>
        node == cluster.Self ? meaning != Up.Possible || !serving.IsInDoubt : cluster.IsMember(node) && peers.Health(node).Is(meaning);

    /// <summary>True if another node has a connection, and answers.</summary>
    public bool IsConnected(NodeId node) => peers.Health(node).Is(Up.Connected);

    /// <summary>True if another node refuses connections, so that a call to it fails at once.</summary>
    public bool IsRefusing(NodeId node) => node != current.Now.Self && peers.Health(node).State == PeerState.Refusing;

    /// <summary>True if another node has left calls unanswered, so that a call to it may take its whole timeout.</summary>
    public bool IsSuspect(NodeId node) => node != current.Now.Self && peers.Health(node).IsSuspect();

    /// <summary>True if there is evidence that a node cannot be reached.</summary>
    public bool IsOutOfReach(ClusterSnapshot cluster, NodeId node) => !IsUp(cluster, node, Up.Possible);

    /// <summary>Returns the positions of those of a slot's owners that are up.</summary>
    public OwnerSet UpAmong(ClusterSnapshot cluster, ReadOnlySpan<NodeId> owners, Up meaning)
    {
        var up = default(OwnerSet);
        for (var position = 0; position < owners.Length; position++)
        {
            if (IsUp(cluster, owners[position], meaning))
            {
                up.Add(position);
            }
        }

        return up;
    }

    /// <summary>Returns the number of owners that answer a slot's reads, and are out of reach.</summary>
    public int CountOutOfReach(ClusterSnapshot cluster, Slot slot) =>
        cluster.Ring.Owners(slot).Length - UpAmong(cluster, cluster.Ring.Owners(slot), Up.Possible).Count;

    /// <summary>Returns the outcome of a write for which too few members can be counted on; null if there are enough.</summary>
    public WriteOutcome.NotDone? TooFew(ClusterSnapshot cluster, Slot slot, OwnersNeeded needed, bool sloppy)
    {
        var missing = Missing(cluster, slot, needed, Up.CountedOn);
        if (missing > 0 && sloppy)
        {
            missing -= CountStandIns(cluster, slot, missing);
        }

        return missing == 0
            ? null
            : new WriteOutcome.NotDone(
                NotDoneReason.Unavailable,
                $"W = {needed.Most} {(sloppy ? "members" : "owners")} have to store it, and {needed.Most - missing} can be reached. Try again when more nodes are up, or write with a smaller W."
            );
    }

    /// <summary>True if enough owners of a slot for a strict read can be counted on.</summary>
    public bool CanReadStrictly(ClusterSnapshot cluster, Slot slot)
    {
        var needed = OwnersNeeded.Any(cluster.Ring.Owners(slot).Length, cluster.Ring.QuorumsOf(slot).Strict.Reads);
        return Missing(cluster, slot, needed, Up.CountedOn) == 0;
    }

    /// <summary>True if fewer than <paramref name="needed"/> of the owners that answer a slot's reads may be within reach.</summary>
    public bool LacksReaders(ClusterSnapshot cluster, Slot slot, int needed) =>
        cluster.Ring.Owners(slot).Length - CountOutOfReach(cluster, slot) < needed;

    /// <summary>True if so many owners of a slot are out of reach that the others are fewer than W.</summary>
    public bool LacksWriters(ClusterSnapshot cluster, Slot slot) => Missing(cluster, slot, OwnersNeeded.Of(cluster, slot), Up.Possible) > 0;

    /// <summary>True if a read has failed for lack of owners, and not because they are busy or slow.</summary>
    public bool MayFallBack(Key key, ReadOutcome outcome) =>
        outcome is ReadOutcome.Unavailable failure
        && (!failure.IsTransient || LacksReaders(current.Now.For(key), Slot.Of(key), failure.Needed));

    /// <summary>True if a read that <see cref="MayFallBack"/> is answered without a quorum.</summary>
    public bool AcceptsStale(ReadOptions options) => limits.StaleReads && options is { Sloppy: not false, R: null, RefusesStale: false };

    /// <summary>
    /// True if too few voters are up even for a read, so that a sloppy request for a global key tries only <see cref="RelayVoters"/> before
    /// the owners in its client's region (regions.md, rule 3). Only the client's node decides that.
    /// </summary>
    public bool SkipsVoters(ClusterSnapshot cluster, Slot slot) =>
        cluster.Region is not null && LacksReaders(cluster, slot, cluster.Ring.QuorumsOf(slot).Reads) && HasOwnGroup(cluster, slot);

    /// <summary>Returns the voters that may have a majority although this node has none. A voter asks no other.</summary>
    public IEnumerable<NodeId> RelayVoters(ClusterSnapshot cluster, Slot slot) =>
        cluster.Ring.Owners(slot).Contains(cluster.Self)
            ? []
            : cluster.Ring.Owners(slot).ToArray().Where(voter => IsUp(cluster, voter, Up.Likely));

    /// <summary>True if a request that has failed at the voters goes on in the region. A moving slot needs its future voters too.</summary>
    public bool GivesUpVoters(ClusterSnapshot cluster, Slot slot) => HasOwnGroup(cluster, slot) && LacksWriters(cluster, slot);

    // A region whose owners are the voters falls back on stand-ins, as a cluster without regions does.
    private static bool HasOwnGroup(ClusterSnapshot cluster, Slot slot) =>
        cluster.View == OwnerView.Voters
        && !AreNear(cluster, cluster.Ring.AllOwners(slot))
        && AreNear(cluster, cluster.Fallback.Ring.AllOwners(slot));

    private static bool AreNear(ClusterSnapshot cluster, ReadOnlySpan<NodeId> owners)
    {
        foreach (var owner in owners)
        {
            if (!cluster.IsNear(owner))
            {
                return false;
            }
        }

        return true;
    }

    // Returns the number of members needed besides the owners that are up. It looks at no more links than it has to.
    private int Missing(ClusterSnapshot cluster, Slot slot, OwnersNeeded needed, Up meaning)
    {
        var up = default(OwnerSet);
        var owners = cluster.Ring.AllOwners(slot);
        for (var position = 0; position < owners.Length && needed.Missing(up) > 0; position++)
        {
            if (IsUp(cluster, owners[position], meaning))
            {
                up.Add(position);
            }
        }

        return needed.Missing(up);
    }

    // Counts the members that can stand in, including this node if it is no owner, up to the number needed.
    private int CountStandIns(ClusterSnapshot cluster, Slot slot, int needed)
    {
        // A hint needs an owner to go to. After the loss of a region, a slot may have none until it has begun to move.
        if (cluster.RemovedOf(slot).Count == cluster.Ring.AllOwners(slot).Length)
        {
            return 0;
        }

        var count = 0;
        foreach (var member in cluster.Ring.PreferenceList(slot).StandIns)
        {
            count += IsUp(cluster, member, Up.CountedOn) ? 1 : 0;
            if (count == needed)
            {
                break;
            }
        }

        return count;
    }
}
