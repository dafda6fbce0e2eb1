using Toystore.Node.Peers.Messages;
using Toystore.Node.Runtime;

namespace Toystore.Node.Requests;

/// <summary>
/// Routes the writes that respect holds (<see cref="PlainOrder"/>). The client's node decides whether they fall back: an owner that it
/// asks may be cut off from a majority that this node reaches.
/// </summary>
internal sealed partial class WriteRouter
{
    private static readonly TimeSpan UntilNextLeader = TimeSpan.FromMilliseconds(20);

    private async ValueTask<WriteAttempt> ForwardInOrderAsync(RoutedWrite write, WriteOutcome? refused)
    {
        var (snapshot, slot, _, _, options, deadline) = write;
        if (options is { Order: WriteOrder.Preferred, W: null } && snapshot.UsesHolds && !reach.LacksMajority(snapshot, slot))
        {
            var attempt = await ForwardWriteAsync(write with { Options = options with { Order = WriteOrder.Expected } }, refused);
            if (!attempt.Outcome.Is(RefusalCode.NoMajority) || deadline.HasPassed(time))
            {
                return attempt;
            }
        }

        return await ForwardWriteAsync(write, refused);
    }

    // Sends a write to the leader, because a round holds its key. Redis writes do not come here: their caller runs them as jobs.
    private async ValueTask<WriteAttempt> WriteHeldAsync(RoutedWrite write)
    {
        write = write with { Snapshot = current.Now };
        var (snapshot, slot, key, value, options, deadline) = write;
        if (snapshot.IsLocal(key.Span))
        {
            return WriteAttempt.StartAgain;
        }

        // Fall back. The default timeout starts anew, since the leader may have spent it on finding that the owners are away.
        counters.CountFallback();
        if (options.Timeout is null)
        {
            deadline = Deadline.After(limits.TimeoutOf(value?.Bytes.Length ?? 0), time);
        }

        return await RouteWriteAsync(write with { Options = options with { Order = WriteOrder.None }, Deadline = deadline });
    }
}
