using Toystore.Core.Placement;
using Toystore.Core.Voting;

namespace Toystore.Node.Copies;

/// <content>Spares a new leader the recovery of a proposal that has finished, for which it may need many other slots.</content>
internal sealed partial class VoteLog
{
    /// <summary>Returns another owner's vote unchanged, or marked as dropped if this node knows that its proposal has finished.</summary>
    public SlotVote DropIfFinished(Slot slot, SlotVote vote)
    {
        lock (_lock)
        {
            return vote.Open is { Slots.Count: > 0 } && EntryOf(slot).Acceptor.HasFinished(vote)
                ? new SlotVote(vote.Ballot, 0, null)
                : vote;
        }
    }

    /// <summary>True if this node was told to drop a vote that another owner still shows.</summary>
    public bool HasFinished(Slot slot, SlotVote vote)
    {
        lock (_lock)
        {
            return _entries?[slot.Index]?.Acceptor.HasFinished(vote) == true;
        }
    }
}
