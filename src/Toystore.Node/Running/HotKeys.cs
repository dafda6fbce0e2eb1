using Toystore.Commands;
using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Core.Versions;
using Toystore.Node.Cluster;
using Toystore.Node.Collections;
using Toystore.Node.Copies;
using Toystore.Node.Runtime;

namespace Toystore.Node.Running;

/// <summary>The keys in the leader's memory: those that are in use, and those whose last effects no copy has yet.</summary>
/// <remarks>
/// So a key that is not here has no effect beyond its slot's <em>needed</em> number, and any one owner at that position can answer for it.
/// </remarks>
internal sealed class HotKeys(
    Backlog backlog,
    EntryWriter entries,
    WriteBehind behind,
    KnownNames names,
    CollectionCache collections,
    CurrentCluster cluster,
    long bytesMax,
    TimeProvider time
)
{
    private const int EvictionsAtOnce = 4096;

    private static readonly TimeSpan Rest = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan RestWithoutCopy = TimeSpan.FromSeconds(5); // loading it again takes a round trip
    private static readonly TimeSpan RestWhenFull = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan BetweenExpiries = TimeSpan.FromSeconds(30); // each look visits all collections

    private readonly Dictionary<Key, HotKey> _keys = [];
    private readonly Queue<HotKey> _byAge = [];
    private readonly SlotNumbers _needed = SlotNumbers.Of(backlog.NumberWithEffects);
    private Deadline _nextExpiries;
    private long _bytes;
    private int _unvisited; // the keys that the present sweep has yet to look at

    /// <summary>The number of keys.</summary>
    public int Count => _keys.Count;

    /// <summary>The collections that have element records. Safe to use from any thread.</summary>
    public CollectionCache Collections => collections;

    /// <summary>The slots of the keys that a long operation has on another thread. The log cannot give them up.</summary>
    public HashSet<Slot> SlotsInUse { get; } = [];

    /// <summary>The timestamp of the present turn.</summary>
    public long Timestamp { get; set; }

    /// <summary>Returns a key; null if it is not in memory.</summary>
    public HotKey? Find(Key key) => _keys.TryGetValue(key, out var hot) && !IsVoid(hot) ? hot : null;

    /// <summary>Returns a key, loaded or not, and notes that it is in use.</summary>
    public HotKey Use(Key key)
    {
        if (Find(key) is not { } hot)
        {
            hot = new HotKey(key) { Handovers = backlog.Loans.HaveBegun ? backlog.Loans.CountOf(Slot.Of(key)) : 0 };
            _keys[hot.Key] = hot;
            _byAge.Enqueue(hot);
            _bytes += hot.Bytes;
        }

        hot.UsedAt = Timestamp;
        return hot;
    }

    /// <inheritdoc cref="Loans.Holds"/>
    public bool Holds(Slot slot) => backlog.Loans.Holds(slot);

    /// <summary>True if a key's slot has left the log since the key came into memory, so that another log may have changed it.</summary>
    public bool IsVoid(HotKey hot) => hot.Handovers != backlog.Loans.CountOf(hot.Slot);

    /// <summary>Notes that the log has taken a slot from another.</summary>
    public void NoteTaken(Slot slot)
    {
        _needed[slot] = backlog.NumberWithEffects(slot);
        names.Drop(slot);
    }

    /// <summary>Returns the collection of a key, also if only the cache has it; null if it is not in memory.</summary>
    public CachedCollection? ElementsOf(HotKey hot) =>
        hot.Elements ?? (collections.Find(hot.Key) is { } cached && cached.Handovers == hot.Handovers ? cached : null);

    /// <summary>True if all effects of a key are committed.</summary>
    public bool IsCommitted(HotKey hot) => hot.Index < entries.CommittedBefore;

    /// <summary>True if an owner has stored all effects of a key.</summary>
    public bool IsDelivered(HotKey hot) => hot.Number <= behind.Delivered[hot.Slot];

    /// <summary>True if a key has an effect that is not committed, while the log <see cref="EntryWriter.IsStuck"/>.</summary>
    public bool IsInDoubt(HotKey hot) => entries.IsStuck && !IsCommitted(hot);

    /// <summary>Returns the position that an owner needs to answer for a key that is not in memory.</summary>
    public long NeededIn(Slot slot) => _needed[slot];

    /// <summary>Returns the position that an owner needs to answer for a key's elements, and has the log bring them there.</summary>
    public long NeededForElementsOf(HotKey hot)
    {
        if (hot.Number > backlog.Numbers[hot.Slot])
        {
            entries.Seal(hot.Slot);
        }

        return Math.Max(_needed[hot.Slot], hot.Number);
    }

    /// <summary>Merges an owner's copy into a key, and logs any version that has come from outside the log.</summary>
    public void TakeLoaded(HotKey hot, Container copy)
    {
        hot.HasRecord = true;
        SetRecord(hot, hot.Record.Merge(copy));

        // One load would otherwise show the version, and the next one, from another owner, would not.
        if (OutsideVersions.AreIn(copy))
        {
            Log(hot, new Effect(hot.Key, hot.Record));
        }
    }

    /// <summary>Logs the effect of a write on a key's own record. <paramref name="packed"/>: see <see cref="HotKey.Take"/>.</summary>
    public void Write(HotKey hot, Container record, Collection? packed = null)
    {
        SetRecord(hot, record, packed);
        Log(hot, new Effect(hot.Key, record));
    }

    /// <summary>Logs an effect on a key or on one of its elements.</summary>
    public void Log(HotKey hot, in Effect effect)
    {
        entries.Add(hot.Slot, effect);
        hot.Number = backlog.Numbers[hot.Slot] + 1;
        hot.Index = entries.Index;
    }

    /// <summary>Logs a container from outside the log. It needs no owner, so it works while they are out of reach.</summary>
    public void Merge(Key record, Container container)
    {
        if (!ElementKeys.Has(record.Span))
        {
            var hot = Use(record);
            Write(hot, hot.Record.Merge(container));
            return;
        }

        // Memory keeps no tombstones of elements, so merging there could bring a removed one back. The element is loaded again instead.
        var owner = Use(ElementKeys.TryGetCollection(record, out var collection) ? collection : record);
        var copy = Key.From(record.Span.ToArray());
        Log(owner, new Effect(copy, container));
        if (ElementsOf(owner)?.NoteArrival(copy) == false && owner.State != HotKeyState.Loading)
        {
            SetElements(owner, null);
        }
    }

    /// <summary>Replaces the collection of a key.</summary>
    public void SetElements(HotKey hot, CachedCollection? elements)
    {
        hot.Elements = elements;
        if (elements is null)
        {
            collections.Remove(hot.Key);
        }
        else
        {
            elements.Handovers = hot.Handovers;
            collections.NoteUse(elements);
        }
    }

    /// <summary>Begins to look at each key once more.</summary>
    public void BeginSweep()
    {
        if (_unvisited == 0)
        {
            _unvisited = _byAge.Count;
        }

        if (_nextExpiries.HasPassed(time))
        {
            _nextExpiries = Deadline.After(BetweenExpiries, time);
            collections.RemoveExpired(UnixTime.From(time.GetUtcNow()));
        }
    }

    /// <summary>Evicts some of the keys that have rested. Returns true if the sweep has more to look at.</summary>
    public bool Sweep()
    {
        var now = cluster.Now.Whole;
        for (var left = EvictionsAtOnce; left > 0 && _unvisited > 0; left--)
        {
            _unvisited--;
            var hot = _byAge.Dequeue();
            if (IsVoid(hot))
            {
                DropVoid(hot);
                continue;
            }

            if (hot is { Elements: { Entry: null }, State: HotKeyState.Idle, IsAwaited: false })
            {
                hot.Elements = null; // a busy key would otherwise keep it in memory, whatever the cache's limit
            }

            // The shares of a counter and the head of an empty collection end under a floor, which only a load brings.
            var rest =
                hot.Record.Has(ValueKind.Counter) || hot.Elements is { Collection.Count: 0 } ? TimeSpan.Zero
                : _bytes > bytesMax ? RestWhenFull
                : now.Owns(hot.Slot) ? Rest
                : RestWithoutCopy;
            var isBusy = hot.State is HotKeyState.Loading or HotKeyState.Lent || time.GetElapsedTime(hot.UsedAt, Timestamp) < rest;
            if (isBusy || !IsDelivered(hot))
            {
                _byAge.Enqueue(hot);
            }
            else
            {
                Evict(hot);
            }
        }

        return _unvisited > 0;
    }

    private void SetRecord(HotKey hot, Container record, Collection? packed = null)
    {
        _bytes -= hot.Bytes;
        hot.Take(record, packed);
        _bytes += hot.Bytes;
    }

    // The key may have come into memory again.
    private void DropVoid(HotKey hot)
    {
        _bytes -= hot.Bytes;
        if (_keys.GetValueOrDefault(hot.Key) == hot)
        {
            _keys.Remove(hot.Key);
            collections.Remove(hot.Key);
        }
    }

    // The key's collection stays in the cache of collections, which has its own limit, until it expires.
    private void Evict(HotKey hot)
    {
        if ((hot.HasRecord || !hot.Record.IsEmpty) && collections.Find(hot.Key) is { } cached)
        {
            var now = UnixTime.From(time.GetUtcNow());
            cached.ExpiresAt = hot.HeadAt(now) is { HasRecords: true } head ? head.ExpiresAt : now;
        }

        _keys.Remove(hot.Key);
        _bytes -= hot.Bytes;
        if (hot.Number > 0)
        {
            names.Add(hot);
        }

        _needed[hot.Slot] = Math.Max(_needed[hot.Slot], hot.Number);
    }
}
