using Toystore.Core.Placement;

namespace Toystore.Core.Voting;

/// <summary>
/// Plans the recoveries of many slots at one moment. The slots of a proposal share its plan, which would otherwise take n * n steps.
/// </summary>
/// <param name="leadOf">Returns the lead of a slot; null if there is none.</param>
internal sealed class RecoveryPlans(Func<Slot, SlotLead?> leadOf)
{
    private readonly Dictionary<(ulong Name, Entries<ProposedSlot> Slots), SlotLead[]?> _plans = [];

    /// <summary>Returns the result of <see cref="SlotLead.PlanRecovery"/>, and ends those of its leads that are outdated.</summary>
    public SlotLead[]? Of(SlotLead lead)
    {
        var slots = lead.SlotsToRecover;
        if (slots.IsEmpty || leadOf(lead.Slot) != lead)
        {
            return Plan(lead);
        }

        var proposal = (lead.Found!.Value.Open!.Name, slots);
        if (!_plans.TryGetValue(proposal, out var plan))
        {
            plan = Plan(lead);
            _plans[proposal] = plan;
        }

        return plan;
    }

    // One slot's vote may be that of a later recovery, which has outbid this node in another slot. A new vote must not name the lower
    // ballot there: the next leader would then trust promises from before that recovery, and could void half of what it has chosen.
    private SlotLead[]? Plan(SlotLead lead)
    {
        var plan = lead.PlanRecovery(leadOf);
        if (plan is { Length: > 1 })
        {
            var planned = plan.ToDictionary(static each => each.Slot);
            foreach (var (slot, proposedUnder) in plan.Select(static each => each.SlotsToRecover).Distinct().SelectMany(static all => all))
            {
                if (planned.TryGetValue(slot, out var other) && other.Ballot < proposedUnder)
                {
                    other.End();
                }
            }
        }

        return plan;
    }
}
