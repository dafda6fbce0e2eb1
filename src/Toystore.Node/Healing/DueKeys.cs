using Toystore.Core;
using Toystore.Core.Healing;
using Toystore.Core.Versions;
using Toystore.Node.Copies;
using Toystore.Storage;

namespace Toystore.Node.Healing;

/// <summary>Collects the records that can be swept now, and notes again those that have to wait for a higher floor.</summary>
internal sealed class DueKeys(SlotFloors floors, UntidySlots untidy)
{
    /// <summary>The keys that can be swept.</summary>
    public List<DueKey> Found { get; } = [];

    /// <summary>Looks at a record.</summary>
    public void See(in StorePlace place, ReadOnlySpan<byte> key, ReadOnlySpan<byte> bytes)
    {
        var hash = StoreOrder.HashOf(key);
        if (!RecordFormat.TryGlance(place, key, hash, bytes, out var glance, out var flags))
        {
            return;
        }

        // An incomplete record is noted again when it is whole.
        if (flags.HasFlag(RecordFlags.Incomplete) || untidy.SweepableAt(place, key, bytes, glance) is not { } sweepableAt)
        {
            return;
        }

        if (sweepableAt > floors[place.Slot])
        {
            NoteAgain(place, key, hash, sweepableAt, awaitsExpiry: sweepableAt > glance.Listed);
            return;
        }

        var whole = new StoreKey(place.Area, place.Slot, Key.From(key.ToArray()));
        var isSmall = bytes.Length <= RecordFormat.SmallBytesMax;
        var seen = isSmall && RecordFormat.TryDecode(whole, bytes.ToArray(), out var container, out _) ? container : null;
        Found.Add(new DueKey(whole.Key, seen, sweepableAt));
    }

    // A record that waits for no expiry is noted by its key. Every part of a busy slot has recent tombstones, so noting their parts would
    // have the whole slot scanned at every sweep.
    private void NoteAgain(in StorePlace place, ReadOnlySpan<byte> key, KeyHash hash, HybridTime at, bool awaitsExpiry)
    {
        if (awaitsExpiry)
        {
            untidy.Note(place.Slot, hash, at);
        }
        else
        {
            untidy.NoteKey(place.Slot, Key.From(key.ToArray()), at);
        }
    }
}

/// <summary>A key that can be swept.</summary>
/// <param name="Key">The key.</param>
/// <param name="Seen">Its record; null if that is large.</param>
/// <param name="At">The floor that it has waited for.</param>
internal readonly record struct DueKey(Key Key, Container? Seen, HybridTime At);
