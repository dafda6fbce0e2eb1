using Toystore.Commands;
using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Node.Runtime;

namespace Toystore.Node.Running;

/// <summary>
/// The long polls that wait at this leader for a key to change, one from each node with blocked clients. Safe to call from any thread.
/// </summary>
/// <remarks>
/// A poll has the ticket of its node's first waiting pop, so the polls of a key are a <em>line</em>. An answered poll keeps its place until
/// its node sends the next one, but only for a moment, since the node may be dead.
/// </remarks>
internal sealed class KeyWaiters(TimeProvider time)
{
    /// <summary>The reply to a pop that has not run, since an earlier one waits for its key. No blocking command replies so.</summary>
    public static readonly Reply NotItsTurn = new Reply.Boolean(false);

    private static readonly TimeSpan PlaceKeptFor = TimeSpan.FromMilliseconds(500);

    private readonly Lock _lock = new(); // guards the fields below, and the lists of polls
    private readonly Dictionary<Key, List<Poll>> _polls = [];
    private readonly Queue<(Poll Poll, Deadline KeptUntil)> _answered = [];

    /// <summary>Adds a poll in the place of its node's last one. The caller has to <see cref="Leave"/> in the end.</summary>
    public Poll Enter(Key key, PlaceInLine place)
    {
        var poll = new Poll(Key.From(key.Span.ToArray()), place); // it outlives its request
        lock (_lock)
        {
            ForgetSilent();
            var polls = _polls.GetValueOrDefault(key) ?? (_polls[poll.Key] = []);
            polls.RemoveAll(last => last.Place.Poller == place.Poller);
            polls.Add(poll);
        }

        return poll;
    }

    /// <summary>Notes that a poll is answered.</summary>
    public void Leave(Poll poll)
    {
        lock (_lock)
        {
            _answered.Enqueue((poll, Deadline.After(PlaceKeptFor, time)));
        }
    }

    /// <summary>Wakes the polls of a key. They resume on this thread, in the middle of a write, and must yield at once.</summary>
    public void Wake(Key key)
    {
        List<Poll>? polls;
        lock (_lock)
        {
            polls = _polls.GetValueOrDefault(key)?.FindAll(static poll => !poll.Task.IsCompleted);
        }

        polls?.ForEach(static poll => poll.TrySetResult());
    }

    /// <summary>Does the same for all keys in some slots.</summary>
    public void Wake(SlotSet slots)
    {
        List<Key> keys;
        lock (_lock)
        {
            keys = [.. _polls.Keys.Where(key => slots.Contains(Slot.Of(key)))];
        }

        keys.ForEach(Wake);
    }

    /// <summary>
    /// True if no other poll of a key has an earlier ticket. Otherwise wakes those that have, since their pops may have ended meanwhile.
    /// </summary>
    public bool IsFirst(Key key, PlaceInLine place)
    {
        List<Poll>? earlier;
        lock (_lock)
        {
            ForgetSilent();
            earlier = _polls.GetValueOrDefault(key)?.FindAll(poll => poll.IsAheadOf(place));
        }

        earlier?.ForEach(static poll => poll.TrySetResult());
        return earlier is null or [];
    }

    // Requires the lock.
    private void ForgetSilent()
    {
        while (_answered.TryPeek(out var oldest) && oldest.KeptUntil.HasPassed(time))
        {
            var poll = _answered.Dequeue().Poll;
            if (_polls.TryGetValue(poll.Key, out var polls) && polls.Remove(poll) && polls.Count == 0)
            {
                _polls.Remove(poll.Key);
            }
        }
    }

    /// <summary>A long poll. Its task completes when it is woken.</summary>
    internal sealed class Poll(Key key, PlaceInLine place) : TaskCompletionSource
    {
        /// <summary>The key.</summary>
        public Key Key => key;

        /// <summary>The place of its node's first waiting pop.</summary>
        public PlaceInLine Place => place;

        /// <summary>True if a pop has to wait for this poll's. A node orders the pops of one poll by itself.</summary>
        public bool IsAheadOf(PlaceInLine other) => place.Poller != other.Poller && place.Ticket > 0 && place.Ticket < other.Ticket;
    }
}
