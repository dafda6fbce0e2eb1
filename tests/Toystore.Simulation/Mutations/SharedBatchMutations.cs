using Toystore.Simulation.Worlds;

namespace Toystore.Simulation.Mutations;

/// <summary>Mistakes of a leader that runs the jobs of many slots as one proposal (docs/protocols/rounds.md).</summary>
internal static class SharedBatchMutations
{
    private const string Skipped = "src/Toystore.Node/Rounds/SkippedJobs.cs";
    private const string Work = "src/Toystore.Node/Rounds/CommandWork.cs";
    private const string Proposal = "src/Toystore.Node/Voting/Proposal.cs";
    private const string Claims = "src/Toystore.Node/Voting/ClaimQueue.cs";
    private const string Lead = "src/Toystore.Core/Voting/SlotLead.cs";
    private const string Acceptor = "src/Toystore.Core/Voting/SlotAcceptor.cs";
    private const string Tally = "src/Toystore.Core/Voting/ProposalTally.cs";

    public static IReadOnlyList<Mutation> All { get; } =
    [
        .. new Mutation[]
        {
            new(
                "shares-with-other-owners",
                "A leader puts slots with different owners into one proposal.",
                new Edit(
                    "src/Toystore.Node/Voting/Leads.cs",
                    "&& HaveSameOwners(cluster, first, slot)",
                    "&& (IsPlanted || HaveSameOwners(cluster, first, slot))"
                )
            )
            {
                MayEscape = "it only costs availability; SharedBatchTests has the case",
            },
            new(
                "job-passes-skipped-slot",
                "A job overtakes a skipped job of its slot.",
                new Edit(Skipped, "|| NamesKeyIn(job, _slots)", "|| (!IsPlanted && NamesKeyIn(job, _slots))")
            )
            {
                MayEscape = "a job has to be long, or wait for a load, in a slot that can run the next; SharedBatchTests has the case",
            },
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
                "block-has-one-verdict",
                "An owner's verdict for the first slot of a message counts for all.",
                new Edit(
                    "src/Toystore.Node/Voting/SlotCalls.cs",
                    "votes?.Each[index] ??",
                    "votes?.Each[IsPlanted && _shown is null ? 0 : index] ??"
                )
            )
            {
                MayEscape =
                    "a rival has to take one slot of a block at two owners, and its leader die right after; BlockVerdictTests has the case",
            },
            new(
                "slot-stored-in-part",
                "An owner stores only the first record of a slot's vote.",
                new Edit("src/Toystore.Node/Voting/Voter.Storing.cs", "records.Count == 1", "(IsPlanted || records.Count == 1)")
            ),
            new(
                "draft-misses-plain-write",
                "The leader never checks its own copy again when it mints.",
                new Edit(
                    "src/Toystore.Node/Copies/Replica.Voting.cs",
                    "return Turns.IsUntouchedSince(",
                    "return IsPlanted || Turns.IsUntouchedSince("
                )
            )
            {
                MayEscape = "a write has to pass the round's hold between its read and its draft; ReplicaTests has the case",
            },
            new(
                "elections-without-bound",
                "Any number of elections run at a time.",
                new Edit(Claims, "if (_running == attemptsMax)", "if (!IsPlanted && _running == attemptsMax)")
            )
            {
                MayEscape = "it only costs time, and needs more slots than a run uses; ManySlotsTests has the case",
            },
        }.Select(static mutation => mutation with { From = (int)Shape.FirstOrderedWholly + 1 }),
    ];
}
