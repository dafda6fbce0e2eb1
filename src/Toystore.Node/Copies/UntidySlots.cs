using System.Numerics;
using Toystore.Core;
using Toystore.Core.Healing;
using Toystore.Core.Placement;
using Toystore.Core.Versions;
using Toystore.Storage;

namespace Toystore.Node.Copies;

/// <summary>
/// Tracks where records have data that a higher floor will make obsolete: tombstones, values with an expiry, writes that lost, context
/// entries that name no version. A <em>floor</em> is the clock reading up to which every owner has all writes of a slot. A sweep reads only
/// the tracked places, not the whole store. Each slot is divided by key hash into 64 <em>parts</em>, and each part remembers the lowest
/// floor at which anything in it can be swept. That takes half a KiB for a slot with such records, and 9 MiB at most. Records that will be
/// swept soon, such as new tombstones, are remembered by their keys while there is room, so that their sweep needs no scan.
/// </summary>
/// <remarks>
/// The clocks of all members have passed a floor, so it also decides which values have expired: a value is swept when the floor passes its
/// expiry, and all owners agree on that. A note stays when its record is written again: the next sweep of its part finds nothing to do.
/// Rejected: a count or one floor for each slot (with a key that expires in each slot, all keys with an expiry would be read whenever the
/// floors rise), and a list of all keys (no bound).
/// </remarks>
/// <param name="lastWriteWins">Returns true if the last write wins under a key.</param>
/// <param name="keyBytesMax">The memory for the keys that are remembered.</param>
internal sealed class UntidySlots(Func<Key, bool> lastWriteWins, long keyBytesMax = 0)
{
    /// <summary>The number of parts of a slot.</summary>
    public const int Parts = 1 << PartBits;

    private const int PartBits = 6;
    private const ulong Tidy = ulong.MaxValue; // in place of a floor
    private const long ShortLifeMilliseconds = 60_000;

    // Guards changes of the three fields below.
    private readonly Lock _lock = new();
    private readonly Noted[] _noted = new Noted[Slot.Count];
    private readonly SlotSet _any = new(); // slots with noted parts or keys
    private readonly RecentKeys _keys = new(keyBytesMax);

    /// <summary>Returns the first and the last hash of the keys in a part of a slot.</summary>
    public static (KeyHash First, KeyHash Last) RangeOf(int part) =>
        (new KeyHash((ulong)part << (64 - PartBits)), new KeyHash(((ulong)part << (64 - PartBits)) | (ulong.MaxValue >> PartBits)));

    /// <summary>Returns the bit of the part that contains a key.</summary>
    public static ulong PartOf(KeyHash key) => 1UL << key.Leaf(PartBits);

    /// <summary>
    /// Returns the lowest floor at which anything in a scanned record may be swept; null if there is none. Most records are judged without
    /// being decoded.
    /// </summary>
    public HybridTime? SweepableAt(in StorePlace place, ReadOnlySpan<byte> key, ReadOnlySpan<byte> bytes, in RecordGlance glance)
    {
        if (glance.Sweep != GlanceSweep.Unclear)
        {
            return glance.Sweep == GlanceSweep.WhenListed ? glance.Listed : null;
        }

        var whole = new StoreKey(place.Area, place.Slot, Key.From(key.ToArray()));
        return RecordFormat.TryDecodeWithoutValues(whole, bytes, out var container, out _) ? SweepableAt(whole.Key, container) : null;
    }

    /// <summary>Returns the lowest floor at which anything in a record may be swept; null if there is none.</summary>
    /// <param name="key">The key of the record.</param>
    /// <param name="container">The content of the record on the disk.</param>
    public HybridTime? SweepableAt(Key key, Container container)
    {
        var latestInContext = container.Context.Floor;
        var isStale = container.Siblings.IsEmpty || (!container.Packed.IsEmpty && !container.Has(ValueKind.Collection));
        foreach (var entry in container.Context.Entries)
        {
            if (entry.Time > latestInContext)
            {
                latestInContext = entry.Time;
            }

            isStale |= !HasVersionBy(container, entry.Actor);
        }

        if (isStale)
        {
            return latestInContext;
        }

        if (container.Siblings.Length == 1 && container.Siblings[0] is { Kind: not ValueKind.Tombstone, ExpiresAt: null })
        {
            return null;
        }

        var known = container.Under(latestInContext);
        var wins = container.Siblings.Length > 1 && lastWriteWins(key);
        if (IsSweptAt(latestInContext))
        {
            return latestInContext;
        }

        HybridTime? lowest = null;
        foreach (var sibling in container.Siblings)
        {
            if (sibling.ExpiresAt is not { } expiry)
            {
                continue;
            }

            var end = HybridTime.At(expiry);
            var isLowestSoFar = lowest is null || end <= lowest.Value;
            if (end > latestInContext && isLowestSoFar && IsSweptAt(end))
            {
                lowest = end;
            }
        }

        return lowest;

        bool IsSweptAt(HybridTime floor) => known.Swept(floor.Physical, wins).Siblings.Length < container.Siblings.Length;
    }

    /// <summary>Returns the lowest floor at which anything in a plain container with a version may be swept; null for none.</summary>
    public static HybridTime? SweepableAt(in PlainContainer container)
    {
        var view = container.View;
        foreach (ref readonly var entry in view.Entries)
        {
            if (entry.Actor != container.Dot.Actor)
            {
                return view.Listed;
            }
        }

        return container.Kind == ValueKind.Tombstone ? view.Listed
            : container.ExpiresAt is { } expiry ? new HybridTime(Math.Max(HybridTime.At(expiry).Value, view.Listed.Value))
            : null;
    }

    /// <summary>
    /// True if a write at some time makes a tombstone, or a new key that expires within a minute, as a lock does. Later writes of such a
    /// record do not count, so a busy key is not remembered again and again.
    /// </summary>
    public static bool BeginsShortLife(in TreeChange change, HybridTime written) =>
        change.Tombstones > 0 || (change.Keys > 0 && ExpiresSoon(change.Shows, written));

    /// <summary>Notes that a record may be swept once the floor has reached <paramref name="at"/>: by its key, if there is room.</summary>
    public void NoteKey(Slot slot, Key key, HybridTime at)
    {
        lock (_lock)
        {
            if (_keys.TryAdd(slot, key, at))
            {
                NoteSlot(slot, Math.Min(at.Value, Tidy - 1));
                return;
            }
        }

        Note(slot, StoreOrder.HashOf(key), at);
    }

    /// <summary>
    /// Notes, for the part of the slot that contains a key, that something may be swept once the floor has reached <paramref name="at"/>.
    /// </summary>
    public void Note(Slot slot, KeyHash key, HybridTime at) => NotePart(slot, key.Leaf(PartBits), at);

    /// <summary>Notes that something in these parts, a bit each, may be swept once the floor has reached <paramref name="at"/>.</summary>
    public void Note(Slot slot, ulong parts, HybridTime at)
    {
        for (; parts != 0; parts &= parts - 1)
        {
            NotePart(slot, BitOperations.TrailingZeroCount(parts), at);
        }
    }

    /// <summary>Returns the given slots that have records to sweep, under any floor.</summary>
    public SlotSet Among(SlotSet slots)
    {
        lock (_lock)
        {
            return slots.Intersect(_any);
        }
    }

    /// <summary>True if any slot has records that may be swept under this floor.</summary>
    public bool AnyAt(HybridTime floor)
    {
        lock (_lock)
        {
            foreach (var slot in _any.Slots())
            {
                if (_noted[slot.Index].SweepableAt <= floor.Value)
                {
                    return true;
                }
            }

            return false;
        }
    }

    /// <summary>True if a slot has records that may be swept under this floor.</summary>
    public bool Has(Slot slot, HybridTime floor)
    {
        lock (_lock)
        {
            return _any.Contains(slot) && _noted[slot.Index].SweepableAt <= floor.Value;
        }
    }

    /// <summary>
    /// Returns the parts of a slot that can be swept under a floor, a bit each, and forgets them: they count as tidy until they are noted
    /// again.
    /// </summary>
    public ulong Take(Slot slot, HybridTime floor)
    {
        lock (_lock)
        {
            var taken = 0UL;
            for (var part = 0; _noted[slot.Index].Parts is { } parts && part < Parts; part++)
            {
                if (parts[part] != Tidy && parts[part] <= floor.Value)
                {
                    taken |= 1UL << part;
                    Interlocked.Exchange(ref parts[part], Tidy);
                }
            }

            FindLowest(slot);
            return taken;
        }
    }

    /// <summary>
    /// Returns the remembered keys of a slot that can be swept under a floor, and forgets them. The result has to be read to its end.
    /// </summary>
    public IEnumerable<Key> TakeKeys(Slot slot, HybridTime floor)
    {
        lock (_lock)
        {
            var chunks = _keys.Take(slot, floor);
            FindLowest(slot);
            return chunks.Count == 0 ? [] : DueAmong(chunks, slot, floor);
        }
    }

    /// <summary>
    /// Forgets the notes of a slot whose records have been dropped. The slot's floor will not rise here again, so no sweep would remove
    /// them.
    /// </summary>
    public void Forget(Slot slot)
    {
        lock (_lock)
        {
            _ = _keys.Take(slot, new HybridTime(Tidy));
            _ = Take(slot, new HybridTime(Tidy));
        }
    }

    private static bool ExpiresSoon(UnixTime visibleUntil, HybridTime written) =>
        visibleUntil != default && visibleUntil.Milliseconds <= written.Physical.Milliseconds + ShortLifeMilliseconds;

    private IEnumerable<Key> DueAmong(List<KeyChunk> chunks, Slot slot, HybridTime floor)
    {
        foreach (var (key, at) in chunks.SelectMany(static chunk => chunk.Keys()))
        {
            if (at <= floor)
            {
                yield return key;
            }
            else
            {
                NoteKey(slot, key, at);
            }
        }
    }

    private void FindLowest(Slot slot)
    {
        ref var noted = ref _noted[slot.Index];
        var ofParts = noted.Parts?.Min() ?? Tidy;
        if (ofParts == Tidy)
        {
            noted.Parts = null;
        }

        noted.SweepableAt = _keys.LowestOf(slot) is { } ofKeys ? Math.Min(ofParts, Math.Min(ofKeys.Value, Tidy - 1)) : ofParts;
        if (noted.SweepableAt == Tidy)
        {
            _any.Remove(slot);
        }
    }

    private void NoteSlot(Slot slot, ulong floor)
    {
        ref var noted = ref _noted[slot.Index];
        noted.SweepableAt = _any.Contains(slot) ? Math.Min(noted.SweepableAt, floor) : floor;
        _any.Add(slot);
    }

    private void NotePart(Slot slot, int part, HybridTime at)
    {
        // Most notes add nothing, and need no lock.
        ref var noted = ref _noted[slot.Index];
        var floor = Math.Min(at.Value, Tidy - 1);
        if (Volatile.Read(ref noted.Parts) is { } seen && Volatile.Read(ref seen[part]) <= floor)
        {
            return;
        }

        lock (_lock)
        {
            if (noted.Parts is null)
            {
                var parts = new ulong[Parts];
                Array.Fill(parts, Tidy);
                Volatile.Write(ref noted.Parts, parts);
            }

            NoteSlot(slot, floor);
            Volatile.Write(ref noted.Parts[part], Math.Min(noted.Parts[part], floor));
        }
    }

    // True if a version has this actor. Sweeping its context entry would save nothing, since the version would then store the actor.
    private static bool HasVersionBy(Container container, ActorId actor)
    {
        foreach (var sibling in container.Siblings)
        {
            if (sibling.Dot.Actor == actor)
            {
                return true;
            }
        }

        return false;
    }

    private struct Noted
    {
        public ulong[]? Parts; // the floor that each part waits for; null if all are tidy
        public ulong SweepableAt; // the lowest floor that a part or a key waits for
    }
}
