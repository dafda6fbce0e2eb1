namespace Toystore.Simulation.Mutations;

/// <summary>
/// Mistakes about slots that move: the rules of docs/protocols/moves.md, left out or done wrong. They are hunted where clusters change.
/// </summary>
internal static class MoveMutations
{
    private const int From = 1_000_000;
    private const string Known = "src/Toystore.Node/Copies/KnownSlots.cs";
    private const string Refilling = "src/Toystore.Core/Healing/Refilling.cs";
    private const string Rounds = "src/Toystore.Node/Healing/RepairService.cs";
    private const string Needed = "src/Toystore.Node/Quorum/Owners/OwnersNeeded.cs";
    private const string Progress = "src/Toystore.Core/Placement/Progress.cs";
    private const string Former = "src/Toystore.Node/Healing/FormerCopies.cs";
    private const string Floors = "src/Toystore.Core/Healing/FloorRounds.cs";

    public static IReadOnlyList<Mutation> All { get; } =
    [
        .. new Mutation[]
        {
            new(
                "gainer-answers-at-once",
                "Who gains a slot takes it for known.",
                new Edit(
                    Known,
                    "if (ring.Topology.BegunOf(slot, _self) > before)",
                    "if (!IsPlanted && ring.Topology.BegunOf(slot, _self) > before)"
                )
            ),
            new(
                "copy-of-one-owner",
                "Who gains a slot knows it when it has merged from one old owner.",
                new Edit(
                    Refilling,
                    "isLacking && (sources.CoverLoss()",
                    "isLacking && ((IsPlanted && _ring.StageOf(slot) != MoveStage.Settled) || sources.CoverLoss()"
                )
            ),
            new(
                "copy-from-who-missed-the-move",
                "Who gains a slot copies from owners that have not heard of the move, and so go on taking older writes.",
                new Edit(
                    Rounds,
                    "_cluster.Now.Topology, Math.Min(mine.Document, theirs.Document)",
                    "_cluster.Now.Topology, IsPlanted ? ulong.MaxValue : Math.Min(mine.Document, theirs.Document)"
                ),
                new Edit(
                    Rounds,
                    "stood, Math.Min(mine.Document, theirs.Document)",
                    "stood, IsPlanted ? ulong.MaxValue : Math.Min(mine.Document, theirs.Document)"
                )
            ),
            new(
                "moving-write-needs-old-owners-only",
                "A write of a slot that moves is done when W of the old owners have it.",
                new Edit(
                    Needed,
                    "PositionsOf(placement.New, placement.All), Writes(placement.NewQuorums, asked, isStrict));",
                    "IsPlanted ? default : PositionsOf(placement.New, placement.All), IsPlanted ? 0 : Writes(placement.NewQuorums, asked, isStrict));"
                )
            ),
            new(
                "stage-skipped",
                "A slot is settled on its new owners as soon as they know it, while others may still read from the old ones.",
                new Edit(
                    Progress,
                    "_draft.Write(slot).ReadNew(_number);",
                    "if (IsPlanted)\n                    {\n                        _draft.Write(slot).ReadNew(_number);\n                        _draft.Write(slot).Settle(_number);\n                    }\n                    else\n                    {\n                        _draft.Write(slot).ReadNew(_number);\n                    }\n"
                )
            ),
            new(
                "actor-outlives-data",
                "A node that has dropped a slot goes on minting there under the actor that it had.",
                new Edit(Former, "mint.Forget(given);", "if (!IsPlanted)\n        {\n            mint.Forget(given);\n        }\n")
            ),
            new(
                "floor-beside-a-gainer",
                "The floor of a slot rises without reports from its gaining owners.",
                new Edit(
                    Floors,
                    "shared[other] = members[other] == _self ? null : own.OwnedToo(ring, members[other]);",
                    "shared[other] = members[other] == _self ? null : own.OwnedToo(ring, members[other]);\n            if (IsPlanted)\n            {\n                foreach (var gained in ring.SlotsGainedBy(members[other]))\n                {\n                    shared[other]?.Remove(gained);\n                }\n            }\n"
                )
            ),
        }.Select(mutation => mutation with { From = From }),
    ];
}
