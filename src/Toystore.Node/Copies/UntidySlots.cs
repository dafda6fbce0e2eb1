using Toystore.Core;
using Toystore.Core.Healing;
using Toystore.Core.Placement;
using Toystore.Core.Versions;
using Toystore.Storage;

namespace Toystore.Node.Copies;

/// <summary>
/// The places of records of which a part becomes superfluous once the floor has risen: tombstones, values with an expiry, writes that lost,
/// context entries that name no version. A sweep reads these places only. Stored for each slot are the lowest floor that lets anything be
/// swept, and the parts (a 64th of the slot, a range of the store) that contain such records: 16 bytes a slot.
/// </summary>
/// <remarks>
/// A floor is a clock reading that the clocks of all members have passed, so it also decides which values have expired: a value is swept
/// when the floor passes its expiry, and all owners agree on that. Nothing is taken back when a record is written again: the next sweep of
/// its part finds nothing to do. Rejected: a count for each slot (at one delete a second in each slot, everything would be read whenever
/// the floors rise), and a list of the keys (no bound).
/// </remarks>
/// <param name="lastWriteWins">Returns true if the last write wins under a key.</param>
internal sealed class UntidySlots(Func<Key, bool> lastWriteWins)
{
    /// <summary>The number of parts of a slot.</summary>
    public const int Parts = 1 << PartBits;

    private const int PartBits = 6;

    // Guards changes of the two fields below.
    private readonly Lock _lock = new();
    private readonly Noted[] _noted = new Noted[Slot.Count];
    private readonly SlotSet _any = new(); // slots with noted parts

    /// <summary>Returns the first and the last hash of the keys in a part of a slot.</summary>
    public static (KeyHash First, KeyHash Last) RangeOf(int part) =>
        (new KeyHash((ulong)part << (64 - PartBits)), new KeyHash(((ulong)part << (64 - PartBits)) | (ulong.MaxValue >> PartBits)));

    /// <summary>Returns the bit of the part that contains a key.</summary>
    public static ulong PartOf(KeyHash key) => 1UL << key.Leaf(PartBits);

    /// <summary>
    /// Returns the lowest floor under which a part of a scanned record may be swept; null if there is none. Most records are judged without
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

    /// <summary>Returns the lowest floor under which a part of a record may be swept; null if there is none.</summary>
    /// <param name="key">The key of the record.</param>
    /// <param name="container">The content of the record on the disk.</param>
    public HybridTime? SweepableAt(Key key, Container container)
    {
        var listed = container.Context.Floor;
        var isStale = container.Siblings.IsEmpty;
        foreach (var entry in container.Context.Entries)
        {
            listed = entry.Time > listed ? entry.Time : listed;
            isStale |= !Names(container, entry.Actor);
        }

        if (isStale)
        {
            return listed;
        }

        if (container.Siblings.Length == 1 && container.Siblings[0] is { Kind: not ValueKind.Tombstone, ExpiresAt: null })
        {
            return null;
        }

        var known = container.Under(listed);
        var wins = container.Siblings.Length > 1 && lastWriteWins(key);
        if (IsSweptAt(listed))
        {
            return listed;
        }

        HybridTime? lowest = null;
        foreach (var sibling in container.Siblings)
        {
            if (sibling.ExpiresAt is { } expiry && HybridTime.At(expiry) is var end && end > listed && !(end > lowest) && IsSweptAt(end))
            {
                lowest = end;
            }
        }

        return lowest;

        bool IsSweptAt(HybridTime floor) => known.Swept(floor.Physical, wins).Siblings.Length < container.Siblings.Length;
    }

    /// <summary>Returns the lowest floor under which a part of a plain container with a version may be swept; null for none.</summary>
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

    /// <summary>Notes that a part of a record may be swept once the floor has reached <paramref name="at"/>.</summary>
    public void Note(Slot slot, KeyHash key, HybridTime at) => Note(slot, PartOf(key), at);

    /// <summary>Notes that something in these parts, a bit each, may be swept once the floor has reached <paramref name="at"/>.</summary>
    public void Note(Slot slot, ulong parts, HybridTime at)
    {
        // Most notes add nothing, and need no lock. The parts are read first and written last, so the floor that is read is not stale.
        ref var noted = ref _noted[slot.Index];
        if ((Volatile.Read(ref noted.Parts) & parts) == parts && Volatile.Read(ref noted.SweepableAt) <= at.Value)
        {
            return;
        }

        lock (_lock)
        {
            Volatile.Write(ref noted.SweepableAt, Math.Min(noted.Parts == 0 ? ulong.MaxValue : noted.SweepableAt, at.Value));
            _any.Add(slot);
            Volatile.Write(ref noted.Parts, noted.Parts | parts);
        }
    }

    /// <summary>Returns those of the slots that have records to sweep, under whichever floor.</summary>
    public SlotSet Among(SlotSet slots)
    {
        var some = slots.Copy();
        lock (_lock)
        {
            some.IntersectWith(_any);
        }

        return some;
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
            return _noted[slot.Index].Parts != 0 && _noted[slot.Index].SweepableAt <= floor.Value;
        }
    }

    /// <summary>
    /// Returns the parts of a slot that have to be swept, a bit each, and forgets them: they count as tidy until they are noted again.
    /// </summary>
    public ulong Take(Slot slot)
    {
        lock (_lock)
        {
            _any.Remove(slot);
            return Interlocked.Exchange(ref _noted[slot.Index].Parts, 0);
        }
    }

    // An entry for the actor of a version costs the record nothing: without the entry, the version would name its actor.
    private static bool Names(Container container, ActorId actor)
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
        public ulong Parts;
        public ulong SweepableAt; // stale while there are no parts
    }
}
