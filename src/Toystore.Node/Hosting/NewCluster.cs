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
}
