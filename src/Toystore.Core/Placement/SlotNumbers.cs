using Toystore.Core.Bytes;
using Toystore.Core.Logs;

namespace Toystore.Core.Placement;

/// <summary>A number of each slot's records in the log (docs/protocols/writing-behind.md). Not thread-safe.</summary>
internal sealed class SlotNumbers
{
    private readonly long[] _numbers = new long[Slot.Count];

    /// <summary>The number of a slot; 0 at first.</summary>
    public ref long this[Slot slot] => ref _numbers[slot.Index];

    /// <summary>Returns the numbers that a function gives for the slots.</summary>
    public static SlotNumbers Of(Func<Slot, long> numberOf)
    {
        var numbers = new SlotNumbers();
        for (ushort index = 0; index < Slot.Count; index++)
        {
            numbers._numbers[index] = numberOf(new Slot(index));
        }

        return numbers;
    }

    /// <summary>Reads what <see cref="Write"/> has written.</summary>
    public static SlotNumbers Read(ref ByteReader from)
    {
        var numbers = new SlotNumbers();
        for (var index = 0; index < Slot.Count && !from.HasFailed; )
        {
            var number = from.Long();
            var count = 1 + from.Number(limit: Slot.Count - index);
            numbers._numbers.AsSpan(index, count).Fill(number);
            index += count;
        }

        return numbers;
    }

    /// <summary>Returns the slots whose number is below the one in another table.</summary>
    public SlotSet Below(SlotNumbers other)
    {
        var below = new SlotSet();
        for (ushort index = 0; index < Slot.Count; index++)
        {
            if (_numbers[index] < other._numbers[index])
            {
                below.Add(new Slot(index));
            }
        }

        return below;
    }

    /// <summary>Raises each slot's number to the one in another table.</summary>
    public void Raise(SlotNumbers other)
    {
        for (var index = 0; index < Slot.Count; index++)
        {
            _numbers[index] = Math.Max(_numbers[index], other._numbers[index]);
        }
    }

    /// <summary>Writes each run of equal numbers as the number and its repetitions.</summary>
    public void Write(ByteWriter to)
    {
        for (var rest = _numbers.AsSpan(); !rest.IsEmpty; )
        {
            var other = rest.IndexOfAnyExcept(rest[0]);
            var count = other < 0 ? rest.Length : other;
            to.Long(rest[0]);
            to.Count(count - 1);
            rest = rest[count..];
        }
    }
}
