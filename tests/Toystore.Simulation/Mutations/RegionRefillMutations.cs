using Toystore.Simulation.Worlds;

namespace Toystore.Simulation.Mutations;

/// <summary>Mistakes in refills (docs/protocols/regions.md, rule 9).</summary>
internal static class RegionRefillMutations
{
    private const string Sources = "src/Toystore.Core/Healing/RefillSources.cs";

    public static IReadOnlyList<Mutation> All { get; } =
    [
        new(
            "last-resort-in-one-region",
            "The owners of a wiped region know their slots once they have merged from each other.",
            new Edit(
                Sources,
                "HasAll(ring.AllOwners(slot));",
                "HasAll((IsPlanted ? ring.OfRegion(ring.Topology.RegionOf(self)) : ring).AllOwners(slot));"
            )
        )
        {
            From = (int)Shape.FirstInRegions + 500_000,
        },
    ];
}
