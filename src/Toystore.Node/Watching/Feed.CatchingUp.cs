using Toystore.Node.Cluster;
using Toystore.Node.Quorum;
using Toystore.Node.Runtime;

namespace Toystore.Node.Watching;

/// <content>
/// Waits for the observations of writes that have ended. An owner marks a key before it acknowledges the write or the log's records, so the
/// next poll that begins brings the observation. Any number of callers share these polls.
/// </content>
internal sealed partial class Feed
{
    private readonly List<CatchUpWait> _catchUps = [];
    private readonly HashSet<FeedStream> _lagging = []; // too slow for a catch-up, and not waited for until they are drained
    private Task _flush = Task.CompletedTask; // the last one that has begun
    private Task<bool>? _nextFlush;

    /// <summary>
    /// Completes when the feed has the observations of all writes that were acknowledged before this call. Waits for the log to be written
    /// behind, and then for up to two round trips: at most a quarter of the timeout for each.
    /// </summary>
    /// <param name="onlyLocal">True to wait only for the observations of local keys, which need no other region.</param>
    public async Task<CatchUp> CatchUpAsync(bool onlyLocal = false)
    {
        var isWritten = onlyLocal || await JoinFlushAsync();
        var polled = await PollAllAsync(onlyLocal);
        return isWritten ? polled : CatchUp.Lagging;
    }

    // A flush under way may have begun before the caller's write, so all who come meanwhile share the next.
    private Task<bool> JoinFlushAsync()
    {
        lock (Lock)
        {
            return _nextFlush ??= FlushAfterAsync(_flush, Deadline.After(_limits.Timeout / 4, _time));
        }
    }

    private async Task<bool> FlushAfterAsync(Task earlier, Deadline deadline)
    {
        await Task.Yield(); // leaves the lock
        await earlier;
        lock (Lock)
        {
            _flush = _nextFlush!;
            _nextFlush = null;
        }

        return await Ways.TryFlushAsync(FlushScope.All, deadline);
    }

    private Task<CatchUp> PollAllAsync(bool onlyLocal)
    {
        CatchUpWait wait;
        lock (Lock)
        {
            if (_catchUps.FindLast(each => each.IsOnlyLocal == onlyLocal) is { Polled.Count: 0 } last)
            {
                return last.EndAsync();
            }

            var owners = Owners;
            var needed = _members.Where(member => owners.Serves(member.Key, onlyLocal ? OwnerView.Local : null)).ToList();
            var open = needed.Select(static member => member.Value.Stream).OfType<FeedStream>().ToHashSet();
            open.RemoveWhere(static stream => stream.Version == 0);
            _lagging.RemoveWhere(stream => _members.GetValueOrDefault(stream.Owner)?.Stream != stream);
            var result =
                _lagging.Overlaps(open) ? CatchUp.Lagging
                : open.Count < needed.Count ? CatchUp.WithoutSomeMembers
                : CatchUp.Complete;
            open.ExceptWith(_lagging);
            if (open.Count == 0 || IsStopped)
            {
                return Task.FromResult(CatchUp.Lagging);
            }

            wait = new CatchUpWait(open) { Result = result, IsOnlyLocal = onlyLocal };
            _catchUps.Add(wait);
        }

        WakePolls();
        _ = GiveUpInTimeAsync(wait);
        return wait.EndAsync();
    }

    private async Task GiveUpInTimeAsync(CatchUpWait wait)
    {
        var ending = wait.EndAsync().WaitAsync(_stopping.Token);
        await Alarm.EndsBeforeAsync(ending, Deadline.After(_limits.Timeout / 4, _time), _wheel);
        lock (Lock)
        {
            if (_catchUps.Remove(wait))
            {
                _lagging.UnionWith(wait.Left);
                wait.Ended.SetResult(CatchUp.Lagging);
            }
        }
    }

    // Sends a poll, and has it answered at once if a catch-up waits for it.
    private ValueTask<WatchReply?> PollAsync(FeedStream stream, WatchRequest.Poll poll)
    {
        var isAwaited = false;
        lock (Lock)
        {
            foreach (var wait in _catchUps)
            {
                wait.Polled.Add(stream);
                isAwaited |= wait.Left.Contains(stream);
            }

            stream.IsWoken |= isAwaited;
        }

        if (isAwaited)
        {
            _ = CallAsync(stream.Owner, new WatchRequest.Wake(stream.Id, Closes: false)).AsTask();
        }

        return CallAsync(stream.Owner, poll);
    }

    // Notes that a poll has left no observation at its owner, or that its stream has broken. Requires the lock.
    private void NoteDrained(FeedStream stream, bool isBroken)
    {
        _lagging.Remove(stream);
        foreach (var wait in _catchUps)
        {
            if (
                isBroken
                && wait.Result == CatchUp.Complete
                && stream.Owners.Serves(stream.Owner, wait.IsOnlyLocal ? OwnerView.Local : null)
            )
            {
                wait.Result = CatchUp.WithoutSomeMembers;
            }

            if (isBroken || wait.Polled.Contains(stream))
            {
                wait.Left.Remove(stream);
            }

            if (wait.Left.Count == 0)
            {
                wait.Ended.SetResult(wait.Result);
            }
        }

        _catchUps.RemoveAll(static wait => wait.Left.Count == 0);
    }

    private sealed class CatchUpWait(HashSet<FeedStream> streams)
    {
        public HashSet<FeedStream> Left => streams;

        public HashSet<FeedStream> Polled { get; } = []; // the streams on which a poll has begun since the wait began

        public bool IsOnlyLocal { get; init; }

        public CatchUp Result { get; set; }

        public TaskCompletionSource<CatchUp> Ended { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        // Task.WhenAny on the source's own task would continue on the thread pool, outside the node's context.
        public async Task<CatchUp> EndAsync() => await Ended.Task;
    }
}

/// <summary>The results of <see cref="Feed.CatchUpAsync"/>.</summary>
internal enum CatchUp
{
    /// <summary>Every member has sent its observations.</summary>
    Complete,

    /// <summary>Every open stream has brought its observations, but some members have no open stream.</summary>
    WithoutSomeMembers,

    /// <summary>The log's leader or an open stream has not answered in time.</summary>
    Lagging,
}
