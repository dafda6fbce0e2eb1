using System.Numerics;

namespace Toystore.Core.Placement;

/// <summary>A set of slots, stored as bits: 128 rows of 128. 2 KiB. Not thread-safe while it changes.</summary>
internal sealed class SlotSet
{
    /// <summary>The number of rows, and of slots in a row.</summary>
    public const int RowLength = 128;

    private const int WordLength = 64;

    private readonly ulong[] _words = new ulong[Slot.Count / WordLength];

    /// <summary>Creates an empty set.</summary>
    public SlotSet() { }

    /// <summary>Creates a set of these slots.</summary>
    public SlotSet(IEnumerable<Slot> slots)
    {
        foreach (var slot in slots)
        {
            Add(slot);
        }
    }

    /// <summary>Returns a set of all slots.</summary>
    public static SlotSet All()
    {
        var all = new SlotSet();
        Array.Fill(all._words, ulong.MaxValue);
        return all;
    }

    /// <summary>Returns the slots that a member owns in any stage.</summary>
    public static SlotSet OwnedBy(Ring ring, NodeId member)
    {
        var owned = new SlotSet();
        ring.OwnedWords(member).CopyTo(owned._words);
        return owned;
    }

    /// <summary>
    /// Returns the slots that have changed in any way after the topology with this number (docs/protocols/moves.md, rule 1).
    /// </summary>
    public static SlotSet ChangedAfter(Topology topology, ulong number)
    {
        var changed = new SlotSet();
        for (var slot = 0; slot < Slot.Count && topology.Epoch.Number > number; slot++)
        {
            if (topology.SinceOf(new Slot((ushort)slot)) > number)
            {
                changed.Add(new Slot((ushort)slot));
            }
        }

        return changed;
    }

    /// <summary>The number of slots in the set.</summary>
    public int Count
    {
        get
        {
            var count = 0;
            foreach (var word in _words)
            {
                count += BitOperations.PopCount(word);
            }

            return count;
        }
    }

    /// <summary>The slots of a row that are in the set: bit i is slot 128 * row + i.</summary>
    public UInt128 this[int row]
    {
        get => new(_words[(2 * row) + 1], _words[2 * row]);
        set
        {
            _words[2 * row] = (ulong)value;
            _words[(2 * row) + 1] = (ulong)(value >> WordLength);
        }
    }

    /// <summary>True if a slot is in the set.</summary>
    public bool Contains(Slot slot) => (_words[slot.Index / WordLength] >> (slot.Index % WordLength) & 1) != 0;

    /// <summary>Adds a slot; false if the set has it already.</summary>
    public bool Add(Slot slot)
    {
        ref var word = ref _words[slot.Index / WordLength];
        var before = word;
        word |= 1UL << (slot.Index % WordLength);
        return word != before;
    }

    /// <summary>Removes a slot, if the set has it.</summary>
    public void Remove(Slot slot) => _words[slot.Index / WordLength] &= ~(1UL << (slot.Index % WordLength));

    /// <summary>
    /// Returns the slots of this set that a member owns; null if there are none. In a large cluster, that is the result for most members,
    /// and it costs no memory.
    /// </summary>
    public SlotSet? OwnedToo(Ring ring, NodeId member)
    {
        SlotSet? both = null;
        var owned = ring.OwnedWords(member);
        for (var at = 0; at < owned.Length; at++)
        {
            var word = owned[at] & _words[at];
            if (word != 0)
            {
                (both ??= new SlotSet())._words[at] = word;
            }
        }

        return both;
    }

    /// <summary>Returns a copy of the set.</summary>
    public SlotSet Copy()
    {
        var copy = new SlotSet();
        _words.CopyTo(copy._words.AsSpan());
        return copy;
    }

    /// <summary>Removes all slots that are not in the other set.</summary>
    public void IntersectWith(SlotSet other)
    {
        for (var at = 0; at < _words.Length; at++)
        {
            _words[at] &= other._words[at];
        }
    }

    /// <summary>Removes all slots that are in the other set.</summary>
    public void ExceptWith(SlotSet other)
    {
        for (var at = 0; at < _words.Length; at++)
        {
            _words[at] &= ~other._words[at];
        }
    }

    /// <summary>Adds all slots of the other set.</summary>
    public void UnionWith(SlotSet other)
    {
        for (var at = 0; at < _words.Length; at++)
        {
            _words[at] |= other._words[at];
        }
    }

    /// <summary>Returns the slots of the set as they are now, ascending.</summary>
    public Slot[] ToArray()
    {
        var slots = new Slot[Count];
        var at = 0;
        foreach (var slot in Slots())
        {
            slots[at++] = slot;
        }

        return slots;
    }

    /// <summary>Returns the slots of the set, ascending. Going through them with <c>foreach</c> allocates nothing.</summary>
    public SlotSequence Slots() => new(_words, default);

    /// <summary>Returns a new set with the slots that are in both sets.</summary>
    internal SlotSet Intersect(SlotSet other)
    {
        var result = Copy();
        result.IntersectWith(other);
        return result;
    }

    /// <summary>Returns a new set with the slots that are not in the other set.</summary>
    internal SlotSet Except(SlotSet other)
    {
        var result = Copy();
        result.ExceptWith(other);
        return result;
    }

    /// <summary>Returns a new set with the slots that are in either set.</summary>
    internal SlotSet Union(SlotSet other)
    {
        var result = Copy();
        result.UnionWith(other);
        return result;
    }

    /// <summary>Returns the slots of a row that a mask selects, ascending.</summary>
    internal static SlotSequence SlotsOf(int row, UInt128 mask) =>
        new([(ulong)mask, (ulong)(mask >> WordLength)], new Slot((ushort)(row * RowLength)));
}
