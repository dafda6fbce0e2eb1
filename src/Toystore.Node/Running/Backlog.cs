using System.Buffers;
using System.Runtime.InteropServices;
using Toystore.Core;
using Toystore.Core.Bytes;
using Toystore.Core.Logs;
using Toystore.Core.Placement;
using Toystore.Node.Copies;

namespace Toystore.Node.Running;

/// <summary>
/// The writes that the log has, and the owners may lack. They are a function of the entries, so every leader finds the same.
/// </summary>
/// <remarks>
/// The effects of a slot add up while it is <em>dirty</em>. An entry then <em>seals</em> it, which turns them into the slot's next records:
/// <code>
/// INCR a   INCR a   LPUSH q x   RPOP q   seal        records 7 of the slot:  a = 2, and a tombstone for q. Nothing is left of x.
/// </code>
/// The records stay here until the log is cut.
/// </remarks>
internal sealed class Backlog(LogId log = default)
{
    private const int PartWeightMax = 256 << 10;
    private const int KeptCapacityMax = 64; // of a clean slot's dictionary

    private readonly DirtySlot?[] _slots = new DirtySlot?[Slot.Count];
    private readonly ArrayBufferWriter<byte> _part = new();

    /// <summary>Raised when a clean slot gets an effect.</summary>
    public event Action<DirtySlot>? Dirtied;

    /// <summary>The slots that the log holds. Only those get effects.</summary>
    public Loans Loans { get; } = new(log);

    /// <summary>The number of each slot's last records.</summary>
    public SlotNumbers Numbers { get; } = new();

    /// <summary>The sealed records, oldest first.</summary>
    public List<SealedPart> Sealed { get; } = [];

    /// <summary>The weight of all records that were ever sealed here. It is where the next part begins.</summary>
    public long End { get; private set; }

    /// <summary>The weight of the records in <see cref="Sealed"/>.</summary>
    public long Weight { get; private set; }

    /// <summary>The end of the records at the last cut. Those before it that are still here have had their chance to be stored.</summary>
    public long CutAt { get; private set; }

    /// <summary>The weight of the records that too few owners had when the log was last to be cut.</summary>
    public long RemainingWeight { get; set; }

    /// <summary>The slots that have effects without records.</summary>
    public IEnumerable<DirtySlot> Dirty => _slots.OfType<DirtySlot>().Where(static slot => slot.IsDirty);

    /// <summary>Returns the number that a copy needs to have all effects of a slot so far.</summary>
    public long NumberWithEffects(Slot slot) => Numbers[slot] + (_slots[slot.Index] is { IsDirty: true } ? 1 : 0);

    /// <summary>Returns a slot if it is dirty; otherwise null.</summary>
    public DirtySlot? IfDirty(Slot slot) => _slots[slot.Index] is { IsDirty: true } dirty ? dirty : null;

    /// <summary>Adds an effect of the entry that begins at an index.</summary>
    public void Add(Slot slot, in Effect effect, long index)
    {
        var dirty = _slots[slot.Index] ??= new DirtySlot(slot);
        var wasClean = !dirty.IsDirty;
        ref var sum = ref CollectionsMarshal.GetValueRefOrAddDefault(dirty.Effects, effect.Key, out var exists);
        sum = exists ? sum with { Container = sum.Container.Merge(effect.Container) } : effect;

        // A copy may have a version from outside the log, so its removal has to get there.
        if (sum.IsNewElement && OutsideVersions.AreIn(effect.Container))
        {
            sum = sum with { IsNewElement = false };
        }

        dirty.HasElements |= ElementKeys.Has(effect.Key.Span);
        if (wasClean)
        {
            dirty.FirstIndex = index;
            Dirtied?.Invoke(dirty);
        }
    }

    /// <summary>Turns the effects of a dirty slot into its records with a number.</summary>
    public void Seal(DirtySlot dirty, long number)
    {
        var offset = 0;
        var count = 0;
        foreach (var (key, container, isNewElement) in dirty.Effects.Values)
        {
            if (isNewElement && container.IsTombstone)
            {
                continue;
            }

            if (RecordPart.WeightOf(count, _part.WrittenCount) >= PartWeightMax)
            {
                AddPart(dirty, number, offset++, isLast: false, count);
                count = 0;
            }

            RecordPart.WriteRecord(new ByteWriter(_part), key, container);
            count++;
        }

        AddPart(dirty, number, offset, isLast: true, count);
        Discard(dirty.Slot, number);
    }

    /// <summary>Notes that a slot was sealed with a number, and drops its effects.</summary>
    public void Discard(Slot slot, long number)
    {
        Numbers[slot] = Math.Max(Numbers[slot], number);
        if (IfDirty(slot) is { } dirty)
        {
            dirty.HasElements = false;
            dirty.Effects.Clear();
            if (dirty.Effects.Capacity > KeptCapacityMax)
            {
                dirty.Effects.TrimExcess();
            }
        }
    }

    /// <summary>Notes that a slot has come from another log, or has gone to one.</summary>
    public void Add(Handover handover, LogId borrower)
    {
        Numbers[handover.Slot] = Math.Max(Numbers[handover.Slot], handover.Number);
        Loans.Note(handover.Slot, handover.Count, borrower);
    }

    /// <summary>Adds sealed records, whose first effect is in the entry that begins at an index.</summary>
    public void Add(RecordPart part, long firstIndex)
    {
        Sealed.Add(new SealedPart(part, firstIndex, End));
        End += part.Weight;
        Weight += part.Weight;
    }

    /// <summary>
    /// Puts the replayed records in order, each once. A checkpoint repeats records that come before those of earlier entries.
    /// </summary>
    public void EndReplay()
    {
        var replayed = Sealed
            .OrderByDescending(static each => each.FirstIndex)
            .DistinctBy(static each => (each.Part.Slot, each.Part.Number, each.Part.Offset))
            .OrderBy(static each => (each.Part.Number, each.Part.Slot.Index, each.Part.Offset))
            .ToList();
        Sealed.Clear();
        Weight = 0;
        replayed.ForEach(each => Add(each.Part, each.FirstIndex));
    }

    /// <summary>Drops the stored records, and notes that a checkpoint has the others that begin before the cut.</summary>
    /// <param name="index">The index of the first entry that stays.</param>
    /// <param name="end">The end of the records when that was chosen.</param>
    /// <param name="checkpoint">The index of the checkpoint.</param>
    /// <param name="stored">The places of the records that W owners have synced.</param>
    public void Cut(long index, long end, long checkpoint, HashSet<long> stored)
    {
        CutAt = end;
        Sealed.RemoveAll(each => stored.Contains(each.Start));
        Weight = Sealed.Sum(static each => (long)each.Part.Weight);
        foreach (ref var each in CollectionsMarshal.AsSpan(Sealed)[..PlaceOf(end)])
        {
            if (each.FirstIndex < index)
            {
                each = each with { FirstIndex = checkpoint };
            }
        }
    }

    /// <summary>Returns the place in <see cref="Sealed"/> of the first part that begins at or after a weight.</summary>
    public int PlaceOf(long start)
    {
        var found = CollectionsMarshal.AsSpan(Sealed).BinarySearch(new AtStart(start));
        return found < 0 ? ~found : found;
    }

    /// <summary>Returns the numbers up to which the log no longer has the slots' records.</summary>
    public SlotNumbers Cuts()
    {
        var cuts = SlotNumbers.Of(slot => Numbers[slot]);
        foreach (var (part, _, _) in Sealed)
        {
            cuts[part.Slot] = Math.Min(cuts[part.Slot], part.Number - 1);
        }

        return cuts;
    }

    private void AddPart(DirtySlot dirty, long number, int offset, bool isLast, int count)
    {
        Add(new RecordPart(dirty.Slot, number, offset, isLast, count, _part.WrittenSpan.ToArray()), dirty.FirstIndex);
        _part.ResetWrittenCount();
    }

    private readonly struct AtStart(long start) : IComparable<SealedPart>
    {
        public int CompareTo(SealedPart other) => start.CompareTo(other.Start);
    }
}

/// <summary>The effects of a slot since its last records.</summary>
internal sealed class DirtySlot(Slot slot)
{
    /// <summary>The slot.</summary>
    public Slot Slot => slot;

    /// <summary>The sum of each record's effects.</summary>
    public Dictionary<Key, Effect> Effects { get; } = [];

    /// <summary>False after the slot was sealed, until its next effect.</summary>
    public bool IsDirty => Effects.Count > 0;

    /// <summary>The index of the entry with the first effect. The log must not be cut beyond it.</summary>
    public long FirstIndex { get; set; }

    /// <summary>True if one of the records is an element's.</summary>
    public bool HasElements { get; set; }
}

/// <summary>Records in a <see cref="Backlog"/>.</summary>
/// <param name="Part">The records.</param>
/// <param name="FirstIndex">The index of the first entry that a replay needs for them.</param>
/// <param name="Start">The weight of all records that were sealed before them.</param>
internal readonly record struct SealedPart(RecordPart Part, long FirstIndex, long Start);
