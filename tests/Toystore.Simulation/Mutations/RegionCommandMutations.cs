using Toystore.Simulation.Worlds;

namespace Toystore.Simulation.Mutations;

/// <summary>Mistakes in the Redis commands of local keys (docs/protocols/regions.md, rules 6 and 8).</summary>
internal static class RegionCommandMutations
{
    private const string Node = "src/Toystore.Node/";

    public static IReadOnlyList<Mutation> All { get; } =
    [
        .. new Mutation[]
        {
            new(
                "leader-uses-local-keys",
                "A leader lets a script use local keys that it has not named, even as collections.",
                new Edit(Node + "Rounds/JobExecution.cs", "regions && !job.ReadsElements", "regions && !IsPlanted && !job.ReadsElements")
            ),
            new(
                "collection-becomes-local",
                "A prefix becomes local although it has a collection.",
                new Edit(Node + "Changes/LocalPrefixCheck.cs", "{ IsCollection: true }", "{ IsCollection: true } && !IsPlanted")
            ),
            new(
                "local-keys-in-one-job",
                "`DEL`, `MSET` and `MGET` of local and global keys go to a leader as one job.",
                new Edit(
                    Node + "Routing/CommandRouter.Local.cs",
                    "job.Footprint?.Clear();",
                    "if (IsPlanted && job.Keys.Length > 1) { return RouteToLeaderAsync(job); } job.Footprint?.Clear();"
                )
            ),
        }.Select(static mutation =>
            mutation with
            {
                From = (int)Shape.FirstOrderedInRegions + 500_000,
                MayEscape = "no workload sends Redis commands for local keys; LocalCommandTests has the case",
            }
        ),
    ];
}
