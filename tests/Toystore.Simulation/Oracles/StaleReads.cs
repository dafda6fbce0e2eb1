using Toystore.Simulation.Histories;
using Toystore.Simulation.Worlds;

namespace Toystore.Simulation.Oracles;

/// <summary>
/// Only a sloppy read without an R of its own gets a stale answer, only where the setting allows it, and only if a majority is out of
/// reach. A sloppy read with R = 1 always may: it has asked for whatever its side has. The other oracles hold an answer that is not marked
/// as stale to all that a quorum promises.
/// </summary>
internal sealed class StaleReads(IClusterUnderTest cluster) : IOracle
{
    /// <summary>
    /// True if a stale answer to a Redis client's read would be allowed. Such an answer has no mark, and is known only if the node had no
    /// other client meanwhile. Where it is neither known nor allowed, the other oracles hold it to all that a quorum promises.
    /// </summary>
    public static bool MayAnswer(IClusterUnderTest cluster) => cluster is { AllowsStaleReads: true, HasSlowNodes: false };

    public void Ended(Operation operation)
    {
        var problem = operation switch
        {
            not (ReadOp { Outcome.MayBeStale: true } or CommandOp { MayBeStale: true }) => null,
            _ when cluster.HasSlowNodes => "its majority was only slow",
            ReadOp { Options: { Sloppy: not false, R: 1 } } => null,
            _ when !cluster.AllowsStaleReads => "the setting is off",
            ReadOp { Options: { Sloppy: false } or { R: not null } } => "it asked for a quorum",
            CommandOp { Kind: not CommandKind.Read } => "it is no plain read",
            _ => null,
        };
        if (problem is not null)
        {
            cluster.Violations.Add(FailureKind.Outcome, nameof(StaleReads), $"An answer had no quorum, although {problem}: {operation}.");
        }
    }
}
