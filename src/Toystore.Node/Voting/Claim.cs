using Toystore.Core.Voting;
using Toystore.Node.Peers.Messages;

namespace Toystore.Node.Voting;

/// <summary>
/// The result of an attempt to lead a slot: a lead, a redirect to the node that leads the slot, or a refusal. The default stands for no
/// attempt.
/// </summary>
internal readonly record struct Claim(SlotLead? Lead, Redirect? Redirect, WriteOutcome.NotDone? Refusal)
{
    public static implicit operator Claim(SlotLead lead) => new(lead, null, null);

    public static implicit operator Claim(Redirect redirect) => new(null, redirect, null);

    public static implicit operator Claim(WriteOutcome.NotDone refusal) => new(null, null, refusal);
}
