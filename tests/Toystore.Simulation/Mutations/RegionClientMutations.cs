using Toystore.Simulation.Worlds;

namespace Toystore.Simulation.Mutations;

/// <summary>Mistakes about the groups that clients, watches, listings and backups use (regions.md, rules 1, 14 and 15).</summary>
internal static class RegionClientMutations
{
    private const string Node = "src/Toystore.Node/";

    public static IReadOnlyList<Mutation> All { get; } =
    [
        .. new Mutation[]
        {
            new(
                "watch-counts-any-region",
                "A change is reported once W owners in any regions have noticed it.",
                new Edit(
                    Node + "Watching/WatchedOwners.cs",
                    "cluster.Region is null || Counts(",
                    "IsPlanted || cluster.Region is null || Counts("
                ),
                new Edit(Node + "Watching/Feed.Polling.cs", "owners.Contains(stream.Owner)", "(IsPlanted || owners.Contains(stream.Owner))")
            )
            {
                MayEscape = "the oracles allow a change to be reported twice; RegionWatchTests has the case",
            },
            new(
                "watch-covered-by-other-group",
                "A stream covers slots in which its notices do not count.",
                new Edit(Node + "Watching/WatchedOwners.cs", "if (cluster.Region is null)", "if (IsPlanted || cluster.Region is null)")
            )
            {
                MayEscape = "a watcher has to stay cut off from the voters; RegionWatchTests has the case",
            },
            new(
                "listing-goes-by-voters",
                "A listing takes local keys from the voters.",
                new Edit(
                    Node + "Requests/Listing/KeyLister.cs",
                    "cluster.For(listed.Key).Ring",
                    "(IsPlanted ? cluster : cluster.For(listed.Key)).Ring"
                )
            )
            {
                MayEscape = "the voters have to answer a listing while they lack a key; RegionListingTests has the case",
            },
            new(
                "backup-needs-only-its-region",
                "A backup calls a slot whole although too few voters have answered.",
                new Edit(
                    Node + "Backup/SurveyFold.cs",
                    "cluster.ViewsOf(request.Prefix.Span)",
                    "IsPlanted ? [cluster.Local] : cluster.ViewsOf(request.Prefix.Span)"
                )
            )
            {
                MayEscape = "a write has to be only at silent voters; RegionBackupTests has the case",
            },
            new(
                "ring-names-other-regions",
                "`CLUSTER` and the .NET client get the addresses of nodes in other regions.",
                new Edit(Node + "Operators/ClusterView.cs", "var isNear = snapshot", "var isNear = IsPlanted || snapshot")
            )
            {
                MayEscape = "the endpoints are not simulated; RegionClientTests has the case",
            },
            new(
                "sentinel-counts-all-regions",
                "Sentinel surveys the members of all regions.",
                new Edit(Node + "Operators/ClusterView.cs", "!onlyNear ||", "IsPlanted || !onlyNear ||")
            )
            {
                MayEscape = "the endpoints are not simulated; RegionClientTests has the case",
            },
        }.Select(static mutation => mutation with { From = (int)Shape.FirstInRegions + 500_000 }),
    ];
}
