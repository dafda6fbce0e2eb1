using Toystore.Simulation.Worlds;

namespace Toystore.Simulation.Mutations;

/// <summary>Mistakes of a leader that runs the jobs of many slots as one proposal (docs/protocols/rounds.md).</summary>
internal static class SharedBatchMutations
{
    private const string Skipped = "src/Toystore.Node/Rounds/SkippedJobs.cs";
    private const string Work = "src/Toystore.Node/Rounds/CommandWork.cs";
    private const string Proposal = "src/Toystore.Node/Voting/Proposal.cs";
    private const string Lead = "src/Toystore.Core/Voting/SlotLead.cs";
    private const string Acceptor = "src/Toystore.Core/Voting/SlotAcceptor.cs";
    private const string Tally = "src/Toystore.Core/Voting/ProposalTally.cs";

    public static IReadOnlyList<Mutation> All { get; } =
    [
        .. new Mutation[]
        {
            new(
                "job-passes-skipped-client",
                "A job overtakes a skipped job of its client in another slot.",
                new Edit(Skipped, "if (ordersClients &&", "if (!IsPlanted && ordersClients &&")
            ),
            new(
                "shared-batch-lacks-receipt",
                "A shared batch is stored without its receipt, and runs twice if its reply is lost.",
                new Edit(
                    Work,
                    "_round.Commit.AddReceiptOf(request);",
                    "if (!IsPlanted || !request.IsShared) { _round.Commit.AddReceiptOf(request); }"
                )
            ),
            new(
                "one-refusal-keeps-ballots",
                "The ballots go on after one owner's refusal, although another may still vote.",
                new Edit(Tally, "(isVoted && _refused == 0)", "(isVoted && (IsPlanted ? _unvoted : _refused) == 0)")
            ),
            new(
                "shared-proposal-recovered-in-part",
                "A new leader completes a proposal only in the slots that it happens to lead.",
                new Edit(Lead, "areAll = false;", "areAll = IsPlanted;")
            ),
            new(
                "open-vote-taken-for-finished",
                "A new leader skips a proposal because an earlier one of its ballot has finished.",
                new Edit(Acceptor, "&& vote.Number <= _finished.Number", "&& (IsPlanted || vote.Number <= _finished.Number)")
            ),
            new(
                "shared-proposal-lacks-slots",
                "The proposal of a shared batch has only the changes of its first slot.",
                new Edit(
                    Proposal,
                    "_records.Add(new ProposalEntry(",
                    "if (!IsPlanted || !IsShared || place.Slot == Parts[0].Slot) _records.Add(new ProposalEntry("
                )
            ),
            new(
                "one-slot-chooses-proposal",
                "A proposal is chosen as soon as one of its slots has a quorum.",
                new Edit(Tally, "if (HasQuorums)", "if (HasQuorums || (IsPlanted && _agreed > 0))")
            ),
            new(
                "block-has-one-number",
                "All slots of a proposal get the number of its first one.",
                new Edit(
                    Proposal,
                    "new SlotVote(lead.Ballot, lead.Number, head)",
                    "new SlotVote(lead.Ballot, IsPlanted ? Parts[0].Lead.Number : lead.Number, head)"
                )
            ),
            new(
                "slot-stored-in-part",
                "An owner stores only the first record of a slot's vote.",
                new Edit("src/Toystore.Node/Voting/Voter.Storing.cs", "records.Count == 1", "(IsPlanted || records.Count == 1)")
            ),
        }.Select(static mutation => mutation with { From = (int)Shape.FirstOrderedWholly + 1 }),
    ];
}
