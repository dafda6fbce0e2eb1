using System.Runtime.CompilerServices;
using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Node.Cluster;
using Toystore.Node.Peers.Messages;
using Toystore.Tasks;

namespace Toystore.Node.Requests;

/// <summary>
/// Routes the requests that respect holds (<see cref="PlainOrder"/>). The client's node decides whether they fall back: an owner that it
/// asks may be cut off from a majority that this node reaches.
/// </summary>
internal sealed partial class Router
{
    private static readonly TimeSpan UntilNextLeader = TimeSpan.FromMilliseconds(20);

    private static ReadOptions OptionsOfRedis(ClusterSnapshot snapshot, Key key, ReadOptions options)
    {
        if (snapshot.RefusesWithoutMajority)
        {
            options = options with { Sloppy = false };
        }

        return options.R is null && PlainOrder.AppliesTo(snapshot, Slot.Of(key), key) ? options : options with { IsOrdered = false };
    }

    // This node asks the owners itself, even if it is none of them. Only a read that falls back is forwarded.
    [AsyncMethodBuilder(typeof(PooledBuilder<>))]
    private async ValueTask<ReadOutcome> ReadInOrderAsync(
        ClusterSnapshot snapshot,
        Key key,
        ReadOptions options,
        Deadline deadline,
        CancellationToken cancellationToken
    )
    {
        var slot = Slot.Of(key);
        var mayForward = options.Sloppy != false && !snapshot.Owns(slot);
        if (!mayForward || !parts.LacksMajority(snapshot, slot))
        {
            var outcome = await coordinator.ReadAsync(snapshot, key, options, deadline, cancellationToken);
            if (outcome.StandIns > 0)
            {
                parts.Counters.CountFallback();
            }

            if (!mayForward || !parts.MayFallBack(key, outcome) || deadline.HasPassed(parts.Time))
            {
                return outcome;
            }
        }

        parts.Counters.CountFallback();
        return await ForwardReadAsync(snapshot, key, options with { IsOrdered = false }, deadline, cancellationToken);
    }

    private async ValueTask<WriteAttempt> ForwardInOrderAsync(RoutedWrite write, WriteOutcome? refused)
    {
        var (snapshot, slot, _, _, options, deadline) = write;
        if (options is { Order: WriteOrder.Preferred, W: null } && snapshot.UsesHolds && !parts.LacksMajority(snapshot, slot))
        {
            var attempt = await ForwardWriteAsync(write with { Options = options with { Order = WriteOrder.Expected } }, refused);
            if (attempt.Outcome != Refusals.NoMajority || deadline.HasPassed(parts.Time))
            {
                return attempt;
            }
        }

        return await ForwardWriteAsync(write, refused);
    }

    // A Redis client's write of a held key becomes a job instead, which its caller runs.
    private async ValueTask<WriteAttempt> WriteHeldAsync(RoutedWrite write)
    {
        write = write with { Snapshot = parts.Cluster.Now };
        var (snapshot, slot, key, value, options, deadline) = write;
        if (snapshot.IsLocal(key.Span))
        {
            return WriteAttempt.StartAgain;
        }

        var attempt = await WriteAtLeaderAsync(write with { Options = options with { Order = WriteOrder.AtLeader } });
        if (attempt.Outcome is not WriteOutcome.NotDone { Reason: NotDoneReason.Unavailable } refusal)
        {
            return attempt;
        }

        // A leader that is busy, changing or cut off is no reason to fall back. The write starts again, and may find the key free.
        if (refusal != Refusals.Interrupted && refusal != Refusals.Refilling && !parts.LacksMajority(snapshot, slot))
        {
            await Task.Delay(UntilNextLeader, parts.Time);
            return deadline.HasPassed(parts.Time) ? attempt : WriteAttempt.StartAgain;
        }

        // The leader may have used up the time on finding that the owners are away.
        parts.Counters.CountFallback();
        if (options.Timeout is null)
        {
            deadline = Deadline.After(parts.Limits.TimeoutOf(value?.Bytes.Length ?? 0), parts.Time);
        }

        return await RouteWriteAsync(write with { Options = options with { Order = WriteOrder.None }, Deadline = deadline });
    }
}
