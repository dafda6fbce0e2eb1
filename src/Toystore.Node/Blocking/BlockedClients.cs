using Toystore.Commands;
using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Node.Jobs;
using Toystore.Node.Runtime;
using Toystore.Tasks;

namespace Toystore.Node.Blocking;

/// <summary>
/// The clients of this node that wait in blocking commands. Each key that they wait for has its queues (<see cref="WaitQueue"/>) and one
/// long poll for its version at the leader, however many clients there are. Safe to call from any thread.
/// </summary>
/// <remarks>
/// The leader keeps nothing but the poll, and pops nothing by itself. So a change of leader loses no waiter, and nothing is popped for a
/// client that has left. No change is missed, because a command joins its queues before it first runs, and the queues are woken after each
/// new version has been read.
/// </remarks>
/// <param name="runPoll">Runs a long poll at the leader of a slot.</param>
/// <param name="hasSilentLeader">Returns true if the leader of a slot is silent, and not yet known to be down.</param>
/// <param name="retryPause">The pause after a poll that has failed.</param>
/// <param name="time">The node's clock.</param>
internal sealed class BlockedClients(
    Func<Slot, Job, ValueTask<Reply>> runPoll,
    Func<Slot, bool> hasSilentLeader,
    TimeSpan retryPause,
    TimeProvider time
)
{
    private readonly Lock _lock = new(); // guards the dictionary and its values; taken before the lock of a queue
    private readonly Dictionary<Key, WatchedKey> _keys = [];

    /// <summary>Runs a job until it has a reply that is not a null. Returns a null if its time is up or its client has left.</summary>
    /// <param name="job">The job, of one blocking command.</param>
    /// <param name="run">Runs the job once.</param>
    /// <param name="probe">The probe that the runs use; null for a command that only reads.</param>
    /// <param name="deadline">The end of the wait; null for none.</param>
    /// <param name="abandoned">Completes if the client has left, or has to be answered now.</param>
    public async Task<Reply> WaitAsync(Job job, Func<ValueTask<Reply>> run, ElementProbe? probe, Deadline? deadline, Task abandoned)
    {
        var (keys, group, claimsAfterMs) = AwaitedBy(job);
        var command = new BlockedCommand(run, () => keys.Exists(HasSilentLeader), abandoned, time);
        var places = keys.ConvertAll(key => Join(key, new QueueKind(job.IsWrite, group, claimsAfterMs), command));
        probe?.WillBeReady += (key, delay) => places[keys.IndexOf(key)].Queue.WakeAfter(delay);
        try
        {
            // Clients that were waiting before go first. If all their queues find nothing, this command need not run.
            var earlier = abandoned.IsCompleted ? [] : places.ConvertAll(static place => place.Queue.ServeEarlierAsync());
            var earlierServed = Task.WhenAll(earlier);
            var isAtOnce = earlierServed.IsCompleted;
            var isItsTurn = await Task.WhenAny(earlierServed, command.Answered) == earlierServed;
            if (isItsTurn && (earlier.Count == 0 || (await earlierServed).Contains(false)))
            {
                await command.RunAsync(evenIfAbandoned: isAtOnce);
            }

            if (!command.IsOver)
            {
                var waiting = command.WaitAsync(deadline);
                places.ForEach(place => BeginToPoll(place.Watched));
                await (probe?.NoteConsumerAsync() ?? Task.CompletedTask); // only once: the write wakes the other consumers
                await waiting;
            }

            return await command.EndAsync();
        }
        finally
        {
            places.ForEach(Leave);
        }
    }

    /// <summary>Returns what a job waits for (see <see cref="Awaited"/>); no keys if it has a reply or an error at once.</summary>
    public static (List<Key> Keys, string? Group, long? ClaimsAfterMs) AwaitedBy(Job job)
    {
        var request = job.Commands[0];
        var command = Job.CommandOf(job.Commands[0]);
        var awaited = command.FindAwaited?.Invoke(request);
        var keys = new List<Key>();
        foreach (var index in awaited is null ? command.KeysOf(request) : KeyPlaces.Of([.. awaited.Keys]))
        {
            if (!request.TryKeyInPlace(index, out var key))
            {
                return ([], null, null);
            }

            keys.Add(key);
        }

        return (keys.Count > 1 ? [.. keys.Distinct()] : keys, awaited?.Group, awaited?.ClaimsAfterMs);
    }

    private bool HasSilentLeader(Key key) => hasSilentLeader(Slot.Of(key));

    private Place Join(Key key, QueueKind kind, BlockedCommand command)
    {
        lock (_lock)
        {
            if (!_keys.TryGetValue(key, out var watched))
            {
                watched = new WatchedKey(Key.From(key.Span.ToArray())); // it may outlive the request
                _keys.Add(watched.Key, watched);
            }

            if (!watched.Queues.TryGetValue(kind, out var queue))
            {
                queue = watched.Queues[kind] = new WaitQueue(kind.Takes, () => HasSilentLeader(watched.Key), time);
            }

            return new Place(watched, kind, queue, queue.Add(command));
        }
    }

    private void Leave(Place place)
    {
        lock (_lock)
        {
            if (place.Queue.Remove(place.Node))
            {
                place.Watched.Queues.Remove(place.Kind);
            }

            if (place.Watched is { Queues.Count: 0, IsPolled: false })
            {
                _keys.Remove(place.Watched.Key);
            }
        }
    }

    private void BeginToPoll(WatchedKey watched)
    {
        bool wasPolled;
        lock (_lock)
        {
            wasPolled = watched.IsPolled;
            watched.IsPolled = true;
        }

        if (!wasPolled)
        {
            _ = PollAsync(watched);
        }
    }

    // The first poll returns at once and counts as a change, since no version is known.
    private async Unawaited PollAsync(WatchedKey watched)
    {
        for (long? known = null; ; )
        {
            var found = await NextVersionAsync(watched.Key, known) ?? known;
            List<WaitQueue> queues;
            lock (_lock)
            {
                if (watched.Queues.Count == 0)
                {
                    _keys.Remove(watched.Key);
                    return;
                }

                queues = [.. watched.Queues.Values];
            }

            queues.ForEach(found == known ? static queue => queue.Check() : static queue => queue.Wake());
            known = found;
        }
    }

    // Returns when the key has another version, and after about a second in any case. Null if the poll has failed.
    private async ValueTask<long?> NextVersionAsync(Key key, long? known)
    {
        var request = Words.Of(NodeCommands.Await, key, known is { } version ? version : "none");
        var poll = runPoll(Slot.Of(key), new Job([request.Kept()]) { RefusesStale = true }).AsTask();

        // Polling has to outlast any failure. If the failure lasts, the clients meet it when their queues are checked.
        await Task.WhenAny(poll);
        if (poll.IsCompletedSuccessfully && await poll is Reply.Integer(var found))
        {
            return found;
        }

        await Task.Delay(retryPause, time);
        return null;
    }

    private readonly record struct QueueKind(bool Takes, string? Group, long? ClaimsAfterMs);

    private readonly record struct Place(WatchedKey Watched, QueueKind Kind, WaitQueue Queue, LinkedListNode<BlockedCommand> Node);

    private sealed class WatchedKey(Key key)
    {
        public Key Key => key;

        public Dictionary<QueueKind, WaitQueue> Queues { get; } = [];

        public bool IsPolled { get; set; }
    }
}
