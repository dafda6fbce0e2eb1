using Toystore.Simulation.Worlds;

namespace Toystore.Simulation.Mutations;

/// <summary>Mistakes in the hub's reads and overlapping rounds (docs/protocols/rounds.md). They are hunted where there is a bank.</summary>
internal static class HubMutations
{
    private const string Queues = "src/Toystore.Node/Rounds/WorkQueues.cs";
    private const string Digests = "src/Toystore.Node/Requests/Plain/DigestReads.cs";
    private const string Sender = "src/Toystore.Node/Routing/BatchSender.Receipts.cs";

    public static IReadOnlyList<Mutation> All { get; } =
    [
        .. new Mutation[]
        {
            new(
                "hub-takes-busy-slot",
                "A script uses a slot that another round of the hub has.",
                new Edit(Queues, "return line.Holder == work ||", "return IsPlanted || line.Holder == work ||")
            ),
            new(
                "hub-sends-no-digests",
                "A proposal for several slots lacks the digests of the records that the hub has read alone.",
                new Edit(
                    "src/Toystore.Node/Voting/Proposal.cs",
                    "new BlockWriter(Parts, _records, Reads)",
                    "new BlockWriter(Parts, _records, IsPlanted && Parts.Count > 1 ? null : Reads)"
                )
            ),
            new(
                "hub-trusts-one-owner",
                "A hub that is no owner takes one owner's record, whatever the digests of the others.",
                new Edit(Digests, "HaveDigestOf(fetched.Container, from: 1)", "(IsPlanted || HaveDigestOf(fetched.Container, from: 1))")
            ),
            new(
                "hub-takes-used-slot",
                "A script takes a slot that later work has used, and runs there with an earlier clock and without its snapshots.",
                new Edit(Queues, "if (_freedAt?[slot.Index] >", "if (!IsPlanted && _freedAt?[slot.Index] >")
            )
            {
                MayEscape = "a key has to expire, or a snapshot to begin, in the middle of a script; HubOverlapTests has both cases",
            },
            new(
                "batches-share-receipt",
                "The hub's batches have their receipts in one slot, and overwrite each other's.",
                new Edit(Sender, "KeyOf(slot,", "KeyOf(IsPlanted && choice.Role == LeaderRole.Borrower ? default : slot,")
            )
            {
                MayEscape = "the outcome is then unknown, which the oracles allow; HubOverlapTests has the case",
            },
        }.Select(static mutation => mutation with { From = (int)Shape.FirstBanking + 1 }),
    ];
}
