using Toystore.Simulation.Worlds;

namespace Toystore.Simulation.Mutations;

/// <summary>Mistakes in the hub's reads and overlapping rounds (docs/protocols/rounds.md). They are hunted where there is a bank.</summary>
internal static class HubMutations
{
    private const string Queues = "src/Toystore.Node/Rounds/WorkQueues.cs";
    private const string Digests = "src/Toystore.Node/Requests/Plain/DigestReads.cs";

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
        }.Select(static mutation => mutation with { From = (int)Shape.FirstBanking + 1 }),
    ];
}
