using System.Diagnostics;
using Toystore.Commands;
using Toystore.Node.Cluster;
using Toystore.Node.Jobs;
using Toystore.Node.Requests;
using Toystore.Node.Runtime;
using Toystore.Node.Sockets;
using Toystore.Tasks;

namespace Toystore.Node.Routing;

/// <summary>
/// Takes batches from the <see cref="JobQueue"/> as fast as the <see cref="WorkWindow"/> allows, with one loop for each route that has
/// jobs. It gives the replies back to the queue, where a job without a reply, or with a <see cref="Reply.Skipped"/>, lines up again.
/// </summary>
internal sealed class JobDispatcher
{
    private readonly CurrentCluster _current;
    private readonly WorkWindow _window;
    private readonly NodeLimits _limits;
    private readonly TimeProvider _time;
    private readonly BatchSender _sender;
    private readonly SynchronizationContext? _home = SynchronizationContext.Current;

    public JobDispatcher(
        CurrentCluster current,
        RecentWaits? waits,
        WorkWindow window,
        NodeLimits limits,
        TimeProvider time,
        BatchSender sender
    )
    {
        _current = current;
        _window = window;
        _limits = limits;
        _time = time;
        _sender = sender;
        var timeout = 2 * limits.Timeout; // a job is a read and then a write
        Queue = new JobQueue(timeout, time, BeginSending) { Waits = waits };
    }

    /// <summary>The jobs that wait to be sent.</summary>
    public JobQueue Queue { get; }

    // All callers share a route, so its loop must not run in the context of the first one, which may be blocked.
    private void BeginSending(Route route)
    {
        var caller = SynchronizationContext.Current;
        SynchronizationContext.SetSynchronizationContext(caller is null or SocketLoop ? caller : _home);
        _ = SendAllAsync(route);
        SynchronizationContext.SetSynchronizationContext(caller);
    }

    private async Unawaited SendAllAsync(Route route)
    {
        // The jobs that have arrived together with the first one join it meanwhile.
        if (SocketLoop.IsInIteration)
        {
            await SocketLoop.EndOfIteration;
        }
        else if (SocketLoop.IsAtWork)
        {
            await SocketLoop.Last;
        }
        else if (IsWorthGathering(route, _current.Now))
        {
            await Task.Yield();
        }

        // Step 2b of an INCR: the jobs that are ready for this route become batches. Next: BatchSender.SendAsync.
        do
        {
            // The window admits several jobs at a time, which may go in one batch or in many.
            var turn = route.Kind == RouteKind.Poll ? default : await _window.EnterAsync(route.Lane);
            var places = _window.PlacesForTurn;
            while (places > 0 && Queue.Take(route, places, turn.Lane?.SucceededAt ?? long.MinValue) is { } batch)
            {
                places -= batch.Places;
                _ = SendBatchAsync(batch, _window.Add(turn, batch.Places));
            }

            // The turn itself has made no call, so it reports no success. Each batch has its own place, and reports its own outcome.
            _window.Leave(turn, hasSucceeded: false);
        } while (!Queue.TryEndSending(route));
    }

    // Outside a socket loop, waiting for more jobs costs a change of threads. An idle node sends a job for another node at once.
    private bool IsWorthGathering(Route route, ClusterSnapshot cluster) =>
        route.Kind is RouteKind.SameOwners or RouteKind.Hub && (!_window.IsIdle || route.Leader == cluster.Self);

    // Sends a batch, and tells the window and the queue how it went.
    private async Unawaited SendBatchAsync(OutgoingBatch batch, WorkWindow.Place place)
    {
        var began = _time.GetTimestamp();
        var timeout = batch.IsLarge ? LargeChange.Timeout : _limits.Timeout + _limits.TimeoutOf(8 * batch.Bytes);
        foreach (var job in batch.Jobs)
        {
            job.Times = job.Times?.AtAttempt(_time);
        }

        IReadOnlyList<Reply> replies;
        try
        {
            Activity.Current = batch.Jobs.Find(static job => job.Span is not null)?.Span;
            replies = await _sender.SendAsync(batch, Deadline.After(timeout, _time));
        }
        catch (Exception problem)
        {
            _window.Leave(place, hasSucceeded: false);
            Queue.Fail(batch, problem);
            return;
        }

        var shareOfTime = _time.GetElapsedTime(began) / timeout;
        var hasSucceeded = shareOfTime < 1 && IndicateSuccess(replies);
        _window.Leave(place, hasSucceeded);

        // Step 7c of an INCR, back at the node that sent the batch: the queue gives each reply to its JobList, which wakes the connection.
        Queue.Answer(batch, replies, shareOfTime, hasSucceeded);
    }

    // True unless the first job that the leader has got to was refused.
    private static bool IndicateSuccess(IReadOnlyList<Reply> replies)
    {
        for (var index = 0; index < replies.Count; index++)
        {
            if (replies[index] is not Reply.Skipped)
            {
                return replies[index] is not Reply.Error { Cause: not (null or ErrorCause.WrongType) };
            }
        }

        return false;
    }
}
