using System.Collections.Concurrent;
using Toystore.Core;
using Toystore.Core.Logs;
using Toystore.Core.Placement;
using Toystore.Core.Versions;
using Toystore.Node.Cluster;
using Toystore.Node.Runtime;
using Toystore.Storage;

namespace Toystore.Node.Copies;

/// <summary>
/// The records in this node's copies that have a version from outside the log, which the log may not have yet: that of a quorum write or a
/// fallback (docs/protocols/writing-behind.md). Safe to call from any thread.
/// </summary>
/// <remarks>
/// The list needs no disk. Such a version holds its slot's floor down until the log has it, so the scan that builds the slot's tree finds
/// it again: it is above the floor, and its dot has no term's actor.
/// </remarks>
internal sealed class OutsideVersions(IStore store, SlotFloors floors, DotMint mint, CurrentCluster cluster)
{
    private const int RecordsMax = 200_000;
    private const int RescansAtOnce = 64;

    // A leader on the smaller side steps down after one silence. Its followers notice that after another, and their stagger.
    private static readonly TimeSpan UnnoticedMax = 3 * new LogOptions().Silence;

    private readonly Lock _lock = new(); // guards the fields below
    private readonly Dictionary<Key, Unlogged> _records = [];
    private readonly SlotSet _overflowed = new(); // slots with further records, for which the list had no room
    private readonly ConcurrentDictionary<LogId, Sighting> _logs = new(); // used without the lock
    private readonly long _startedAt = mint.Now.Milliseconds;
    private Slot? _beingListed; // the slot in which a scan has last found a record while the list had room
    private int _count; // of the records, to be read without the lock

    /// <summary>Raised when the list gets its first record, or somebody waits for a delivery.</summary>
    public event Action? Arrived;

    /// <summary>The waits of <see cref="AwaitDeliveryAsync"/>.</summary>
    public DeliveryWaits Waits { get; } = new();

    /// <summary>True if no record is listed.</summary>
    public bool IsEmpty => Volatile.Read(ref _count) == 0;

    /// <summary>True if some records did not fit into the list.</summary>
    public bool HasOverflowed
    {
        get
        {
            lock (_lock)
            {
                return _overflowed.Count > 0;
            }
        }
    }

    /// <summary>Returns the actor of the writes that the leader of a term makes. No node has the id 0.</summary>
    public static ActorId ActorOf(Term term) => new(default, term.Nonce);

    /// <summary>True for a write of any leader of the log.</summary>
    public static bool IsOfLog(Dot dot) => dot.Actor.Node == default;

    /// <summary>True if a container has a version that the log may lack. The log has all below the floor.</summary>
    public static bool AreIn(Container container)
    {
        foreach (var version in container.Siblings)
        {
            if (IsOutside(version.Dot, container.Context.Floor))
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>True if the log has all versions that a slot's copies have had so far.</summary>
    public bool IsClear(Slot slot) => store.Trees.IsReady(slot) && !_overflowed.Contains(slot) && IsEmpty && store.Trees.IsReady(slot);

    /// <summary>Notes the versions that a change adds to a copy, before it is handed to the store.</summary>
    public void NoteChange(in StoreKey place, Container before, Container after)
    {
        foreach (var version in after.Siblings)
        {
            if (IsOutside(version.Dot, after.Context.Floor) && !before.Context.Covers(version.Dot))
            {
                Note(place, version.Dot);
            }
        }
    }

    /// <summary>Notes the versions of a record that a scan has found. <paramref name="listed"/>: the highest reading in it.</summary>
    public void NoteFound(in StorePlace place, ReadOnlySpan<byte> key, ReadOnlySpan<byte> record, HybridTime listed)
    {
        if (listed > floors[place.Slot])
        {
            var found = place.KeyOf(Key.From(key.ToArray()));
            if (RecordFormat.TryDecodeWithoutValues(found, record, out var container, out _))
            {
                foreach (var version in container.Siblings)
                {
                    if (IsOutside(version.Dot, container.Context.Floor))
                    {
                        Note(found, version.Dot, isScanned: true);
                    }
                }
            }
        }
    }

    /// <summary>Notes one version of a copy.</summary>
    /// <param name="place">The place of the record.</param>
    /// <param name="dot">The version.</param>
    /// <param name="isScanned">
    /// True for a scan, which lists a slot to its end. A slot with more records than the list takes would otherwise be scanned for ever.
    /// </param>
    public void Note(in StoreKey place, Dot dot, bool isScanned = false)
    {
        if (!IsOutside(dot, floors[place.Slot]) || cluster.Now.IsLocal(place.Key.Span))
        {
            return;
        }

        bool isFirst;
        lock (_lock)
        {
            isFirst = _records.Count == 0;
            var hasRoom = _records.Count < RecordsMax;
            if (isScanned && hasRoom)
            {
                _beingListed = place.Slot;
            }

            if (_records.TryGetValue(place.Key, out var known))
            {
                _records[known.Key] = new Unlogged(known.Key, known.Dots.With(dot), dot.Time < known.Lowest ? dot.Time : known.Lowest);
            }
            else if (hasRoom || (isScanned && _beingListed == place.Slot))
            {
                var key = Key.From(place.Key.Span.ToArray());
                _records[key] = new Unlogged(key, VersionVector.Of(dot), dot.Time);
            }
            else
            {
                _overflowed.Add(place.Slot);
            }

            _count = _records.Count;
        }

        if (isFirst)
        {
            Arrived?.Invoke();
        }
    }

    /// <summary>Notes a container that has come from the log.</summary>
    public void NoteLogged(Key key, Container container)
    {
        lock (_lock)
        {
            if (_records.TryGetValue(key, out var known) && container.Context.Covers(known.Dots))
            {
                _records.Remove(key);
                _count = _records.Count;
            }
        }
    }

    /// <summary>Has all slots scanned again if a prefix has stopped being local, since the log has none of its writes.</summary>
    public void Follow(RegionLayout before, RegionLayout now)
    {
        if (before.LocalPrefixes.Except(now.LocalPrefixes).Any())
        {
            lock (_lock)
            {
                _overflowed.UnionWith(SlotSet.All());
            }

            Arrived?.Invoke();
        }
    }

    /// <summary>True if a container has a write of the log that the copies may lack. They have all below the floor.</summary>
    public static bool MayLagIn(Container container) =>
        container.Siblings.ToArray().Any(version => IsOfLog(version.Dot) && version.Dot.Time > container.Context.Floor);

    /// <summary>Notes that the log has committed an entry, so that whatever was written so far may have a successor there.</summary>
    public void NoteCommit(LogId log) => SightingOf(log).CommittedAt = mint.Now.Milliseconds;

    /// <summary>Notes that this node has a leader. The partition may have begun already, since it takes a while to notice.</summary>
    public void NoteLeader(LogId log) => SightingOf(log).LedAt = mint.Now.Milliseconds - (long)UnnoticedMax.TotalMilliseconds;

    /// <summary>Forgets a log that has ended.</summary>
    public void Forget(LogId log) => _logs.TryRemove(log, out _);

    /// <summary>
    /// True if the last write of a record was made since this node lost the log. The log then has no later one that this side could have
    /// waited for.
    /// </summary>
    public bool IsWrittenHere(Slot slot, Container record) =>
        record.LastWrite is { Dot: var dot }
        && IsOutside(dot, record.Context.Floor)
        && dot.Time.Physical.Milliseconds >= LostAt(cluster.Now.HomeOf(slot));

    /// <summary>Waits for an attempt to deliver all listed records. Returns the slots of which the log may still lack a version.</summary>
    public Task<SlotSet> AwaitDeliveryAsync()
    {
        var unlisted = UnlistedSlots();
        if (IsEmpty)
        {
            return Task.FromResult(unlisted);
        }

        var delivery = Waits.NextAsync();
        Arrived?.Invoke();
        return delivery;
    }

    /// <summary>Returns the slots that may have versions which the list lacks, since they have yet to be scanned.</summary>
    public SlotSet UnlistedSlots()
    {
        lock (_lock)
        {
            return new SlotSet(SlotSet.All().Slots().Where(slot => !store.Trees.IsReady(slot))).Union(_overflowed);
        }
    }

    /// <summary>Returns the listed records. While there is room, it has some of the slots scanned whose records did not fit.</summary>
    public List<Unlogged> List()
    {
        lock (_lock)
        {
            foreach (var slot in _records.Count < RecordsMax / 2 ? _overflowed.ToArray().Take(RescansAtOnce) : [])
            {
                store.Trees.Suspect(slot);
                _overflowed.Remove(slot);
            }

            return [.. _records.Values];
        }
    }

    /// <summary>Removes records that the log has now, unless they have got another version since they were listed.</summary>
    public void Remove(IEnumerable<Unlogged> delivered)
    {
        lock (_lock)
        {
            foreach (var record in delivered.Where(record => ReferenceEquals(_records.GetValueOrDefault(record.Key), record)))
            {
                _records.Remove(record.Key);
            }

            _count = _records.Count;
        }
    }

    /// <summary>Returns the age of the oldest listed version that the disk can read; null if there is none.</summary>
    public TimeSpan? OldestAge()
    {
        lock (_lock)
        {
            var readable = _records.Values.Where(static record => record.UnreadableUntil is null);
            return readable.Min(static record => (long?)record.Lowest.Physical.Milliseconds) is { } oldest
                ? TimeSpan.FromMilliseconds(Math.Max(0, mint.Now.Milliseconds - oldest))
                : null;
        }
    }

    /// <summary>Returns the slots in which the log may lack a version up to a mark, so that their floors must not reach it.</summary>
    public SlotSet SlotsUpTo(HybridTime mark) => SlotsWith(record => record.Lowest <= mark);

    /// <summary>Returns the slots in which the log may lack a version that the disk can read.</summary>
    public SlotSet SlotsToDeliver() => SlotsWith(static record => record.UnreadableUntil is null);

    private SlotSet SlotsWith(Func<Unlogged, bool> counts)
    {
        lock (_lock)
        {
            var slots = UnlistedSlots();
            foreach (var record in _records.Values.Where(counts))
            {
                slots.Add(Slot.Of(record.Key));
            }

            return slots;
        }
    }

    // A slot is at its home or at the main log. If only one of them is lost, the slot is there, or nothing would have been merged.
    private long LostAt(LogId home)
    {
        var ofMain = SightingOf(LogId.Main).LastAt;
        var ofHome = SightingOf(home).LastAt;
        var later = Math.Max(ofMain, ofHome);
        var isLaterInReach = mint.Now.Milliseconds - later < 2 * UnnoticedMax.TotalMilliseconds;
        return isLaterInReach ? Math.Min(ofMain, ofHome) : later;
    }

    private Sighting SightingOf(LogId log) => _logs.GetOrAdd(log, static (_, at) => new Sighting { CommittedAt = at }, _startedAt);

    private static bool IsOutside(Dot dot, HybridTime floor) => !IsOfLog(dot) && dot.Time > floor;

    /// <summary>A record with versions that the log may lack.</summary>
    /// <param name="Key">The key of the record.</param>
    /// <param name="Dots">The versions.</param>
    /// <param name="Lowest">The reading of the earliest.</param>
    internal sealed record Unlogged(Key Key, VersionVector Dots, HybridTime Lowest)
    {
        /// <summary>The time of the next try to read the record; null unless the last one has failed.</summary>
        public Deadline? UnreadableUntil { get; set; }
    }

    // The last times at which a log was seen working, in milliseconds.
    private sealed class Sighting
    {
        public long CommittedAt
        {
            get => Volatile.Read(ref field);
            set => Volatile.Write(ref field, value);
        }

        public long LedAt
        {
            get => Volatile.Read(ref field);
            set => Volatile.Write(ref field, value);
        }

        public long LastAt => Math.Max(CommittedAt, LedAt);
    }
}
