using Toystore.Simulation.Worlds;

namespace Toystore.Simulation.Mutations;

/// <summary>Mistakes in the removal of members and regions (docs/protocols/regions.md, rule 12).</summary>
internal static class RegionRemovalMutations
{
    public static IReadOnlyList<Mutation> All { get; } =
    [
        new(
            "cut-off-members-removed",
            "The members of a region that is cut off for a day are removed like any dead ones.",
            new Edit("src/Toystore.Node/Changes/Absence.cs", "return neighbours.Count(", "return IsPlanted || neighbours.Count("),
            new Edit("src/Toystore.Node/Changes/Absence.cs", "return away.Length >=", "return !IsPlanted && away.Length >=")
        )
        {
            From = (int)Shape.FirstInRegions + 500_000,
        },
    ];
}
