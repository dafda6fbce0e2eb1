using Toystore.Simulation.Histories;
using Toystore.Simulation.Worlds;

namespace Toystore.Simulation.Oracles;

/// <summary>
/// No request for a local key waits for another region (regions.md, rules 1, 2 and 4). Where only the links between regions fail, each must
/// succeed sooner than a frame can reach another region. A shorter wait goes unnoticed. No conditional write of a local key is carried out
/// in any run (rule 5).
/// </summary>
internal sealed class LocalRequests(IClusterUnderTest cluster) : IOracle
{
    public void Ended(Operation operation)
    {
        if (!operation.Group.IsLocal)
        {
            return;
        }

        if (operation is WriteOp { Options.Precondition: not null } conditional)
        {
            if (conditional.Told is Told.Done or Told.PreconditionFailed)
            {
                cluster.Violations.Add(FailureKind.Outcome, nameof(LocalRequests), $"An atomic operation ran on a local key: {operation}.");
            }
        }
        else if (cluster.Regions is { AreHealthyWithin: true } regions && ProblemOf(operation, regions.Delay) is { } problem)
        {
            cluster.Violations.Add(
                FailureKind.Availability,
                nameof(LocalRequests),
                $"A request in a healthy region {problem}: {operation}."
            );
        }
    }

    private static string? ProblemOf(Operation operation, TimeSpan delay) =>
        operation switch
        {
            { IsBesideGlobalKey: false } when operation.EndedAt - operation.SentAt >= delay => "waited for another region",
            ReadOp { IsAnswered: true, Outcome.MayBeStale: false } => null,
            WriteOp { Outcome: WriteOutcome.Done { StandIns: 0 } or WriteOutcome.NotDone { Reason: NotDoneReason.TooManySiblings } } =>
                null,
            _ => "had no quorum",
        };
}
