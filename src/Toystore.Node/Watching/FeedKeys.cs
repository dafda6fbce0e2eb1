using Toystore.Core;
using Toystore.Core.Versions;
using Toystore.Node.Runtime;

namespace Toystore.Node.Watching;

/// <summary>
/// Decides when the state of a key is reported: once W owners have detected it or a later one, or a quorum read has shown it
/// (docs/protocols/watch.md, rule 2). Does no I/O, and is guarded by the lock of its <see cref="Feed"/>.
/// </summary>
/// <remarks>
/// The feed numbers the beginnings and ends of its polls with <em>serials</em>. A key is remembered until every poll that began before its
/// last report has ended, since those may bring older states.
/// </remarks>
/// <param name="local">The source of events for states.</param>
/// <param name="time">The clock.</param>
/// <param name="tryShow">Returns false for a state that a read must confirm, since the log may lack it.</param>
/// <param name="report">Takes the state of a key for all watchers, and the serial of its previous report, or 0.</param>
/// <param name="announce">Takes a keyspace notification.</param>
internal sealed partial class FeedKeys(
    LocalChanges local,
    TimeProvider time,
    Func<Key, Container, bool> tryShow,
    Action<WatchEvent.OfKey, long> report,
    Action<KeyEvent> announce
)
{
    private const int BytesMax = 64 << 20;
    private const int EntryBytes = 400;

    private static readonly TimeSpan ObservationWait = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan RetryPauseMax = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan MemoryMin = TimeSpan.FromSeconds(1); // so that the observations of slower owners are no new events

    private readonly Dictionary<Key, Entry> _entries = [];
    private readonly Queue<(Entry Entry, Container Observed, long Serial, long At)> _waiting = [];
    private readonly Queue<(Entry Entry, long At)> _aging = [];
    private readonly HashSet<Entry> _unread = [];
    private readonly PriorityQueue<Entry, long> _reads = new();
    private long _bytes;

    /// <summary>The latest serial.</summary>
    public long Serial { get; set; }

    /// <summary>The number of keys that are remembered.</summary>
    public int Count => _entries.Count;

    /// <summary>True while no more observations should be asked for.</summary>
    public bool IsFull => _bytes > BytesMax;

    /// <summary>The serial of the oldest observation that has not been reported; <see cref="long.MaxValue"/> if there is none.</summary>
    public long OldestOpen =>
        _unread.Select(static entry => entry.OpenSince).Append(_waiting.TryPeek(out var first) ? first.Serial : long.MaxValue).Min();

    /// <summary>The last reported state of each key that is remembered.</summary>
    public IEnumerable<WatchEvent.OfKey> Reported => _entries.Values.Where(static entry => entry.Known is not null).Select(StateOf);

    /// <summary>True if a state is that of an observation, or a later one.</summary>
    public static bool Covers(Container? state, Container observed) => state is not null && state.Merge(observed).Digest == state.Digest;

    /// <summary>Takes an observation. <paramref name="needed"/>: the number of owners that have to detect a state.</summary>
    public void Take(NodeId from, Observation observation, int needed)
    {
        var entry = EntryOf(observation.Key);
        var isUnreportedExpiry = observation.IsOfExpiry && !(entry.IsToldExpired && Covers(entry.Told, observation.Container));
        if (observation.Kind == ObservationKind.Unreadable || isUnreportedExpiry)
        {
            // The owner's clock may be ahead, so the read of an expired copy waits until it has expired by this node's clock too.
            var left = observation.IsOfExpiry ? local.EndOf(observation.Key, observation.Container, local.Now) - local.Now : null;
            entry.NeedsRead = true;
            entry.IsInDoubt = true;
            ScheduleRead(entry, observation.Container, Serial, left < RetryPauseMax ? left.Value : TimeSpan.Zero);
            return;
        }

        if (Covers(entry.Told, observation.Container))
        {
            return;
        }

        entry.Observations.RemoveAll(each => each.From == from);
        entry.Observations.Add((from, observation.Container));
        foreach (var (_, state) in entry.Observations)
        {
            if (Covers(entry.Told, state) || HoldersOf(entry, state) < needed || local.MayBeExtended(entry.Key, state))
            {
                continue;
            }

            if (tryShow(entry.Key, state))
            {
                ReportState(entry, state);
            }
            else
            {
                ScheduleRead(entry, state, Serial, TimeSpan.Zero);
            }
        }

        if (!Covers(entry.Told, observation.Container))
        {
            _waiting.Enqueue((entry, observation.Container, Serial, time.GetTimestamp()));
        }
    }

    /// <summary>
    /// Schedules reads for observations that are short of W, and forgets keys whose serial is below that of all polls under way.
    /// </summary>
    public void Advance(long oldestPoll)
    {
        _announced.FollowClock(local.Now);
        while (
            _waiting.TryPeek(out var first)
            && (Covers(first.Entry.Told, first.Observed) || time.GetElapsedTime(first.At) >= ObservationWait)
        )
        {
            _waiting.Dequeue();
            if (!Covers(first.Entry.Told, first.Observed))
            {
                ScheduleRead(first.Entry, first.Observed, first.Serial, TimeSpan.Zero);
            }
        }

        for (var left = _aging.Count; left > 0 && time.GetElapsedTime(_aging.Peek().At) >= MemoryMin; left--)
        {
            var entry = _aging.Dequeue().Entry;
            AnnounceReadyEvents(entry);
            if (
                entry.Serial < oldestPoll
                && time.GetElapsedTime(entry.UsedAt) >= MemoryMin
                && entry is { Readers: 0, Wanted: null, Events: not { Count: > 0 } }
            )
            {
                _entries.Remove(entry.Key);
                _bytes -= EntryBytes + entry.Key.Length;
            }
            else
            {
                _aging.Enqueue((entry, time.GetTimestamp()));
            }
        }
    }

    /// <summary>Returns a key whose read is due, with the state that it should show; null if there is none.</summary>
    public (Key Key, Container Wanted)? BeginRead()
    {
        if (!_reads.TryPeek(out var entry, out var due) || due > time.GetTimestamp())
        {
            return null;
        }

        _reads.Dequeue();
        entry.NeedsRead = false;
        entry.OpenAfterRead = long.MaxValue;
        return (entry.Key, entry.Wanted!);
    }

    /// <summary>Takes the state that such a read was to show, and its result; null if it has failed.</summary>
    public void EndRead(Key key, Container wanted, Container? read)
    {
        var entry = EntryOf(key);
        if (read is not null)
        {
            ReportState(entry, read);
        }

        if (read is not null && !entry.NeedsRead && Covers(entry.Told, entry.Wanted!))
        {
            entry.Wanted = null;
            entry.Tries = 0;
            entry.IsInDoubt = false;
            _unread.Remove(entry);
            return;
        }

        // A busy key may always have a later write to read, which must hold up neither its events nor the cursors.
        var hasSucceeded = read is not null && Covers(entry.Told, wanted);
        if (hasSucceeded)
        {
            entry.Tries = 0;
            entry.OpenSince = entry.OpenAfterRead;
        }

        var pause = hasSucceeded || entry.NeedsRead ? TimeSpan.Zero : ObservationWait * ++entry.Tries;
        _reads.Enqueue(entry, Deadline.After(pause < RetryPauseMax ? pause : RetryPauseMax, time).Timestamp);
    }

    /// <summary>Returns the digest of the last reported state of a key; null if none is remembered.</summary>
    public ulong? ReportedDigestOf(Key key) => _entries.GetValueOrDefault(key)?.Told?.Digest;

    /// <summary>True if an owner has sent an observation of a key that has not been reported yet.</summary>
    public bool HasUnreported(Key key) =>
        _entries.TryGetValue(key, out var entry)
        && (
            entry.IsInDoubt
            || (entry.Wanted is { } wanted && !Covers(entry.Told, wanted))
            || entry.Observations.Exists(observation => !Covers(entry.Told, observation.State))
        );

    /// <summary>Keeps a key in memory while it is read for one watcher, until <see cref="EndScanRead"/>.</summary>
    public void BeginScanRead(Key key) => EntryOf(key).Readers++;

    /// <summary>Takes the result of the read of a key that a scan has found, and returns its state; null if the read has failed.</summary>
    public WatchEvent.OfKey? EndScanRead(Observation found, Container? read)
    {
        var entry = EntryOf(found.Key);
        entry.Readers--;
        if (read is null)
        {
            return null;
        }

        // No stream will bring what the owner had before its scan.
        entry.Known = entry.Known?.Merge(read) ?? read;
        if (!Covers(entry.Known, found.Container))
        {
            ScheduleRead(entry, found.Container, Serial, ObservationWait);
        }

        return StateOf(entry);
    }

    private static int HoldersOf(Entry entry, Container state)
    {
        var holders = 0;
        foreach (var (_, other) in entry.Observations)
        {
            holders += Covers(other, state) ? 1 : 0;
        }

        return holders;
    }

    private WatchEvent.OfKey StateOf(Entry entry)
    {
        var state = local.EventOf(entry.Key, entry.Known!, local.Now);
        if (state is WatchEvent.Written { ExpiresAt: { } end })
        {
            _announced.ForgetReport(entry.Key, UnixTime.From(end));
        }

        return state;
    }

    private Entry EntryOf(Key key)
    {
        if (!_entries.TryGetValue(key, out var entry))
        {
            _entries[key] = entry = new Entry(key);
            _bytes += EntryBytes + key.Length;
            _aging.Enqueue((entry, time.GetTimestamp()));
        }

        entry.Serial = Serial;
        entry.UsedAt = time.GetTimestamp();
        return entry;
    }

    private void ScheduleRead(Entry entry, Container observed, long serial, TimeSpan pause)
    {
        entry.Wanted = entry.Wanted?.Merge(observed) ?? observed;
        if (_unread.Add(entry))
        {
            entry.OpenSince = serial;
            _reads.Enqueue(entry, Deadline.After(pause, time).Timestamp);
        }

        entry.OpenSince = Math.Min(entry.OpenSince, serial);
        entry.OpenAfterRead = Math.Min(entry.OpenAfterRead, serial);
    }

    private void ReportState(Entry entry, Container state)
    {
        var before = entry.Told?.Digest;
        entry.Told = entry.Known = entry.Known?.Merge(state) ?? state;
        var change = StateOf(entry);
        var expiry = change is WatchEvent.Expired ? local.ExpiryOf(entry.Key, entry.Told) : null;
        if (expiry is not null)
        {
            Confirm(entry, expiry.Value);
        }

        AnnounceReadyEvents(entry);
        if (before != entry.Told.Digest || (change is WatchEvent.Expired && !entry.IsToldExpired))
        {
            entry.IsToldExpired = change is WatchEvent.Expired;
            report(change, expiry is { At: var end } ? _announced.NoteReport(entry.Key, end, entry.Told.Digest, Serial) : 0);
        }
    }

    private sealed class Entry(Key key)
    {
        public Key Key => key;

        public List<(NodeId From, Container State)> Observations { get; } = new(2); // the latest of each owner

        public Container? Known { get; set; } // the latest state that any watcher has got

        public Container? Told { get; set; } // the latest state that was reported to all watchers

        public bool IsToldExpired { get; set; }

        public Container? Wanted { get; set; } // the state that a read has to show

        public bool NeedsRead { get; set; } // true if a read under way is too early, so that a new one must begin

        public bool IsInDoubt { get; set; } // until such a read has ended

        public long OpenSince { get; set; } // the serial of the oldest observation that waits for a read

        public long OpenAfterRead { get; set; } // the same, among those that have come since the last read began

        public int Tries { get; set; }

        public int Readers { get; set; }

        public long Serial { get; set; }

        public long UsedAt { get; set; }

        public Queue<WaitingEvent>? Events { get; set; }
    }
}
