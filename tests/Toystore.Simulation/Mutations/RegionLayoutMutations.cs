using Toystore.Simulation.Worlds;

namespace Toystore.Simulation.Mutations;

/// <summary>Mistakes in the topology's rules for regions (docs/protocols/regions.md, rules 11 and 13).</summary>
internal static class RegionLayoutMutations
{
    private const string Placement = "src/Toystore.Core/Placement/";

    public static IReadOnlyList<Mutation> All { get; } =
    [
        .. new Mutation[]
        {
            new(
                "home-has-most-voters",
                "Two voting regions have 2 + 1 voters, so that a quorum fits into the home.",
                new Edit(Placement + "RegionLayout.cs", "2 => 2,", "2 => IsPlanted && region != Home ? 1 : 2,")
            ),
            new(
                "prefix-change-fences-nothing",
                "A change of the local prefixes leaves all slots as they were, so that requests by the old prefixes go on.",
                new Edit(
                    Placement + "Reorganization.cs",
                    "if (!_edit.Regions.LocalPrefixes.SequenceEqual(",
                    "if (!IsPlanted && !_edit.Regions.LocalPrefixes.SequenceEqual("
                )
            ),
        }.Select(static mutation => mutation with { From = (int)Shape.FirstChangingRegions + 500_000 }),
    ];
}
