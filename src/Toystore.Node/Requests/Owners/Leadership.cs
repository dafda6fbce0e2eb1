using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Node.Cluster;
using Toystore.Node.Peers.Messages;

namespace Toystore.Node.Requests;

/// <summary>
/// Chooses the node that runs an operation on a slot. The <em>leader</em> is the first of the slot's owners that is not known to be
/// unavailable. Every node makes the same choice, so all atomic operations of a slot meet at one owner. Safety does not depend on that: a
/// leader needs a ballot (docs/protocols/atomic.md).
/// </summary>
internal static class Leadership
{
    /// <summary>Returns the node to ask, given what is known of each member.</summary>
    public static LeaderChoice Choose(ClusterSnapshot cluster, Slot slot, OperationKind kind, Func<NodeId, CandidateState> stateOf)
    {
        var owners = cluster.Ring.Owners(slot);
        var full = 0;
        NodeId? firstFull = null;
        NodeId? firstSilent = null;
        NodeId? firstResigned = null;
        foreach (var owner in owners)
        {
            if (!cluster.IsMember(owner))
            {
                continue;
            }

            var state = stateOf(owner);
            if (state == CandidateState.Up)
            {
                return new LeaderChoice { Node = owner };
            }

            firstResigned ??= state == CandidateState.Resigned ? owner : null;
            firstSilent ??= state == CandidateState.Silent ? owner : null;
            firstFull ??= state == CandidateState.Full ? owner : null;
            full += state == CandidateState.Full ? 1 : 0;
        }

        // A full owner leads as the last resort. Otherwise a cluster whose disks are full could not be emptied.
        return full > owners.Length / 2 ? new LeaderChoice { Node = firstFull, IsLastResort = true }
            : firstResigned is not null ? new LeaderChoice { Node = firstResigned, IsLastResort = true }
            : kind == OperationKind.Merging ? new LeaderChoice { Node = StandInOf(cluster, slot, stateOf), IsFallback = true }
            : new LeaderChoice { Node = firstSilent };
    }

    /// <summary>
    /// Chooses the <em>hub</em>, which runs the jobs that use several slots: the best-ranked member that is up. If all have refused,
    /// the one with the best disk is the last resort.
    /// </summary>
    public static LeaderChoice ChooseHub(ClusterSnapshot cluster, Func<NodeId, CandidateState> stateOf)
    {
        var up = First(CandidateState.Up);
        return new LeaderChoice
        {
            Node = up ?? First(CandidateState.Resigned) ?? First(CandidateState.Full) ?? First(CandidateState.Unwritable),
            Role = LeaderRole.Borrower,
            IsLastResort = up is null,
        };

        NodeId? First(CandidateState state)
        {
            NodeId? hub = null;
            foreach (var member in cluster.Topology.Members)
            {
                var isBefore = hub is not { } first || RankAsHub(cluster, member.Id).CompareTo(RankAsHub(cluster, first)) < 0;
                if (isBefore && stateOf(member.Id) == state)
                {
                    hub = member.Id;
                }
            }

            return hub;
        }
    }

    /// <summary>
    /// Returns the rank of a member as the hub. One that is leaving comes last, since its removal would cut its rounds off.
    /// </summary>
    public static (bool IsLeaving, int Region, ulong Id) RankAsHub(ClusterSnapshot cluster, NodeId node) =>
        (cluster.Ring.Member(node) is null or { Phase: MemberPhase.Leaving }, RankOfRegion(cluster, node), node.Value);

    /// <summary>Returns the rank of a member's region: the voting regions in their order, then the others, and witnesses last.</summary>
    public static int RankOfRegion(ClusterSnapshot cluster, NodeId node)
    {
        var layout = cluster.Topology.Regions;
        if (layout.IsEmpty)
        {
            return 0;
        }

        var region = cluster.Topology.RegionOf(node);
        var rank = 0;
        while (rank < layout.Voting.Count && layout.Voting[rank] != region)
        {
            rank++;
        }

        return layout.Find(region) is { IsWitness: false } ? rank : RegionLayout.RegionsMax;
    }

    /// <summary>Returns the leader of a slot while all members are up; null if all its owners were removed.</summary>
    public static NodeId? UsualLeader(ClusterSnapshot cluster, Slot slot) =>
        Choose(cluster, slot, OperationKind.Atomic, static _ => CandidateState.Up).Node;

    /// <summary>Returns what is known of the members once one of them has refused.</summary>
    public static Func<NodeId, CandidateState> With(this Func<NodeId, CandidateState> stateOf, NodeId node, CandidateState state) =>
        other => other == node ? state : stateOf(other);

    // The future owners of a moving slot come before the other members.
    private static NodeId? StandInOf(ClusterSnapshot cluster, Slot slot, Func<NodeId, CandidateState> stateOf)
    {
        foreach (var owner in cluster.Ring.AllOwners(slot)[cluster.Ring.Owners(slot).Length..])
        {
            if (cluster.IsMember(owner) && stateOf(owner) == CandidateState.Up)
            {
                return owner;
            }
        }

        foreach (var member in cluster.Ring.PreferenceList(slot).StandIns)
        {
            if (stateOf(member) == CandidateState.Up)
            {
                return member;
            }
        }

        return null;
    }
}

/// <summary>The node that runs an operation, and how it is asked.</summary>
internal readonly record struct LeaderChoice
{
    /// <summary>The node to ask; null if the operation has to be refused.</summary>
    public NodeId? Node { get; init; }

    /// <summary>The role in which the node is asked.</summary>
    public LeaderRole Role { get; init; }

    /// <summary>The node that passes the request on; <c>default</c> if it is sent directly.</summary>
    public NodeId Via { get; init; }

    /// <summary>True if another node may lead, so that this one runs only operations that merge, and asks nobody before.</summary>
    public bool IsFallback { get; init; }

    /// <summary>True if the fallback uses the owners in the sender's region instead of the voters.</summary>
    public bool IsInRegion { get; init; }

    /// <summary>True if the node has refused, but no other can do better. A full one then runs the operations that only remove.</summary>
    public bool IsLastResort { get; init; }
}
