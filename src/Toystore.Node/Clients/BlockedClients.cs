using Toystore.Commands;
using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Node.Running;
using Toystore.Node.Runtime;
using Toystore.Tasks;

namespace Toystore.Node.Clients;

/// <summary>
/// The clients of this node that wait in blocking commands. Each key that they wait for has its queues (<see cref="WaitQueue"/>) and one
/// long poll for its version at the leader, however many clients there are. Safe to call from any thread.
/// </summary>
/// <remarks>
/// The leader keeps nothing but the poll, and pops nothing by itself. So a change of leader loses no waiter, and nothing is popped for a
/// client that has left. No change is missed, because a command joins its queues before it first runs, and the queues are woken after each
/// new version has been read. The poll also holds the place of the key's first pop among those of other nodes (<see cref="KeyWaiters"/>).
/// </remarks>
/// <param name="runPoll">Runs a long poll at the log's leader.</param>
/// <param name="hasSilentLeader">Returns true if a slot's leader is silent, and not yet known to be down.</param>
/// <param name="retryPause">The pause after a poll that has failed.</param>
/// <param name="random">The source of the polls' ids.</param>
/// <param name="time">The node's clock.</param>
internal sealed class BlockedClients(
    Func<Operation, ValueTask<Reply>> runPoll,
    Predicate<Slot> hasSilentLeader,
    TimeSpan retryPause,
    NodeRandom random,
    TimeProvider time
)
{
    private readonly Lock _lock = new(); // guards the fields below, and the keys; taken before the lock of a queue
    private readonly Dictionary<Key, WatchedKey> _keys = [];
    private long _lastTicket;

    /// <summary>
    /// Runs an operation until it has a reply that is not a null. Returns a null if its time is up or its client has left.
    /// </summary>
    /// <param name="operation">The operation, of one blocking command.</param>
    /// <param name="run">Runs the operation once, with its place if it is a pop that has waited.</param>
    /// <param name="probe">The probe that the runs use; null for a command that only reads.</param>
    /// <param name="deadline">The end of the wait; null for none.</param>
    /// <param name="abandoned">Completes if the client has left, or has to be answered now.</param>
    public async Task<Reply> WaitAsync(
        Operation operation,
        Func<PlaceInLine?, ValueTask<Reply>> run,
        ElementProbe? probe,
        Deadline? deadline,
        Task abandoned
    )
    {
        var (keys, group, claimsAfterMs) = operation.FindAwaited();
        BlockedCommand command;
        List<Place> places;
        lock (_lock) // so that every queue is in the order of its tickets
        {
            _lastTicket = Math.Max(_lastTicket + 1, time.GetUtcNow().UtcTicks);
            command = new BlockedCommand(_lastTicket, run, abandoned, time);
            places = keys.ConvertAll(key => Join(key, new QueueKind(operation.IsWrite, group, claimsAfterMs), command));
        }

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

    // Requires the lock.
    private Place Join(Key key, QueueKind kind, BlockedCommand command)
    {
        if (!_keys.TryGetValue(key, out var watched))
        {
            watched = new WatchedKey(Key.From(key.Span.ToArray()), (long)random.Next()); // it may outlive the request
            _keys.Add(watched.Key, watched);
        }

        if (!watched.Queues.TryGetValue(kind, out var queue))
        {
            var slot = Slot.Of(key);
            queue = new WaitQueue(kind.Takes, kind == QueueKind.Pops ? watched.Poller : null, () => hasSilentLeader(slot), time);
            watched.Queues.Add(kind, queue);
        }

        return new Place(watched, kind, queue, queue.Add(command));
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
        long? known = null;
        while (true)
        {
            var ticket = FirstTicketOf(watched);
            var reply = await SendPollAsync(watched, known, ticket);
            if (reply is not Reply.Integer)
            {
                await Task.Delay(retryPause, time);
            }

            if (QueuesOrForget(watched) is not { } queues)
            {
                if (ticket != 0)
                {
                    await SendPollAsync(watched, known: null, ticket: 0); // gives up the place in the line
                }

                return;
            }

            var found = reply is Reply.Integer(var version) ? version : known;
            foreach (var (kind, queue) in queues)
            {
                // Without the log nothing tells of a change, but a reader may still find entries in the copies.
                if (found != known || (!kind.Takes && Errors.IsUnavailable(reply)))
                {
                    queue.Wake();
                }
                else
                {
                    queue.Check();
                }
            }

            known = found;
        }
    }

    private long FirstTicketOf(WatchedKey watched)
    {
        lock (_lock)
        {
            return watched.Queues.GetValueOrDefault(QueueKind.Pops)?.FirstTicket ?? 0;
        }
    }

    // Returns null, and forgets the key, if no client waits for it any more.
    private List<KeyValuePair<QueueKind, WaitQueue>>? QueuesOrForget(WatchedKey watched)
    {
        lock (_lock)
        {
            if (watched.Queues.Count > 0)
            {
                return [.. watched.Queues];
            }

            _keys.Remove(watched.Key);
            return null;
        }
    }

    // Returns when the key has another version, and after about a second in any case. Null if the poll has thrown an exception.
    private async ValueTask<Reply?> SendPollAsync(WatchedKey watched, long? known, long ticket)
    {
        var request = Words.Of(NodeCommands.Await, watched.Key, known is { } version ? version : "none", watched.Poller, ticket);
        var poll = runPoll(new Operation([request.Kept()]) { RefusesStale = true }).AsTask();

        // Polling has to outlast any failure. If the failure lasts, the clients meet it when their queues are checked.
        await Task.WhenAny(poll);
        return poll.IsCompletedSuccessfully ? await poll : null;
    }

    private readonly record struct QueueKind(bool Takes, string? Group, long? ClaimsAfterMs)
    {
        public static QueueKind Pops => new(Takes: true, Group: null, ClaimsAfterMs: null);
    }

    private readonly record struct Place(WatchedKey Watched, QueueKind Kind, WaitQueue Queue, LinkedListNode<BlockedCommand> Node);

    private sealed class WatchedKey(Key key, long poller)
    {
        public Key Key => key;

        public long Poller => poller;

        public Dictionary<QueueKind, WaitQueue> Queues { get; } = [];

        public bool IsPolled { get; set; }
    }
}
