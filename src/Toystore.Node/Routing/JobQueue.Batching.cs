using Toystore.Commands;
using Toystore.Node.Jobs;

namespace Toystore.Node.Routing;

/// <content>Makes batches of the jobs that are ready, and refuses those that must not be sent any more.</content>
internal sealed partial class JobQueue
{
    private static readonly TimeSpan LoadingMax = TimeSpan.FromSeconds(60);

    private static readonly Reply Late = Errors.Of(ErrorCause.Busy, "The command timed out behind other commands of its slot.");
    private static readonly Reply Loading = Errors.Of(
        ErrorCause.Busy,
        "The key is still being read from the disk, or its owners are changing."
    );
    private static readonly Reply Abandoned = Errors.Of(ErrorCause.Busy, "The connection was closed before this request began.");

    /// <summary>The reply to a job that does not fit into a frame.</summary>
    public static readonly Reply TooLarge = SizeErrors.Of(
        $"A command or a transaction can have at most {JobCodec.BytesMax >> 20} MiB, including the keys of other slots that it reads."
    );

    private readonly Queue<PendingJob> _candidates = []; // jobs that have moved to the front of a line in this change

    /// <summary>Returns the next batch of a route, which the caller has to answer or fail; null if no job is left for it.</summary>
    /// <param name="route">The route.</param>
    /// <param name="places">The number of places that the batch may take in the window.</param>
    /// <param name="succeededAt">The timestamp of the last success in the route's lane. Waiting until then counts as no delay.</param>
    public OutgoingBatch? Take(Route route, int places, long succeededAt)
    {
        using var change = BeginChange();
        if (_ready[route] is not { Count: > 0 } ready)
        {
            return null;
        }

        var now = time.GetTimestamp();
        var batch = new OutgoingBatch(route, places) { MadeAt = now };
        while (batch.TakesSlots && ready.TryPeek(out var next))
        {
            var (job, since) = next;
            if (job.Stage == JobStage.Ready)
            {
                var isStalled = time.GetElapsedTime(Math.Max(since, succeededAt), now) > timeout;
                var own = RouteOfChain(job);
                if (own != route)
                {
                    AddReady(own, job, since);
                }
                else if (!TryTakeWithOthers(job, batch, lateAt: isStalled ? now : since))
                {
                    break;
                }
                else if (succeededAt > since && _lines.AreAllIn(job, batch))
                {
                    _lines.Excuse(job, succeededAt); // the jobs behind it have waited for the lane too
                }
            }

            ready.Dequeue();
        }

        // A chain may have stopped at a slot that a later one has brought along.
        for (var index = 0; index < batch.Chains.Count - 1; index++)
        {
            batch.Chains[index] = batch.Chains[index] with { Last = Extend(batch.Chains[index].Last, batch) };
        }

        return batch.Jobs.Count > 0 ? batch : null;
    }

    // Returns the route on which a job can take its chain along. That is the hub's if their slots have different leaders or owners.
    private static Route RouteOfChain(PendingJob first)
    {
        var route = first.Route;
        if (first.Chain != PendingJob.AcrossSlots || !route.JoinsOtherSlots)
        {
            return route;
        }

        var job = first.Next;
        for (var count = 1; count < OutgoingBatch.JobsAtMost && route != Route.ToHub && job is { Route.JoinsOtherSlots: true }; count++)
        {
            if (job.Home != first.Home || first.Job.Keys.IsEmpty)
            {
                var common = route.CommonWith(job.Route);
                if (common.Kind == RouteKind.Hub && (first.Route.IsFragile || job.Route.IsFragile))
                {
                    break;
                }

                route = common;
            }

            job = job.Next;
        }

        return route;
    }

    // A write runs even if its client has left: it may have sent it and closed the connection, as Redis allows.
    private static Reply? RefusalOf(PendingJob job) =>
        job.Bytes > JobCodec.BytesMax ? TooLarge
        : job.Job is { Client.HasLeft: true, IsWrite: false } ? Abandoned
        : job.Job.IsAbandoned?.Invoke() == true ? Reply.NullArray.Instance
        : null;

    private static Reply TimeoutOf(PendingJob job, Reply usual) =>
        job.Obstacle is { } obstacle ? Errors.Of(ErrorCause.Busy, obstacle) : usual;

    private Reply? RefusalIfLate(PendingJob job, long at)
    {
        var isLate = time.GetElapsedTime(job.WaitsSince, at) >= timeout;
        if (job.UnansweredAt is not { } unanswered)
        {
            return isLate ? TimeoutOf(job, Late) : null;
        }

        // The success of other jobs gives no more time to one that its leader keeps turning down.
        return (isLate || job.Misses > 0) && time.GetElapsedTime(unanswered, at) >= LoadingMax ? TimeoutOf(job, Loading) : null;
    }

    // Takes a job, and then those that wait behind it for the same slots. Returns false if the job does not fit.
    private bool TryTakeWithOthers(PendingJob job, OutgoingBatch batch, long lateAt)
    {
        if (!TryTake(job, batch, lateAt))
        {
            return false;
        }

        while (_candidates.TryDequeue(out var behind))
        {
            // A job that is first in free slots may have any route. One that is still in line can only be first in the batch's slots.
            WakeIfFirst(behind);
            if (behind.Stage == JobStage.InLine)
            {
                TryTake(behind, batch, lateAt);
            }
        }

        return true;
    }

    // Adds the first job of a chain to a batch, unless it has to wait or is refused. Returns false only if the job could go now, but does
    // not fit into this batch.
    private bool TryTake(PendingJob job, OutgoingBatch batch, long lateAt)
    {
        Visits++;
        if (!_lines.IsFirst(job, batch))
        {
            if (job.Stage == JobStage.Ready)
            {
                job.Stage = JobStage.InLine; // an older job has come back into one of its lines
                WatchIfWide(job);
            }

            return true;
        }

        if ((RefusalIfLate(job, lateAt) ?? RefusalOf(job)) is { } refusal)
        {
            LeaveLines(job);
            End(job, refusal);
            Resume(job);
        }
        else if (PauseOf(job) is { } pause)
        {
            LeaveLines(job);
            job.UnansweredAt ??= time.GetTimestamp();
            pause.Followers.Add(job);
        }
        else if (TryAdd(job, batch))
        {
            LeaveLines(job);
            batch.Chains.Add((job, Extend(job, batch)));
        }
        else
        {
            return false;
        }

        return true;
    }

    private void LeaveLines(PendingJob job)
    {
        _lines.Leave(job);
        foreach (var slot in job.Slots)
        {
            if (_lines.NextOrClose(slot) is { } next)
            {
                _candidates.Enqueue(next);
            }
        }
    }

    // Adds the next jobs of a chain as far as they can go now, and returns the last one that is in the batch.
    private PendingJob Extend(PendingJob last, OutgoingBatch batch)
    {
        while (last.Next is { Stage: JobStage.Outside, Steps: null } next)
        {
            Visits++;
            if (!_lines.AreFreeFor(next, batch) || PauseOf(next) is not null || RefusalOf(next) is not null || !TryAdd(next, batch))
            {
                break;
            }

            last = next;
        }

        return last;
    }

    private bool TryAdd(PendingJob job, OutgoingBatch batch)
    {
        var bringsSlots = !_lines.AreAllIn(job, batch);
        if (!batch.TryAdd(job, bringsSlots))
        {
            return false;
        }

        if (bringsSlots)
        {
            _lines.Occupy(job, batch);
        }

        return true;
    }
}
