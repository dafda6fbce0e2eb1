using Toystore.Simulation.Worlds;

namespace Toystore.Simulation.Mutations;

/// <summary>Mistakes about what a node has lost.</summary>
internal static class RefillMutations
{
    private const string Reading = "src/Toystore.Node/Copies/RecordReader.cs";
    private const string Meeting = "src/Toystore.Node/Healing/Introductions.cs";
    private const string Life = "src/Toystore.Node/Copies/DiskLife.cs";
    private const string Sources = "src/Toystore.Core/Healing/RefillSources.cs";

    public static IReadOnlyList<Mutation> All { get; } =
    [
        new(
            "unknowing-answers",
            "An owner that may have lost something answers as if it knew.",
            new Edit(
                Reading,
                "return knows ? reading : DoubtAsync(reading);",
                "return knows || IsPlanted ? reading : DoubtAsync(reading);"
            ),
            new Edit(Reading, "unknowing = !knows || (length == 0", "unknowing = (!knows && !IsPlanted) || (length == 0")
        ),
        new(
            "roll-back-not-noticed",
            "A node whose disk is an older copy of itself believes it, whatever others remember.",
            new Edit(
                Meeting,
                "if (!isEmptied && remembered <= life.TideAtStart)",
                "if (!isEmptied && (IsPlanted || remembered <= life.TideAtStart))"
            )
        ),
        new(
            "restarted-disk-is-trusted",
            "A restarted owner counts like any other before it has compared its disk with the other owners.",
            new Edit("src/Toystore.Node/Copies/DiskCheck.cs", "if (!IsDown(member))", "if (!IsPlanted && !IsDown(member))")
        )
        {
            From = (int)Shape.FirstCuttingLogs + 500_000,
        },
        new(
            "older-shard-not-noticed",
            "A node keeps its floors although a shard has lost writes below them.",
            new Edit(
                "src/Toystore.Node/Copies/ShardCounters.cs",
                "return counters.Min() < counters[0];",
                "return !IsPlanted && counters.Min() < counters[0];"
            )
        )
        {
            From = (int)Shape.FirstCuttingLogs + 500_009,
        },
        new(
            "power-cut-not-noticed",
            "A node that acknowledged what was not synced believes its disk after a power cut.",
            new Edit(Life, "if (found.Boot != boot)", "if (!IsPlanted && found.Boot != boot)")
        ),
        new(
            "refilled-by-one",
            "An owner that has lost something knows again when it has merged from one other.",
            new Edit(
                Sources,
                "Count(group.Old) >= group.OldQuorums.Covering",
                "Count(group.Old) >= (IsPlanted ? 1 : group.OldQuorums.Covering)"
            )
        )
        {
            Rarity = 4,
        },
    ];
}
