using Toystore.Calls;
using Toystore.Core;
using Toystore.Core.Bytes;
using Toystore.Core.Logs;
using Toystore.Core.Placement;
using Toystore.Node.Logs;
using Toystore.Node.Peers.Messages;

namespace Toystore.Node.Running;

/// <summary>Rebuilds the backlog and the receipts from the entries that a new leader has.</summary>
internal static class Replay
{
    /// <summary>Reads all entries since the cut.</summary>
    public static void Run(LogPiece log, Backlog backlog, Receipts receipts)
    {
        foreach (var (index, bytes) in EntryPieces.Join(log))
        {
            var from = new ByteReader(bytes);
            while (!from.IsAtEnd)
            {
                ReadItem(ref from, index, log.Cut.Index, backlog, receipts);
                Invariant.Require(!from.HasFailed, "an entry whose checksum holds can be read");
            }
        }

        backlog.EndReplay();
    }

    private static void ReadItem(ref ByteReader from, long index, long cut, Backlog backlog, Receipts receipts)
    {
        var item = (EntryItem)from.U8();
        switch (item)
        {
            case EntryItem.Effect or EntryItem.NewElement:
                var (key, container) = RecordPart.ReadRecord(ref from);
                backlog.Add(Slot.Of(key), new Effect(key, container, item == EntryItem.NewElement), index);
                break;
            case EntryItem.Seal:
                Seal(backlog, from.Slot(), number: from.Long(), isWhole: from.Long() > cut);
                break;
            case EntryItem.Receipt:
                var receipt = receipts.Open(sender: from.U64(), number: from.Long(), index: from.Long());
                receipt.Logged.Add(from.Counted().ToArray());
                break;
            case EntryItem.Remaining:
                backlog.Add(RecordPart.Read(ref from), index);
                break;
            case EntryItem.Checkpoint:
                backlog.Numbers.Raise(SlotNumbers.Read(ref from));
                receipts.Restart(horizon: from.Long());
                break;
            case EntryItem.CallReceipt:
                receipts.Calls.Replay(CallReceipt.Read(ref from));
                break;
            case EntryItem.CallHorizon:
                receipts.Calls.RaiseHorizon((long)from.U64());
                break;
            case EntryItem.Handover:
                backlog.Add(Handover.Read(ref from), new LogId(from.Number()));
                break;
            case EntryItem.Loans:
                backlog.Loans.Replay(ref from);
                break;
            default:
                from.Require(false);
                break;
        }
    }

    // If the first effects are cut, then W owners have the records, or a checkpoint has them.
    private static void Seal(Backlog backlog, Slot slot, long number, bool isWhole)
    {
        if (isWhole)
        {
            backlog.Seal(backlog.IfDirty(slot)!, number);
        }
        else
        {
            backlog.Discard(slot, number);
        }
    }
}
