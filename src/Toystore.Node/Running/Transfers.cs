using Toystore.Core.Logs;
using Toystore.Core.Placement;

namespace Toystore.Node.Running;

/// <summary>Gives slots to another log, and takes them from it. To be used while no key is open.</summary>
internal sealed class Transfers(
    Backlog backlog,
    EntryWriter entries,
    WriteBehind behind,
    CallReceipts receipts,
    HotKeys keys,
    KeyWaiters waiters,
    Stamp stamp
)
{
    private const int RecordBytesMax = 32 << 20; // of one transfer, unless it has only one slot

    private Loans Loans => backlog.Loans;

    /// <summary>Gives up slots that the log holds. The receiver must not hear of that before it is committed.</summary>
    /// <param name="slots">The slots, none of which a long operation uses.</param>
    /// <param name="receiver">The log that gets them.</param>
    public void Give(IReadOnlyCollection<Slot> slots, LogId receiver)
    {
        foreach (var slot in slots)
        {
            entries.Give(slot, receiver);
        }

        if (slots.Count > 0)
        {
            waiters.Wake(new SlotSet(slots)); // their next polls find the other log
        }
    }

    /// <summary>Returns the transfer of slots that the log has given up, or of as many of them as fit.</summary>
    /// <param name="slots">The slots.</param>
    /// <param name="hasReceipts">False if the receiver is known to have taken them all before.</param>
    public Transfer Pack(IReadOnlyCollection<Slot> slots, bool hasReceipts = true)
    {
        var wanted = new SlotSet(slots);
        var partsOf = backlog.Sealed.Select(static each => each.Part).Where(part => wanted.Contains(part.Slot)).ToLookup(part => part.Slot);
        List<Handover> handovers = [];
        List<RecordPart> parts = [];
        var room = (long)RecordBytesMax;
        foreach (var slot in slots)
        {
            var bytes = partsOf[slot].Sum(static part => (long)part.Bytes.Length);
            if (bytes <= room || handovers.Count == 0)
            {
                room -= bytes;
                handovers.Add(new Handover(slot, Loans.CountOf(slot), backlog.Numbers[slot]));
                parts.AddRange(partsOf[slot]);
            }
        }

        // A copy, since an offer is encoded later, when the log has receipts that are not committed.
        return new Transfer(handovers, parts, receipts.Horizon, hasReceipts && handovers.Count > 0 ? [.. receipts.All] : []);
    }

    /// <summary>Takes the slots of a transfer, but for those that the log has taken before.</summary>
    public void Take(Transfer transfer)
    {
        var taken = transfer.Slots.Where(handover => handover.Count > Loans.CountOf(handover.Slot)).ToList();
        if (taken.Count == 0)
        {
            return;
        }

        // Barriers leave out a log without slots.
        if (Loans.HeldCount == 0)
        {
            stamp.Change();
        }

        var partsOf = transfer.Parts.ToLookup(static part => part.Slot);
        foreach (var handover in taken)
        {
            var before = backlog.Numbers[handover.Slot];
            entries.Take(handover, partsOf[handover.Slot]);
            keys.NoteTaken(handover.Slot);
            behind.NoteTaken(handover.Slot, hasLeapt: EntryWriter.IsLeap(before, backlog.Numbers[handover.Slot]));
        }

        receipts.RaiseHorizon(transfer.Horizon);
        entries.AddHorizon(receipts);
        foreach (var receipt in transfer.Receipts)
        {
            if (receipts.TryKeep(receipt))
            {
                entries.Add(receipt);
            }
        }
    }

    /// <summary>Answers the main log: takes the slots that it lends, and returns all of them that this set log no longer holds.</summary>
    public Transfer Trade(Transfer offer)
    {
        Take(offer);
        Give([.. offer.Recalled.Where(slot => Loans.Holds(slot) && !keys.SlotsInUse.Contains(slot))], LogId.Main);
        return Pack([.. offer.Slots.Select(static handover => handover.Slot).Where(slot => !Loans.Holds(slot))]);
    }
}
