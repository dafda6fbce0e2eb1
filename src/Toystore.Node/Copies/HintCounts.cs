using Toystore.Core;
using Toystore.Core.Placement;

namespace Toystore.Node.Copies;

/// <summary>
/// The number of hints by owner and slot, kept in memory. A hint counts from before it is written until after it is removed, so a slot
/// without hints here has none on the disk. After a failed write the count of its slot is in doubt and may be too high, until the slot is
/// counted again (<see cref="TryRecount"/>).
/// </summary>
internal sealed class HintCounts
{
    // Guards everything below.
    private readonly Lock _lock = new();
    private readonly SortedDictionary<NodeId, TargetCount> _targets = [];
    private NodeId[] _targetIds = []; // the keys of the dictionary, readable without the lock

    /// <summary>Returns the slots with hints for any owner: bit <c>slot % 64</c> of word <c>slot / 64</c>.</summary>
    public ulong[] SlotsWithHints()
    {
        var slots = new ulong[Slot.Count / 64];
        lock (_lock)
        {
            foreach (var target in _targets.Values)
            {
                foreach (var slot in target.Slots.Keys)
                {
                    slots[slot.Index / 64] |= 1UL << (slot.Index % 64);
                }
            }
        }

        return slots;
    }

    /// <summary>Returns the number and size of hints for each owner that has any.</summary>
    public HintTally[] All()
    {
        lock (_lock)
        {
            return [.. _targets.Values.Select(each => each.Tally())];
        }
    }

    /// <summary>Returns the number and size of the hints for an owner.</summary>
    public HintTally Of(NodeId target)
    {
        lock (_lock)
        {
            return _targets.TryGetValue(target, out var counts) ? counts.Tally() : new HintTally(target, 0, 0, default);
        }
    }

    /// <summary>True if there is a hint for any owner. Takes no lock.</summary>
    public bool Any => Volatile.Read(ref _targetIds).Length > 0;

    /// <summary>True if there are hints for an owner. Takes no lock.</summary>
    public bool Has(NodeId target) => Volatile.Read(ref _targetIds).AsSpan().Contains(target);

    /// <summary>Returns the owners that have hints in a slot; null if there are none.</summary>
    public List<NodeId>? TargetsIn(Slot slot)
    {
        List<NodeId>? targets = null;
        lock (_lock)
        {
            foreach (var (target, counts) in _targets)
            {
                if (counts.Slots.ContainsKey(slot))
                {
                    (targets ??= []).Add(target);
                }
            }
        }

        return targets;
    }

    /// <summary>Returns the slots of an owner whose counts are in doubt, ascending.</summary>
    public List<Slot> Doubted(NodeId target)
    {
        lock (_lock)
        {
            return _targets.TryGetValue(target, out var counts)
                ? [.. counts.Slots.Where(each => each.Value.IsDoubted).Select(each => each.Key).Order()]
                : [];
        }
    }

    /// <summary>Returns the slots in which an owner has hints, ascending.</summary>
    public List<Slot> SlotsOf(NodeId target)
    {
        lock (_lock)
        {
            return _targets.TryGetValue(target, out var counts) ? [.. counts.Slots.Keys.Order()] : [];
        }
    }

    /// <summary>Marks the count of a slot as doubtful.</summary>
    public void Suspect(NodeId target, Slot slot)
    {
        lock (_lock)
        {
            if (_targets.TryGetValue(target, out var counts) && counts.Slots.TryGetValue(slot, out var here))
            {
                here.IsDoubted = true;
                here.Version++;
            }
        }
    }

    /// <summary>Counts a hint that was found on the disk.</summary>
    public void Found(NodeId target, Slot slot, long bytes, UnixTime since)
    {
        lock (_lock)
        {
            Add(GetOrAddSlot(target, slot, since), 1, bytes);
        }
    }

    /// <summary>Adds to the count of a slot, before the write that causes the growth is handed to the store.</summary>
    public void Begin(NodeId target, Slot slot, int count, long bytes, UnixTime since)
    {
        lock (_lock)
        {
            var here = GetOrAddSlot(target, slot, since);
            here.Underway++;
            here.Version++;
            Add(here, count, bytes);
        }
    }

    /// <summary>
    /// Adds to the count of a slot after a write has ended. <paramref name="isDone"/>: false if the write failed, which leaves the count in
    /// doubt.
    /// </summary>
    public void End(NodeId target, Slot slot, bool isDone, int count = 0, long bytes = 0)
    {
        lock (_lock)
        {
            var here = _targets[target].Slots[slot];
            here.Underway--;
            here.Version++;
            here.IsDoubted |= !isDone;
            Add(here, isDone ? count : 0, isDone ? bytes : 0);
            ForgetIfEmpty(here);
        }
    }

    /// <summary>
    /// Returns the version of a slot's count, to be passed to <see cref="TryRecount"/> once the disk has been read. 0 if there is no count.
    /// </summary>
    public long VersionOf(NodeId target, Slot slot)
    {
        lock (_lock)
        {
            return _targets.TryGetValue(target, out var counts) && counts.Slots.TryGetValue(slot, out var here) ? here.Version : 0;
        }
    }

    /// <summary>
    /// Replaces the count of a slot by the one found on the disk. Returns false if anything has changed since <paramref name="version"/>.
    /// </summary>
    public bool TryRecount(NodeId target, Slot slot, long version, int count, long bytes, UnixTime oldest)
    {
        lock (_lock)
        {
            if (
                !_targets.TryGetValue(target, out var counts)
                || !counts.Slots.TryGetValue(slot, out var here)
                || here.Version != version
                || here.Underway > 0
            )
            {
                return false;
            }

            here.IsDoubted = false;
            here.Oldest = oldest;
            here.Target.Oldest = null;
            Add(here, count - here.Count, bytes - here.Bytes);
            ForgetIfEmpty(here);
            return true;
        }
    }

    private SlotCount GetOrAddSlot(NodeId target, Slot slot, UnixTime since)
    {
        if (!_targets.TryGetValue(target, out var counts))
        {
            _targets.Add(target, counts = new TargetCount(target) { Oldest = since });
            Volatile.Write(ref _targetIds, [.. _targets.Keys]);
        }

        if (!counts.Slots.TryGetValue(slot, out var here))
        {
            counts.Slots.Add(slot, here = new SlotCount(counts, slot) { Oldest = since });
        }

        if (since < here.Oldest)
        {
            here.Oldest = since;
        }

        if (since < counts.Oldest)
        {
            counts.Oldest = since;
        }

        return here;
    }

    private static void Add(SlotCount here, int count, long bytes)
    {
        here.Count += count;
        here.Bytes += bytes;
        here.Target.Count += count;
        here.Target.Bytes += bytes;
    }

    private void ForgetIfEmpty(SlotCount here)
    {
        if (here is { Count: 0, Underway: 0, IsDoubted: false })
        {
            here.Target.Slots.Remove(here.Slot);
            here.Target.Oldest = null;
            if (here.Target.Slots.Count == 0)
            {
                _targets.Remove(here.Target.Target);
                Volatile.Write(ref _targetIds, [.. _targets.Keys]);
            }
        }
    }

    private sealed class TargetCount(NodeId target)
    {
        public readonly NodeId Target = target;
        public readonly Dictionary<Slot, SlotCount> Slots = [];
        public long Count;
        public long Bytes;

        // Null: has to be computed from the slots.
        public UnixTime? Oldest;

        public HintTally Tally()
        {
            Oldest ??= Slots.Values.Min(slot => slot.Oldest);
            return new HintTally(Target, Count, Bytes, Oldest.Value);
        }
    }

    private sealed class SlotCount(TargetCount target, Slot slot)
    {
        public readonly TargetCount Target = target;
        public readonly Slot Slot = slot;
        public int Count;
        public long Bytes;
        public int Underway;
        public long Version = 1;
        public bool IsDoubted;
        public UnixTime Oldest;
    }
}
