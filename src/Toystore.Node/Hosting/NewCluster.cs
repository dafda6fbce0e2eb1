using Toystore.Core.Placement;

namespace Toystore.Node;

/// <summary>
/// The defaults of a new cluster, however it is started. They go into its first topology, so an existing cluster keeps its own, and a node
/// that has lost its disk gets them back from the others.
/// </summary>
internal static class NewCluster
{
    /// <summary>The order: commands of several keys are atomic across slots.</summary>
    public const CommandOrder Order = CommandOrder.All;

    /// <summary>The policy of the keys that no prefix matches: a later write replaces an earlier one.</summary>
    public const ConflictPolicy Policy = ConflictPolicy.Replace;

    /// <summary>The Redis mode: one server with sixteen databases.</summary>
    public const RedisMode Mode = RedisMode.Standalone;

    /// <summary>Returns the reason why a node must not found a cluster with its options, and what to do; null if it may.</summary>
    public static string? ProblemOf(ToystoreOptions options, RegionLayout regions)
    {
        if (regions.All.Count > 1 && options.VotingRegions.Count == 0)
        {
            return "it has several regions, and must be told which of them vote. Restart all nodes with votingRegions in the cluster file (--voting-region, VotingRegions), the home first. Three voters lose nothing when a region is lost, but each write waits for a second region. One voter is faster, but its last writes and locks are lost with it.";
        }

        var prefixes = options.Policies.Select(static policy => policy.Prefix).Concat(options.LocalPrefixes);
        return prefixes.FirstOrDefault(static prefix => prefix.EndsWith('*')) is { } pattern
            ? $"the prefix '{pattern}' is not a pattern, and would match no key. Restart all nodes with '{pattern.TrimEnd('*')}'."
            : null;
    }
}
