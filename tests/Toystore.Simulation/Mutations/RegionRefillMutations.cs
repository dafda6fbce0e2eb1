using Toystore.Simulation.Worlds;

namespace Toystore.Simulation.Mutations;

/// <summary>Mistakes in refills and changes of voters (docs/protocols/regions.md, rules 9 and 10).</summary>
internal static class RegionRefillMutations
{
    private const string Sources = "src/Toystore.Core/Healing/RefillSources.cs";

    public static IReadOnlyList<Mutation> All { get; } =
    [
        new(
            "voter-refills-from-its-region",
            "A voter that has lost its disk refills only from the owners in its region.",
            new Edit(Sources, "if (placement.All.Contains(self))", "if (!(IsPlanted && group == 0) && placement.All.Contains(self))")
        )
        {
            From = (int)Shape.FirstOrderedInRegions + 500_000,
            MayEscape = "the rest of its region has to lack a write that it lost; RefillingRegionsTests has the case",
        },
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
        new(
            "new-voter-counts-itself",
            "A new voter counts its own copy as that of an old voter, and so merges from too few.",
            new Edit(Sources, "var own = placement.Old.Contains(self)", "var own = IsPlanted || placement.Old.Contains(self)")
        )
        {
            From = (int)Shape.FirstChangingRegions + 500_000,
            MayEscape = "it has to lack the same write as its only source; RefillingRegionsTests has the case",
        },
        new(
            "promotion-without-votes",
            "An owner that becomes a voter copies no votes.",
            new Edit(
                "src/Toystore.Node/Copies/KnownSlots.Promotions.cs",
                ".Including(changed);",
                ".Including(IsPlanted ? new SlotSet() : changed);"
            )
        )
        {
            From = (int)Shape.FirstChangingRegions + 500_000,
            MayEscape = "a vote has to stay open while the voters change; VoterChangeTests has the case",
        },
    ];
}
