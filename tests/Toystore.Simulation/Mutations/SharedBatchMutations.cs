using Toystore.Simulation.Worlds;

namespace Toystore.Simulation.Mutations;

/// <summary>Mistakes of a leader that runs the jobs of many slots as one proposal (docs/protocols/rounds.md).</summary>
internal static class SharedBatchMutations
{
    private const string Shared = "src/Toystore.Node/Voting/Leads.Shared.cs";
    private const string Skipped = "src/Toystore.Node/Rounds/SkippedJobs.cs";
    private const string Work = "src/Toystore.Node/Rounds/CommandWork.cs";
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
                new Edit(Shared, "&& HaveSameOwners(cluster, first, slot)", "&& (IsPlanted || HaveSameOwners(cluster, first, slot))")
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
            )
            {
                MayEscape = "another client has to read both keys in between; SharedBatchTests has the case",
            },
            new(
                "shared-batch-lacks-receipt",
                "A shared batch is stored without its receipt, and runs twice if its reply is lost.",
                new Edit(
                    Work,
                    "_round.Commit.AddReceiptOf(request);",
                    "if (!IsPlanted || !request.IsShared) { _round.Commit.AddReceiptOf(request); }"
                )
            )
            {
                MayEscape = "the reply to a shared batch has to be lost; SharedBatchTests has the case",
            },
            new(
                "one-refusal-keeps-ballots",
                "The ballots go on after one owner's refusal, although another may still vote.",
                new Edit(Tally, "(isVoted && _refused == 0)", "(isVoted && (IsPlanted ? _unvoted : _refused) == 0)")
            )
            {
                MayEscape = "one owner has to refuse while another is silent; ProposalTallyTests has the case",
            },
            new(
                "shared-proposal-recovered-in-part",
                "A new leader completes a proposal only in the slots that it happens to lead.",
                new Edit(Lead, "areAll = false;", "areAll = IsPlanted;")
            )
            {
                MayEscape = "a leader has to be lost between its votes and its stores; SharedBatchTests has the case",
            },
            new(
                "open-vote-taken-for-finished",
                "A new leader skips a proposal because an earlier one of its ballot has finished.",
                new Edit(Acceptor, "&& vote.Number <= _finished.Number", "&& (IsPlanted || vote.Number <= _finished.Number)")
            )
            {
                MayEscape = "a leader has to be lost between its votes and its stores; SharedBatchTests has the case",
            },
        }.Select(static mutation => mutation with { From = (int)Shape.FirstOrderedWholly + 1 }),
    ];
}
