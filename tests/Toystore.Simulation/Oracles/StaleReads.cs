using Toystore.Simulation.Histories;
using Toystore.Simulation.Worlds;

namespace Toystore.Simulation.Oracles;

/// <summary>
/// Only a sloppy read without an R of its own is answered without a quorum, only where the setting allows it, only if a majority is out
/// of reach, and never with "not found". The other oracles hold an answer that is not marked as stale to all that a quorum promises. A
/// region that answers for the voters of a global key marks its answer as stale too. So does a sloppy read with R = 1 that reaches no
/// copy: it has asked for whatever its side has, and finds nothing.
/// </summary>
internal sealed class StaleReads(IClusterUnderTest cluster) : IOracle
{
    /// <summary>
    /// True if a stale answer to a Redis client's read would be allowed. Such an answer has no mark, and is known only if the node had no
    /// other client meanwhile. Where it is neither known nor allowed, the other oracles hold it to all that a quorum promises.
    /// </summary>
    public static bool MayAnswer(IClusterUnderTest cluster, bool isFound, Group group = default) =>
        cluster is { AllowsStaleReads: true, HasSlowNodes: false }
        && (isFound || cluster.WritesBehind || (cluster.Regions is not null && !group.IsLocal));

    public void Ended(Operation operation)
    {
        var problem = operation switch
        {
            not (ReadOp { Outcome.MayBeStale: true } or CommandOp { MayBeStale: true }) => null,
            _ when cluster.HasSlowNodes => "its majority was only slow",
            ReadOp { Options: { Sloppy: not false, R: 1 } } when MayHaveFallenBack(operation) || cluster.WritesBehind => null,
            ReadOp { Options: { Sloppy: not false, R: 1 }, Outcome: ReadOutcome.NotFound } => null,
            _ when !cluster.AllowsStaleReads => "the setting is off",
            ReadOp { Options: { Sloppy: false } or { R: not null } } => "it asked for a quorum",
            CommandOp { Kind: not CommandKind.Read } => "it is no plain read",
            _ when MayHaveFallenBack(operation) => null,
            _ when cluster.WritesBehind => null, // without the log, even the answer of R owners counts as stale
            ReadOp { Outcome: ReadOutcome.NotFound } or CommandOp { Told: Told.Done, Shown.Count: 0, Number: 0 } =>
                "it says that the key does not exist",
            _ => null,
        };
        if (problem is not null)
        {
            cluster.Violations.Add(FailureKind.Outcome, nameof(StaleReads), $"An answer had no quorum, although {problem}: {operation}.");
        }
    }

    // The region's own owners form a quorum, which may say "not found" (regions.md, rule 3).
    private bool MayHaveFallenBack(Operation read) => cluster.Regions is not null && !read.Group.IsLocal;
}
