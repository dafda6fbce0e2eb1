using Toystore.Core;

namespace Toystore.Node.Watching;

/// <content>
/// The keyspace notifications of each key, in their order. The event of a plain write waits until that write is reported, and an expiry
/// until it is confirmed. Later events of the key wait behind them, so that <c>expired</c> comes before the <c>set</c> that follows it.
/// </content>
internal sealed partial class FeedKeys
{
    private readonly AnnouncedExpiries _announced = new();

    /// <summary>Leaves out the keys that have expired until now. Called when the first subscriber arrives.</summary>
    public void BeginEvents() => _announced.SkipBefore(local.Now);

    /// <summary>Takes the event of a command, or an expiry that the log's leader has found.</summary>
    public void Take(KeyEvent happened)
    {
        if (
            happened is { Expiry: null }
            && happened.Dot == default
            && _entries.GetValueOrDefault(happened.Key)?.Events is not { Count: > 0 }
        )
        {
            announce(happened);
            return;
        }

        var entry = EntryOf(happened.Key);
        if (happened.Expiry is { } expiry)
        {
            Confirm(entry, expiry);
        }
        else
        {
            (entry.Events ??= []).Enqueue(new WaitingEvent(happened, time.GetTimestamp()));
        }

        AnnounceReadyEvents(entry);
    }

    /// <summary>
    /// Takes the observation of an expired copy. <paramref name="needed"/>: the number of owners whose observations confirm the expiry,
    /// because one of them would have any write that had extended it.
    /// </summary>
    public void TakeExpired(NodeId from, Observation observation, int needed)
    {
        var entry = EntryOf(observation.Key);
        if (
            local.ExpiryOf(observation.Key, observation.Container) is { } expiry
            && expiry.At <= local.Now + Expiries.ClockSkewMax
            && Enqueue(entry, expiry) is { } waiting
            && waiting.Owners.Add(from)
            && waiting.Owners.Count >= needed
        )
        {
            Confirm(entry, expiry);
            AnnounceReadyEvents(entry);
        }
    }

    // Returns the place of an expiry among the events of its key; null if it has been confirmed before.
    private WaitingExpiry? Enqueue(Entry entry, KeyExpiry expiry)
    {
        if (_announced.Contains(entry.Key, expiry.At))
        {
            return null;
        }

        var events = entry.Events ??= [];
        if (events.Select(static each => each.Expiry).FirstOrDefault(each => each?.At == expiry.At) is not { } waiting)
        {
            waiting = new WaitingExpiry(expiry.At);
            events.Enqueue(new WaitingEvent(default, time.GetTimestamp(), waiting));
        }

        waiting.IsOfLastField |= expiry.IsOfLastField;
        return waiting;
    }

    private void Confirm(Entry entry, KeyExpiry expiry) => Enqueue(entry, expiry)?.IsConfirmed = _announced.TryAdd(entry.Key, expiry.At);

    // Announces a key's events in order, up to the first that is not ready. An event that no quorum confirms is dropped in the end.
    private void AnnounceReadyEvents(Entry entry)
    {
        while (entry.Events?.TryPeek(out var first) == true)
        {
            var isReady = first.Expiry is { } expiry
                ? expiry.IsConfirmed && expiry.At <= local.Now
                : first.Event.Dot == default || entry.Told?.Context.Covers(first.Event.Dot) == true;
            if (!isReady && time.GetElapsedTime(first.Since) < RetryPauseMax)
            {
                return;
            }

            entry.Events.Dequeue();
            if (isReady)
            {
                Announce(entry.Key, first);
            }
        }
    }

    private void Announce(Key key, WaitingEvent ready)
    {
        if (ready.Expiry is { IsOfLastField: true })
        {
            announce(new KeyEvent(key, "hexpired", default));
            announce(new KeyEvent(key, "del", default));
        }
        else
        {
            announce(ready.Expiry is null ? ready.Event : new KeyEvent(key, "expired", default));
        }
    }

    // Either the event of a command, or an expiry.
    private readonly record struct WaitingEvent(KeyEvent Event, long Since, WaitingExpiry? Expiry = null);

    private sealed class WaitingExpiry(UnixTime at)
    {
        public UnixTime At => at;

        public HashSet<NodeId> Owners { get; } = []; // whose copies have expired

        public bool IsOfLastField { get; set; }

        public bool IsConfirmed { get; set; }
    }
}
