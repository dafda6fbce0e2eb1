using Toystore.Core.Placement;
using Toystore.Node.Cluster;

namespace Toystore.Node.Quorum;

/// <summary>Writes global keys in this node's region while their voters are out of reach (<see cref="Reach.GivesUpVoters"/>).</summary>
internal sealed partial class WriteRouter
{
    /// <summary>True if a write's options allow the owners in this node's region to take it.</summary>
    public static bool MayWriteInRegion(ClusterSnapshot snapshot, Slot slot, WriteOptions options) =>
        options.Sloppy != false && (options.W is null || options.W <= snapshot.Fallback.Ring.Owners(slot).Length);

    /// <summary>Reports all copies of a write in the region as those of stand-ins, since a strict read may miss it.</summary>
    public static WriteAttempt AsSloppy(WriteAttempt attempt) =>
        attempt.Outcome is WriteOutcome.Done done ? done with { StandIns = done.Copies } : attempt;

    // A voter without a majority must refuse: reads in this region would not find the write at its stand-ins.
    private async ValueTask<WriteAttempt> WriteThroughVoterOrInRegionAsync(RoutedWrite write)
    {
        var (snapshot, slot, _, _, options, _) = write;
        foreach (var voter in reach.RelayVoters(snapshot, slot))
        {
            var strict = options with { Sloppy = false };
            var (attempt, _) = await AskToWriteAsync(voter, write with { Options = strict });
            if (!MayTryAnother(attempt))
            {
                return attempt;
            }
        }

        return await WriteInRegionAsync(write);
    }

    private async ValueTask<WriteAttempt> WriteInRegionAsync(RoutedWrite write)
    {
        counters.CountFallback();
        return AsSloppy(await WriteAtOwnerAsync(write with { Snapshot = write.Snapshot.Fallback }));
    }
}
