using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Node.Cluster;
using Toystore.Node.Peers.Messages;
using Toystore.Node.Runtime;

namespace Toystore.Node.Requests;

/// <summary>Writes global keys in this node's region while their voters are out of reach (<see cref="Reach.GivesUpVoters"/>).</summary>
internal sealed partial class WriteRouter
{
    private static bool MayWriteInRegion(ClusterSnapshot snapshot, Slot slot, WriteOptions options) =>
        options.Sloppy != false && (options.W is null || options.W <= snapshot.Fallback.Ring.Owners(slot).Length);

    // All copies are reported as those of stand-ins, since a strict read may miss the write.
    private static WriteAttempt AsSloppy(WriteAttempt attempt) =>
        attempt.Outcome is WriteOutcome.Done done ? done with { StandIns = done.Copies } : attempt;

    // A voter without a majority must refuse: reads in this region would not find the write at its stand-ins.
    private async ValueTask<WriteAttempt> WriteThroughVoterOrInRegionAsync(RoutedWrite write)
    {
        var (snapshot, slot, _, _, options, _) = write;
        var voters = options.Order == WriteOrder.None ? [] : reach.RelayVoters(snapshot, slot);
        foreach (var voter in voters)
        {
            var strict = options with { Sloppy = false, Order = WriteOrder.Required };
            var (attempt, _) = await AskToWriteAsync(voter, write with { Options = strict });
            if (!MayTryAnother(attempt))
            {
                return attempt.Outcome.Is(RefusalCode.Held) && !options.IsOfRedis ? await WriteHeldAsync(write) : attempt;
            }
        }

        return await WriteInRegionAsync(write);
    }

    private async ValueTask<WriteAttempt> WriteInRegionAsync(RoutedWrite write)
    {
        counters.CountFallback();
        return AsSloppy(await WriteAtOwnerAsync(write with { Snapshot = write.Snapshot.Fallback }));
    }

    /// <summary>Adds an increment to this node's share of a counter that merges.</summary>
    public async ValueTask<WriteAttempt> AddToShareAsync(ClusterSnapshot snapshot, Slot slot, Key key, WriteOptions options)
    {
        var deadline = Deadline.After(options.Timeout ?? limits.Timeout, time);
        return MayWriteInRegion(snapshot, slot, options) && reach.GivesUpVoters(snapshot, slot)
            ? AsSloppy(await Leader.AddToShareAsync(snapshot.Fallback, key, options, deadline))
            : await Leader.AddToShareAsync(snapshot, key, options, deadline);
    }
}
