using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using Toystore.Commands;
using Toystore.Core;
using Toystore.Node.Peers.Messages;
using Toystore.Node.Running;
using Toystore.Node.Runtime;
using Toystore.Tasks;

namespace Toystore.Node.Clients;

/// <summary>
/// Sends a batch to the log's leader, and again to the next one, until it knows what has become of it. Safe to call from any thread.
/// </summary>
/// <remarks>
/// A try is <em>open</em> until a node says that it has not run it. Only a batch without an open try may be merged instead, or an operation
/// could run both in the log and beside it.
/// </remarks>
internal sealed class Sender(LeaderFinder finder, BatchService service, NodeRandom random, TimeProvider time)
{
    private static readonly Reply Unknown = Errors.MaybeDone("The leader was asked to run it, and no leader has answered in time.");

    // Each has one batch under way at a time, so the leader needs one receipt for each. There are as many as were ever needed at once.
    private readonly ConcurrentStack<Lane> _lanes = new();

    /// <summary>Returns the replies of some operations. Null if no leader was found for a moment, and none of them has run.</summary>
    /// <param name="operations">The operations.</param>
    /// <param name="kind">The kind of batch.</param>
    /// <param name="deadline">The end of the wait.</param>
    [AsyncMethodBuilder(typeof(PooledBuilder<>))]
    public async ValueTask<Reply[]?> RunAsync(Operation[] operations, BatchKind kind, Deadline deadline)
    {
        var lane = _lanes.TryPop(out var free) ? free : new Lane(random.Next());
        lane.LastNumber++;
        try
        {
            var writes = Array.Exists(operations, static operation => operation.IsWrite);
            var spare = SpareOf(operations, deadline);
            var hasOpenTry = false;
            var known = 0L;
            for (var tries = 0; !deadline.HasPassed(time); tries++)
            {
                if ((finder.Route ?? await finder.FindAsync()) is not { } route)
                {
                    if (hasOpenTry && !finder.IsOutOfReach)
                    {
                        continue;
                    }

                    break;
                }

                if (!hasOpenTry)
                {
                    known = route.Commit;
                }

                var named = new BatchTry(lane.Id, lane.LastNumber, route.Leader.Term, known, kind != BatchKind.Shared, spare);
                var answer = await TryAsync(route, named, operations, kind, isFirst: tries == 0, deadline);
                if (
                    answer is BatchAnswer.Ran ran
                    && Footprint.Extract(operations, ran.Replies) is { } replies
                    && replies.Length == operations.Length
                )
                {
                    ran.Times?.AddTo(operations);
                    return replies;
                }

                if (hasOpenTry && answer is BatchAnswer.Leads leads && leads.Leader == route.Leader)
                {
                    break; // the receipt may be gone
                }

                hasOpenTry |= writes && answer is BatchAnswer.Interrupted or BatchAnswer.Ran;
                if (tries > 1)
                {
                    await Task.Delay(TimeSpan.FromMilliseconds(Math.Min(tries, 20)), time);
                }
            }

            return hasOpenTry ? RepliesOfOpen(operations) : null;
        }
        finally
        {
            _lanes.Push(lane);
        }
    }

    // A read is sent again, unless it would then see a write that its client has sent after it.
    private static Reply[] RepliesOfOpen(Operation[] operations)
    {
        var replies = new Reply[operations.Length];
        var writers = new HashSet<ClientState>();
        for (var index = operations.Length - 1; index >= 0; index--)
        {
            var operation = operations[index];
            if (operation is { IsWrite: true, Client: { } writer })
            {
                writers.Add(writer);
            }

            replies[index] =
                operation.IsWrite ? Unknown
                : operation.Client is { } reader && writers.Contains(reader) ? Errors.Of(Refusals.NoLeader)
                : Reply.SendAgain.Instance;
        }

        return replies;
    }

    // The leader sends back what has not begun while there is still time for its answer, and before any caller's own deadline.
    private TimeSpan SpareOf(Operation[] operations, Deadline deadline)
    {
        var whole = deadline.Remaining(time);
        var allowed = whole * 0.75;
        foreach (var operation in operations)
        {
            if (operation.Deadline?.Remaining(time) is { } own && own < allowed)
            {
                allowed = own;
            }
        }

        return whole - allowed;
    }

    [AsyncMethodBuilder(typeof(PooledBuilder<>))]
    private async ValueTask<BatchAnswer> TryAsync(
        LeaderRoute route,
        BatchTry named,
        Operation[] operations,
        BatchKind kind,
        bool isFirst,
        Deadline deadline
    )
    {
        if (kind != BatchKind.Poll)
        {
            finder.BeginTry();
        }

        // A script that the leader lacks is one reason for a second try.
        var answer = await service.SendAsync(route.Via, named, operations, mayUseDigests: isFirst, deadline, route.Ended.Token);
        if (kind != BatchKind.Poll)
        {
            finder.EndTry();
        }

        if (!(isFirst && answer is BatchAnswer.NotTaken))
        {
            finder.Note(route, answer);
        }

        return answer;
    }

    private sealed class Lane(ulong id)
    {
        public ulong Id => id;

        public long LastNumber { get; set; }
    }
}

/// <summary>The kinds of batch.</summary>
internal enum BatchKind
{
    /// <summary>The operations of many clients. One that would hold up the others is sent back.</summary>
    Shared,

    /// <summary>The operations of one client, which may take long.</summary>
    Alone,

    /// <summary>A long poll, whose reply is held back.</summary>
    Poll,
}
