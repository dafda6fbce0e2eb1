using Toystore.Simulation.Worlds;

namespace Toystore.Simulation.Mutations;

/// <summary>Mistakes about global keys outside their voters (docs/protocols/regions.md, rules 1 and 3).</summary>
internal static class RegionFallbackMutations
{
    private const string Fallback = "src/Toystore.Node/Quorum/Owners/Reach.cs";
    private const int Plain = (int)Shape.FirstInRegions + 500_000;
    private const int Ordered = (int)Shape.FirstOrderedInRegions + 500_000;

    public static IReadOnlyList<Mutation> All { get; } =
    [
        new(
            "region-skips-live-voters",
            "Global keys use the region although their voters are up.",
            new Edit(Fallback, "cluster.Ring.QuorumsOf(slot).Reads)", "IsPlanted ? int.MaxValue : cluster.Ring.QuorumsOf(slot).Reads)")
        )
        {
            From = Ordered,
        },
        new(
            "region-never-falls-back",
            "A region that is cut off from the voters refuses sloppy requests for global keys.",
            new Edit(Fallback, "cluster.View == OwnerView.Voters", "!IsPlanted && cluster.View == OwnerView.Voters")
        )
        {
            From = Plain,
        },
        new(
            "region-write-passes-as-strict",
            "A write of a global key in a region reports no stand-ins.",
            new Edit("src/Toystore.Node/Quorum/WriteRouter.Regions.cs", "StandIns = done.Copies", "StandIns = IsPlanted ? 0 : done.Copies")
        )
        {
            From = Plain,
        },
        new(
            "region-read-passes-as-fresh",
            "A read of a global key in a region is not marked as stale.",
            new Edit("src/Toystore.Node/Quorum/ReadRouter.cs", "outcome with { MayBeStale = true", "outcome with { MayBeStale = !IsPlanted")
        )
        {
            From = Plain,
        },
    ];
}
