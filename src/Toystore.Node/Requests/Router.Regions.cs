using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Node.Cluster;
using Toystore.Node.Peers.Messages;

namespace Toystore.Node.Requests;

/// <summary>Serves global keys in this node's region while their voters are out of reach (<see cref="Reach.GivesUpVoters"/>).</summary>
internal sealed partial class Router
{
    private static ReadOutcome.Unavailable NoVoters(ClusterSnapshot snapshot, Key key) =>
        new(snapshot.Ring.QuorumsOf(Slot.Of(key)).Reads, 0, "Too few of the key's voters, and of its owners in this region, are up.");

    private static bool MayWriteInRegion(ClusterSnapshot snapshot, Slot slot, WriteOptions options) =>
        options.Sloppy != false && (options.W is null || options.W <= snapshot.Fallback.Ring.Owners(slot).Length);

    // All copies are reported as those of stand-ins, since a strict read may miss the write.
    private static WriteAttempt AsSloppy(WriteAttempt attempt) =>
        attempt.Outcome is WriteOutcome.Done done ? done with { StandIns = done.Copies } : attempt;

    private async ValueTask<ReadOutcome> ReadThroughVoterAsync(
        ClusterSnapshot snapshot,
        Key key,
        ReadOptions options,
        Deadline deadline,
        CancellationToken cancellationToken
    )
    {
        var slot = Slot.Of(key);
        foreach (var voter in parts.RelayVoters(snapshot, slot))
        {
            var strict = new PeerRequest.CoordinateRead(key, options with { Sloppy = false, IsOrdered = false });
            var soon = Deadline.After(deadline.Remaining(parts.Time) / 2, parts.Time);
            var reply = await parts.Peers.CallAsync(voter, snapshot.EpochOf(slot), strict, soon, cancellationToken);
            if (reply is PeerReply.Read { Outcome: not (ReadOutcome.Unavailable or ReadOutcome.Overloaded) } read)
            {
                return read.Outcome;
            }
        }

        return NoVoters(snapshot, key);
    }

    // Answers a read that has missed its quorum, as far as it accepts a stale answer. One with R = 1 has never ruled that out.
    private async ValueTask<ReadOutcome?> ReadWithoutQuorumAsync(
        ClusterSnapshot snapshot,
        Key key,
        ReadOptions options,
        Deadline deadline,
        CancellationToken cancellationToken
    )
    {
        if (
            options is { Sloppy: not false, RefusesStale: false }
            && (parts.AcceptsStale(options) || options.R == 1)
            && parts.GivesUpVoters(snapshot, Slot.Of(key))
        )
        {
            snapshot = snapshot.Fallback;
            options = options with { IsOrdered = false };
            var soon = Deadline.After(deadline.Remaining(parts.Time) * QuorumShare, parts.Time);
            var outcome = await coordinator.ReadAsync(snapshot, key, options, soon, cancellationToken);
            if (outcome is not ReadOutcome.Unavailable)
            {
                parts.Counters.CountStaleRead();
                return outcome with { MayBeStale = true };
            }
        }

        return parts.AcceptsStale(options) ? await coordinator.ReadStaleAsync(snapshot, key, options, deadline, cancellationToken) : null;
    }

    // A voter without a majority must refuse: reads in this region would not find the write at its stand-ins.
    private async ValueTask<WriteAttempt> WriteThroughVoterOrInRegionAsync(RoutedWrite write)
    {
        var (snapshot, slot, _, _, options, _) = write;
        foreach (var voter in options.Order == WriteOrder.None ? [] : parts.RelayVoters(snapshot, slot))
        {
            var strict = options with { Sloppy = false, Order = WriteOrder.Required };
            var (attempt, _) = await AskToWriteAsync(voter, write with { Options = strict });
            if (!MayTryAnother(attempt))
            {
                return attempt.Outcome == Refusals.Held && !options.IsOfRedis ? await WriteHeldAsync(write) : attempt;
            }
        }

        return await WriteInRegionAsync(write);
    }

    private async ValueTask<WriteAttempt> WriteInRegionAsync(RoutedWrite write)
    {
        parts.Counters.CountFallback();
        return AsSloppy(await WriteAtOwnerAsync(write with { Snapshot = write.Snapshot.Fallback }));
    }

    // The atomic operation may have used up its time on finding that the owners are away.
    private async ValueTask<WriteAttempt> AddToShareAsync(ClusterSnapshot snapshot, Slot slot, Key key, WriteOptions options)
    {
        var deadline = Deadline.After(options.Timeout ?? parts.Limits.Timeout, parts.Time);
        return MayWriteInRegion(snapshot, slot, options) && parts.GivesUpVoters(snapshot, slot)
            ? AsSloppy(await Leader.AddToShareAsync(snapshot.Fallback, key, options, deadline))
            : await Leader.AddToShareAsync(snapshot, key, options, deadline);
    }
}
