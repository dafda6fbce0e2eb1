using System.Runtime.InteropServices;
using Toystore.Core.Bytes;
using Toystore.Core.Logs;
using Toystore.Core.Placement;
using Toystore.Node.Peers.Messages;

namespace Toystore.Node.Running;

/// <summary>The slots that a log <em>holds</em>, and so may run (docs/protocols/loans.md). They are a function of its entries.</summary>
/// <remarks>
/// The main log begins with all slots, lends them to set logs, and gets them back. Each slot counts these handovers, so it is at the main
/// log while its count is even. A log takes a slot only with a count above its own, so a late or repeated message changes nothing.
/// </remarks>
internal sealed class Loans(LogId log)
{
    private readonly Dictionary<LogId, int> _lent = []; // the number of slots at each borrower
    private SlotNumbers? _counts; // null until the first handover, like the next
    private SlotNumbers? _borrowers;

    /// <summary>The log.</summary>
    public LogId Log => log;

    /// <summary>True once a slot has changed hands.</summary>
    public bool HaveBegun => _counts is not null;

    /// <summary>The number of slots that the log holds.</summary>
    public int HeldCount { get; private set; } = log.IsMain ? Slot.Count : 0;

    /// <summary>The set logs that have slots of the main log; none for any other log.</summary>
    public IReadOnlyCollection<LogId> Borrowers => _lent.Keys;

    /// <summary>True if the log holds a slot.</summary>
    public bool Holds(Slot slot) => long.IsEvenInteger(CountOf(slot)) == log.IsMain;

    /// <summary>Returns the number of a slot's handovers that the log knows of.</summary>
    public long CountOf(Slot slot) => _counts?[slot] ?? 0;

    /// <summary>Returns the set log to which the main log has lent a slot; the main log if it has not.</summary>
    public LogId BorrowerOf(Slot slot) => new((ulong)(_borrowers?[slot] ?? 0));

    /// <summary>Notes a handover.</summary>
    public void Note(Slot slot, long count, LogId borrower)
    {
        Tally(slot, -1);
        (_counts ??= new SlotNumbers())[slot] = count;
        (_borrowers ??= new SlotNumbers())[slot] = (long)borrower.Value;
        Tally(slot, +1);
    }

    /// <summary>Writes the whole table, once it has begun.</summary>
    public void Write(ByteWriter to)
    {
        _counts!.Write(to);
        _borrowers!.Write(to);
    }

    /// <summary>Takes the table that <see cref="Write"/> has written.</summary>
    public void Replay(ref ByteReader from)
    {
        var counts = SlotNumbers.Read(ref from);
        var borrowers = SlotNumbers.Read(ref from);
        foreach (var slot in SlotSet.All().Slots())
        {
            Note(slot, counts[slot], new LogId((ulong)borrowers[slot]));
        }
    }

    private void Tally(Slot slot, int change)
    {
        if (Holds(slot))
        {
            HeldCount += change;
        }
        else if (log.IsMain)
        {
            ref var count = ref CollectionsMarshal.GetValueRefOrAddDefault(_lent, BorrowerOf(slot), out _);
            count += change;
            if (count == 0)
            {
                _lent.Remove(BorrowerOf(slot));
            }
        }
    }
}

/// <summary>A slot's move from one log to another.</summary>
/// <param name="Slot">The slot.</param>
/// <param name="Count">The number of its handovers, with this one.</param>
/// <param name="Number">The number of its last records.</param>
internal readonly record struct Handover(Slot Slot, long Count, long Number)
{
    /// <summary>Reads what <see cref="Write"/> has written.</summary>
    public static Handover Read(ref ByteReader from) => new(from.Slot(), from.Long(), from.Long());

    /// <summary>Writes the handover.</summary>
    public void Write(ByteWriter to)
    {
        to.U16(Slot.Index);
        to.Long(Count);
        to.Long(Number);
    }
}
