using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Core.Voting;
using Toystore.Node.Cluster;
using Toystore.Node.Peers.Messages;
using Toystore.Node.Requests;
using Toystore.Node.Runtime;

namespace Toystore.Node.Voting;

/// <content>
/// Recovers a proposal for several slots that have the same owners. One of these owners recovers all of it, without the hub
/// (docs/protocols/rounds.md). The slots of a lost leader have different next owners, which would take the ballots from each other. So all
/// leave the recovery to the reachable owner with the lowest id, in the first region that has one.
/// </content>
internal sealed partial class LeadClaims
{
    private const int RecoveredSlotsMax = 1024; // a larger proposal is left to the hub
    private static readonly TimeSpan LeftToOtherMax = TimeSpan.FromSeconds(1); // that owner may be up, but unable to lead

    private ClaimQueue? _sharedRecoveries;

    // One attempt runs at a time, since the recoveries of different slots may need the same other slots.
    private ClaimQueue SharedRecoveries =>
        LazyInitializer.EnsureInitialized(ref _sharedRecoveries, () => new ClaimQueue(attemptsMax: 1, RecoverSharedAsync, time));

    // Groups the slots by proposal and plans each recovery once, since planning visits every slot of the proposal.
    private async Task<Dictionary<Slot, Claim>> RecoverSharedAsync(ClusterSnapshot cluster, List<Slot> slots, Deadline deadline)
    {
        var own = ByProposal().Select(static group => group.First().Slot).Where(slot => HasToRecover(cluster, slot));
        var others = await ElectAsync(cluster, NeededToRecover(cluster, [.. own]), isForRecovery: true, deadline);
        var claims = slots.ToDictionary(static slot => slot, static _ => (Claim)Refusals.NoLeader);
        foreach (var group in ByProposal())
        {
            var hasPlan = group.First().PlanRecovery(slot => leads.Held(cluster, slot)) is not null;
            var instead = hasPlan ? default : ClaimWithoutPlan(cluster, group.First(), others);
            foreach (var lead in group)
            {
                claims[lead.Slot] = hasPlan ? lead : instead;
            }
        }

        await RecoverAsync(cluster, claims, deadline);

        // A ballot may have ended since the plan was made. That is worth another try, and no reason for a fallback.
        foreach (var slot in slots.Where(slot => claims[slot].Refusal.Is(RefusalCode.Interrupted)))
        {
            claims[slot] = Refusals.NoLeader;
        }

        return claims;

        ILookup<(ulong? Name, Entries<ProposedSlot> Slots), SlotLead> ByProposal() =>
            slots
                .Select(slot => leads.Held(cluster, slot))
                .OfType<SlotLead>()
                .ToLookup(static lead => (lead.Found?.Open?.Name, lead.SlotsToRecover));
    }

    // True if this node has found a proposal for several slots in a slot, and is the one to recover it.
    private bool HasToRecover(ClusterSnapshot cluster, Slot slot) =>
        leads.Held(cluster, slot) is { SlotsToRecover.IsEmpty: false } lead && RecovererOf(cluster, lead) == cluster.Self;

    // Returns null if only the hub can recover the proposal that a lead has found.
    private NodeId? RecovererOf(ClusterSnapshot cluster, SlotLead lead)
    {
        var slots = lead.SlotsToRecover;
        if (slots.Count > RecoveredSlotsMax || !slots.All(other => leads.MayShare(cluster, lead.Slot, other.Slot)))
        {
            return null;
        }

        var reachable = cluster.Ring.Owners(lead.Slot).ToArray().Where(leaders.CanReach);
        return reachable.DefaultIfEmpty(cluster.Self).MinBy(owner => (Leadership.RankOfRegion(cluster, owner), owner.Value));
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
            lead.LeftToOtherAt ??= time.GetTimestamp();
            var isOverdue = time.GetElapsedTime(lead.LeftToOtherAt.Value) > LeftToOtherMax;
            return isOverdue ? Redirect.ToHub : new Redirect(LeaderRole.Owner, recoverer, cluster.Self);
        }

        var results = Array.ConvertAll([.. lead.SlotsToRecover], other => others.GetValueOrDefault(other.Slot));
        return Array.Exists(results, static result => result.Redirect is not null || result.Refusal is { IsTransient: false })
            ? Redirect.ToHub
            : Refusals.NoLeader;
    }
}
