using Toystore.Core.Placement;

namespace Toystore.Core.Voting;

/// <summary>
/// Plans the recoveries of many slots at one moment. The slots of a proposal share its plan, which would otherwise take n * n steps.
/// </summary>
/// <param name="leadOf">Returns the lead of a slot; null if there is none.</param>
internal sealed class RecoveryPlans(Func<Slot, SlotLead?> leadOf)
{
    private readonly Dictionary<(ulong Name, ProposedSlot[] Slots), SlotLead[]?> _plans = [];

    /// <summary>Returns the result of <see cref="SlotLead.PlanRecovery"/>.</summary>
    public SlotLead[]? Of(SlotLead lead)
    {
        var slots = lead.SlotsToRecover;
        if (slots.Length == 0 || leadOf(lead.Slot) != lead)
        {
            return lead.PlanRecovery(leadOf);
        }

        var proposal = (lead.Found!.Value.Open!.Name, slots);
        if (!_plans.TryGetValue(proposal, out var plan))
        {
            plan = lead.PlanRecovery(leadOf);
            _plans[proposal] = plan;
        }

        return plan;
    }
}
