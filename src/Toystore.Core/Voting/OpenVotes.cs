using Toystore.Core.Placement;

namespace Toystore.Core.Voting;

/// <summary>Decides what becomes of the proposals that were under way when a cluster with ballots was stopped for its upgrade.</summary>
/// <remarks>
/// An answered operation is in the copies, so only half a transaction is at stake. A proposal is kept if it is the latest vote, and still
/// open, in every slot that it names. Any other was never chosen, or a quorum has stored all of it.
/// </remarks>
internal static class OpenVotes
{
    /// <summary>Returns the records to keep. <paramref name="votes"/>: those of a majority of each slot's owners.</summary>
    public static IEnumerable<VotedRecord> RecordsToKeep(IEnumerable<(Slot Slot, SlotVote Vote)> votes)
    {
        var latest = votes
            .AggregateBy(static each => each.Slot, default(SlotVote), static (earlier, each) => SlotVote.Later(earlier, each.Vote))
            .ToDictionary();
        return latest
            .Values.Where(static vote => vote.Open is not null)
            .GroupBy(static vote => vote.Open!)
            .Where(proposal => proposal.Key.Slots.All(each => latest.GetValueOrDefault(each.Slot).Open?.Name == proposal.Key.Name))
            .SelectMany(static proposal => proposal)
            .SelectMany(static vote => vote.Records);
    }
}
