using Toystore.Core;
using Toystore.Core.Voting;
using Toystore.Node.Runtime;

namespace Toystore.Node.Voting;

/// <content>
/// Shortens the wait for the last votes. One owner may refuse a proposal that a second try would get through, for example because a digest
/// differs. The others can still choose it, but one of them may be hung or behind a cut link, and a second try is quicker than a timeout.
/// </content>
internal sealed partial class Proposer
{
    private const int ShareOfStep = 8;
    private const int RoundTripsMin = 4;

    // After a rival's ballot, only the refusals of all owners can show that records were not chosen (rule 6).
    private static bool IsQuickerToRetry(Proposal proposal, in ProposalTally tally) =>
        tally.MayRunAgain && (!proposal.HasRecords || tally.Reason is VoteVerdict.Differs or VoteVerdict.TooLow);

    // Returns false once the owners that have not answered are no longer worth waiting for.
    private bool MayWaitAfterRefusal(SlotCalls calls, Proposal proposal)
    {
        var awaited = AwaitedOwners(calls, proposal);
        if (awaited.Count == 0)
        {
            return true; // for this node's own vote
        }

        if (!awaited.Exists(services.Leaders.CanReach))
        {
            return false;
        }

        if (!proposal.IsHurried)
        {
            var roundTrips = RoundTripsMin * awaited.Max(owner => services.Peers.Health(owner).Latency);
            var left = proposal.Due.Remaining(services.Time);
            proposal.Due = Deadline.After(
                TimeSpan.FromTicks(Math.Clamp(roundTrips.Ticks, left.Ticks / ShareOfStep, left.Ticks)),
                services.Time
            );
            proposal.IsHurried = true;
        }

        return true;
    }

    // The next proposals then need not wait for the same owners.
    private void NoteQuietOwners(SlotCalls calls, Proposal proposal) => AwaitedOwners(calls, proposal).ForEach(services.Leaders.NoteSilent);

    private List<NodeId> AwaitedOwners(SlotCalls calls, Proposal proposal) =>
        [
            .. proposal
                .Parts.SelectMany(
                    (part, index) =>
                        cluster
                            .Ring.AllOwners(part.Slot)
                            .ToArray()
                            .Where((_, position) => calls[proposal.FirstRow + index, position] is null)
                )
                .Where(owner => owner != cluster.Self)
                .Distinct(),
        ];
}
