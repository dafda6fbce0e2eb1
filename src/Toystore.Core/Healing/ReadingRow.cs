using Toystore.Core.Placement;
using Toystore.Core.Versions;

namespace Toystore.Core.Healing;

/// <summary>
/// The readings of 128 slots, with slots that share a reading kept together. There are usually few different readings, since they come from
/// a few rounds of reports, however slots are distributed to owners. Immutable, so it can be shared.
/// </summary>
/// <param name="parts">The slots of each reading; no slot twice, no reading twice, no reading of 0. Null for none.</param>
internal readonly struct ReadingRow(ReadingRow.Part[]? parts)
{
    /// <summary>The slots of each reading, in no particular order.</summary>
    public ReadOnlySpan<Part> Parts => parts;

    /// <summary>True if no slot has a reading.</summary>
    public bool IsEmpty => parts is null;

    /// <summary>The slots that have a reading.</summary>
    public UInt128 Slots
    {
        get
        {
            var all = UInt128.Zero;
            foreach (ref readonly var part in Parts)
            {
                all |= part.Slots;
            }

            return all;
        }
    }

    /// <summary>The highest reading; 0 if there is none.</summary>
    public HybridTime Highest
    {
        get
        {
            var highest = default(HybridTime);
            foreach (ref readonly var part in Parts)
            {
                if (part.Reading > highest)
                {
                    highest = part.Reading;
                }
            }

            return highest;
        }
    }

    /// <summary>Returns the reading of one slot, 0 to 127.</summary>
    public HybridTime Of(int slot)
    {
        foreach (ref readonly var part in Parts)
        {
            var half = slot < 64 ? (ulong)part.Slots : (ulong)(part.Slots >> 64);
            if ((half >> (slot & 63) & 1) != 0)
            {
                return part.Reading;
            }
        }

        return default;
    }

    /// <summary>Returns the first <paramref name="count"/> of some slots.</summary>
    public static UInt128 FirstOf(UInt128 slots, int count)
    {
        if ((int)UInt128.PopCount(slots) <= count)
        {
            return slots;
        }

        var rest = slots;
        for (; count > 0; count--)
        {
            rest &= rest - 1;
        }

        return slots & ~rest;
    }

    /// <summary>
    /// Returns the first of some slots, at least one, that share a reading, up to the first slot that has another; and that reading.
    /// </summary>
    public UInt128 RunOf(UInt128 slots, out HybridTime reading)
    {
        var first = slots & (~slots + 1);
        var others = Slots;
        reading = default;
        foreach (ref readonly var part in Parts)
        {
            if ((part.Slots & first) != 0)
            {
                reading = part.Reading;
                others = ~part.Slots;
            }
        }

        others &= slots;
        return others == 0 ? slots : slots & ((others & (~others + 1)) - 1);
    }

    /// <summary>Creates a row in which these slots share one reading.</summary>
    public static ReadingRow Of(UInt128 slots, HybridTime reading) =>
        slots == 0 || reading == default ? default : new ReadingRow([new Part(slots, reading)]);

    /// <summary>Creates a row from the readings of 128 slots, in order.</summary>
    public static ReadingRow Of(ReadOnlySpan<ulong> readings)
    {
        if (!readings.ContainsAnyExcept(readings[0]))
        {
            return Of(UInt128.MaxValue, new HybridTime(readings[0]));
        }

        var builder = new Builder(stackalloc Part[SlotSet.RowLength]);
        for (var slot = 0; slot < readings.Length; slot++)
        {
            builder.Add(UInt128.One << slot, new HybridTime(readings[slot]));
        }

        return builder.ToRow();
    }

    /// <summary>Returns the readings of these slots only.</summary>
    public ReadingRow Within(UInt128 slots)
    {
        if ((Slots & ~slots) == 0)
        {
            return this;
        }

        var builder = new Builder(stackalloc Part[Parts.Length]);
        foreach (ref readonly var part in Parts)
        {
            builder.Add(part.Slots & slots, part.Reading);
        }

        return builder.ToRow();
    }

    /// <summary>Returns the readings of <paramref name="other"/> for these slots, and of this row for the rest.</summary>
    public ReadingRow With(UInt128 slots, ReadingRow other)
    {
        var builder = new Builder(stackalloc Part[Math.Min(Parts.Length + other.Parts.Length, SlotSet.RowLength)]);
        foreach (ref readonly var part in Parts)
        {
            builder.Add(part.Slots & ~slots, part.Reading);
        }

        foreach (ref readonly var part in other.Parts)
        {
            builder.Add(part.Slots & slots, part.Reading);
        }

        return builder.ToRow();
    }

    /// <summary>Returns the higher reading of each slot.</summary>
    public static ReadingRow HigherOf(ReadingRow one, ReadingRow other)
    {
        var higher = Above(other, one);
        return higher == 0 ? one
            : higher == other.Slots && (one.Slots & ~higher) == 0 ? other
            : one.With(higher, other);
    }

    /// <summary>Returns the lower reading of each slot.</summary>
    public static ReadingRow LowerOf(ReadingRow one, ReadingRow other)
    {
        if (one.IsEmpty || other.IsEmpty)
        {
            return default;
        }

        var lower = Above(one, other);
        return lower == 0 ? one
            : lower == one.Slots ? other.Within(lower)
            : one.With(lower, other);
    }

    /// <summary>
    /// Returns this row, with the readings of some slots lowered to those of <paramref name="other"/> where they are higher.
    /// </summary>
    public ReadingRow LoweredTo(UInt128 slots, ReadingRow other)
    {
        var higher = Above(this, other) & slots;
        return higher != 0 ? With(higher, other) : this;
    }

    /// <summary>Returns the slots whose reading is higher in the first row than in the second.</summary>
    public static UInt128 Above(ReadingRow first, ReadingRow second)
    {
        var above = UInt128.Zero;
        foreach (ref readonly var high in first.Parts)
        {
            var slots = high.Slots;
            foreach (ref readonly var part in second.Parts)
            {
                slots &= part.Reading >= high.Reading ? ~part.Slots : UInt128.MaxValue;
            }

            above |= slots;
        }

        return above;
    }

    /// <summary>The slots that share one reading.</summary>
    public readonly record struct Part(UInt128 Slots, HybridTime Reading);

    /// <summary>Collects the readings of a row. <paramref name="room"/>: space for the largest possible number of parts.</summary>
    public ref struct Builder(Span<Part> room)
    {
        private readonly Span<Part> _room = room;
        private int _count;

        /// <summary>Adds a reading for these slots, none of which may have been added before.</summary>
        public void Add(UInt128 slots, HybridTime reading)
        {
            if (slots == 0 || reading == default)
            {
                return;
            }

            for (var i = 0; i < _count; i++)
            {
                if (_room[i].Reading == reading)
                {
                    _room[i] = new Part(_room[i].Slots | slots, reading);
                    return;
                }
            }

            _room[_count++] = new Part(slots, reading);
        }

        /// <summary>Returns the collected row.</summary>
        public readonly ReadingRow ToRow() => new(_count == 0 ? null : _room[.._count].ToArray());
    }
}
