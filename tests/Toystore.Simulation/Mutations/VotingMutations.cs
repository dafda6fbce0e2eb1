using Toystore.Simulation.Worlds;

namespace Toystore.Simulation.Mutations;

/// <summary>Mistakes about ballots and votes (docs/protocols/atomic.md). They are hunted where there is a bank.</summary>
internal static class VotingMutations
{
    private const string Acceptor = "src/Toystore.Core/Voting/SlotAcceptor.cs";
    private const string Lead = "src/Toystore.Core/Voting/SlotLead.cs";
    private const string Tally = "src/Toystore.Core/Voting/ProposalTally.cs";
    private const string Voter = "src/Toystore.Node/Voting/Voter.cs";
    private const string Proposer = "src/Toystore.Node/Voting/Proposer.cs";
    private const string Storing = "src/Toystore.Node/Voting/Proposer.Storing.cs";
    private const string Needed = "src/Toystore.Node/Requests/Owners/OwnersNeeded.cs";
    private const string Authority = "src/Toystore.Node/Rounds/Authority.cs";
    private const string Commit = "src/Toystore.Node/Rounds/PendingCommit.cs";
    private const string Snapshots = "src/Toystore.Node/Rounds/SlotSnapshots.cs";

    public static IReadOnlyList<Mutation> All { get; } =
    [
        .. new Mutation[]
        {
            new(
                "ballots-not-compared",
                "An owner votes under a ballot that is lower than the one it has promised.",
                new Edit(
                    Acceptor,
                    "ballot >= Promise && ballot.Number > fence",
                    "(IsPlanted || ballot >= Promise) && ballot.Number > fence"
                )
            ),
            new(
                "votes-are-data",
                "An owner stores the records of a proposal when it votes for it.",
                new Edit(
                    Voter,
                    "await first;",
                    "await first; if (IsPlanted) { await StoreAsync(current.Now, request, missing, [.. answers.Select((each, at) => each!.Verdict == VoteVerdict.Yes && request.Each[at].Vote.Open is not null ? null : each)]); }"
                )
            ),
            new(
                "answered-when-chosen",
                "A client is answered as soon as its proposal is chosen.",
                new Edit(
                    Storing,
                    "var open = new List<Proposal>(chosen);",
                    "var open = new List<Proposal>(chosen); if (IsPlanted) { open.Clear(); chosen.ForEach(each => Finish(votes, each, new WriteOutcome.Done(default, 2, each.Durability))); }"
                )
            ),
            new(
                "no-recovery",
                "A new leader ignores the open vote that its promises show.",
                new Edit(Lead, "if (Found?.Open is not { Name: > 0 } open)", "if (Found?.Open is not { Name: > 0 } open || IsPlanted)")
            ),
            new(
                "voted-ballot-forgotten",
                "An owner that drops a vote forgets its ballot too.",
                new Edit(Acceptor, "Vote = new SlotVote(ballot, 0, null);", "Vote = new SlotVote(IsPlanted ? default : ballot, 0, null);")
            ),
            new(
                "reads-not-confirmed",
                "A round that changes nothing is answered without asking the owners.",
                new Edit(Authority, "NeedsOwners && NewProposal(", "(!IsPlanted || _mustVote) && NeedsOwners && NewProposal(")
            ),
            new(
                "refused-after-proposal",
                "An operation whose proposal has failed is reported as not done.",
                new Edit(Tally, "|| _refused > 0 ?", "|| _refused > 0 || IsPlanted ?")
            ),
            new(
                "recovery-confirms-reads",
                "A failed proposal without records counts as stored once an empty recovery has followed it, so its reads are answered.",
                new Edit(Tally, "|| !hasRecords", "|| !(IsPlanted ? isVoted : hasRecords)"),
                new Edit(Lead, "name == ProposalHead.NameOfEmpty ?", "name == ProposalHead.NameOfEmpty && !IsPlanted ?")
            ),
            new(
                "always-run-again",
                "An operation whose proposal has failed runs again, whatever the recovery shows.",
                new Edit(
                    Proposer,
                    "var fate = await claims.SettleAsync(proposal);",
                    "var fate = await claims.SettleAsync(proposal); (fate, refusal) = IsPlanted ? (ProposalFate.NeverChosen, WriteAttempt.StartAgain) : (fate, refusal);"
                )
            ),
            new(
                "lender-goes-on",
                "A leader goes on using a ballot that it has lent to the hub.",
                new Edit(
                    "src/Toystore.Node/Voting/LeadYielding.cs",
                    "leads.Return(slot); voteLog.NoteLeader(slot, to);",
                    "if (!IsPlanted || queues.IsBorrowed(slot)) { leads.Return(slot); voteLog.NoteLeader(slot, to); }"
                )
            ),
            new(
                "slot-recovered-alone",
                "Each slot recovers its part of a proposal for several slots by itself.",
                new Edit(Lead, "if (other == slot)", "if (other == slot || IsPlanted)")
            ),
            new(
                "several-slots-dropped",
                "The vote of a proposal for several slots is discarded.",
                new Edit(
                    Lead,
                    "return areAll ? [.. leads] : null;",
                    "return IsPlanted && !open.Slots.IsEmpty ? [] : areAll ? [.. leads] : null;"
                )
            ),
            new(
                "old-owners-only",
                "While a slot moves, only its old owners have to vote and store.",
                new Edit(
                    Needed,
                    "var needed = Of(cluster, slot, w, isStrict: true);",
                    "if (IsPlanted) { var old = cluster.Ring.Owners(slot).Length; return new OwnersNeeded(Toystore.Core.Quorum.OwnerSet.First(old), (old / 2) + 1, Toystore.Core.Quorum.OwnerSet.First(cluster.Ring.AllOwners(slot).Length), 1); } var needed = Of(cluster, slot, w, isStrict: true);"
                )
            ),
            new(
                "digests-not-checked",
                "An owner votes although its records differ from those that the leader has read.",
                new Edit(
                    "src/Toystore.Node/Voting/Voter.Holding.cs",
                    "if (unknowing || digest != read)",
                    "if (!IsPlanted && (unknowing || digest != read))"
                )
            ),
            new(
                "leader-votes-first",
                "A leader that has read only its own copies votes before another owner has.",
                new Edit(Proposer, "proposal.IsVoted && isInDoubt", "!IsPlanted && proposal.IsVoted && isInDoubt")
            ),
            new(
                "receipt-not-stored",
                "A leader stores no receipt, so that a batch whose reply is lost counts as void.",
                new Edit(Commit, "if (authority.CommitsAtomically &&", "if (!IsPlanted && authority.CommitsAtomically &&")
            ),
            new(
                "snapshot-without-images",
                "A leader changes a key without keeping its image for a backup.",
                new Edit(Snapshots, "each.Number <= begun", "!IsPlanted && each.Number <= begun")
            ),
        }.Select(static mutation => mutation with { From = (int)Shape.FirstBanking + 1 }),
    ];
}
