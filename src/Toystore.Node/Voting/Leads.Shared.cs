using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Core.Voting;
using Toystore.Node.Cluster;
using Toystore.Node.Peers.Messages;
using Toystore.Node.Requests;

namespace Toystore.Node.Voting;

/// <content>
/// Proposals for several slots with the same owners, which one of these recovers whole, without the hub (docs/protocols/rounds.md). The
/// slots of a lost leader have different next owners, which would take the ballots from each other. So all leave the recovery to the
/// reachable owner with the lowest id.
/// </content>
internal sealed partial class Leads
{
    private const int RecoveredSlotsMax = 1024; // a larger proposal is left to the hub
    private static readonly TimeSpan LeftToOtherMax = TimeSpan.FromSeconds(1); // that owner may be up, but unable to lead

    private ClaimQueue? _sharedRecoveries;

    // One attempt runs at a time, since the recoveries of different slots may need the same other slots.
    private ClaimQueue SharedRecoveries =>
        LazyInitializer.EnsureInitialized(ref _sharedRecoveries, () => new ClaimQueue(attemptsMax: 1, RecoverSharedAsync, parts.Time));

    /// <summary>True if two slots are settled, and have the same owners in any order.</summary>
    public static bool HaveSameOwners(ClusterSnapshot cluster, Slot one, Slot other)
    {
        var owners = cluster.Ring.Owners(one);
        foreach (var owner in cluster.Ring.Owners(other))
        {
            if (!owners.Contains(owner))
            {
                return false;
            }
        }

        return owners.Length == cluster.Ring.Owners(other).Length && cluster.Ring.IsSettled(one) && cluster.Ring.IsSettled(other);
    }

    /// <summary>True if this node, as an owner, may put a slot into one proposal with a first one.</summary>
    public bool MayShare(ClusterSnapshot cluster, Slot first, Slot slot) =>
        cluster.Owns(slot) && !queues.IsBorrowed(slot) && HaveSameOwners(cluster, first, slot);

    /// <summary>True unless too few owners of a slot are known to be reachable.</summary>
    public bool CanReachQuorum(ClusterSnapshot cluster, Slot slot) => parts.TooFew(cluster, slot) is null;

    private async Task<Dictionary<Slot, Claim>> RecoverSharedAsync(ClusterSnapshot cluster, List<Slot> slots, Deadline deadline)
    {
        var needed = NeededToRecover(cluster, slots.FindAll(slot => HasToRecover(cluster, slot)));
        var others = await ElectAsync(cluster, needed, isForRecovery: true, deadline);
        var plans = new RecoveryPlans(slot => Held(cluster, slot));
        var claims = new Dictionary<Slot, Claim>();
        foreach (var slot in slots)
        {
            claims[slot] =
                Held(cluster, slot) is not { } lead ? Refusals.NoLeader
                : plans.Of(lead) is null ? ClaimWithoutPlan(cluster, lead, others)
                : lead;
        }

        await RecoverAsync(cluster, claims, deadline);
        return claims;
    }

    // True if this node has found a proposal for several slots in a slot, and is the one to recover it.
    private bool HasToRecover(ClusterSnapshot cluster, Slot slot) =>
        cluster.HasOneOrder && Held(cluster, slot) is { SlotsToRecover.Length: > 0 } lead && RecovererOf(cluster, lead) == cluster.Self;

    // Returns null if only the hub can recover the proposal that a lead has found.
    private NodeId? RecovererOf(ClusterSnapshot cluster, SlotLead lead)
    {
        var slots = lead.SlotsToRecover;
        if (slots.Length > RecoveredSlotsMax || !Array.TrueForAll(slots, other => MayShare(cluster, lead.Slot, other.Slot)))
        {
            return null;
        }

        var reachable = cluster.Ring.Owners(lead.Slot).ToArray().Where(parts.Coordination.Leaders.CanReach);
        return reachable.DefaultIfEmpty(cluster.Self).MinBy(static owner => owner.Value);
    }

    // `others`: the results of this node's elections in the proposal's other slots.
    private Claim ClaimWithoutPlan(ClusterSnapshot cluster, SlotLead lead, Dictionary<Slot, Claim> others)
    {
        if (RecovererOf(cluster, lead) is not { } recoverer)
        {
            return Redirect.ToHub;
        }

        if (recoverer != cluster.Self)
        {
            lead.LeftToOtherAt ??= parts.Time.GetTimestamp();
            var isOverdue = parts.Time.GetElapsedTime(lead.LeftToOtherAt.Value) > LeftToOtherMax;
            return isOverdue ? Redirect.ToHub : new Redirect(LeaderRole.Owner, recoverer, cluster.Self);
        }

        var results = Array.ConvertAll(lead.SlotsToRecover, other => others.GetValueOrDefault(other.Slot));
        return Array.Exists(results, static result => result.Redirect is not null) ? Redirect.ToHub
            : Array.Exists(results, static result => result.Refusal is { IsTransient: false }) ? Refusals.Interrupted
            : Refusals.NoLeader;
    }
}
