using Toystore.Calls;
using Toystore.Core;
using Toystore.Core.Bytes;
using Toystore.Core.Logs;
using Toystore.Core.Placement;
using Toystore.Core.Versions;
using Toystore.Node.Logs;
using Toystore.Node.Peers.Messages;
using Toystore.Node.Running;

namespace Toystore.Simulation.Histories;

/// <summary>
/// Finds the versions in the entries that a log commits. Many are replaced before any copy has them, and the oracles would not learn which
/// dots a write had. They count as no copy.
/// </summary>
internal sealed class CommittedEffects
{
    private readonly Dictionary<Term, (long Index, List<LogEntry> Pieces)> _unfinished = [];

    /// <summary>
    /// Takes a piece that some voter knows to be committed. Returns the effects of its entry, if it is new and the last piece.
    /// </summary>
    public List<(Key Key, Container Container)> Add(long index, LogEntry piece)
    {
        var (seen, pieces) = _unfinished.GetValueOrDefault(piece.Term, (0, []));
        if (index <= seen)
        {
            return [];
        }

        pieces.Add(piece);
        var entries = EntryPieces.Join(new LogPiece(default, default, [.. pieces])).ToList();
        _unfinished[piece.Term] = (index, entries.Count > 0 ? [] : pieces);
        return [.. entries.SelectMany(static entry => EffectsIn(entry.Bytes))];
    }

    private static List<(Key Key, Container Container)> EffectsIn(ReadOnlyMemory<byte> entry)
    {
        var effects = new List<(Key, Container)>();
        var from = new ByteReader(entry);
        while (!from.IsAtEnd)
        {
            switch ((EntryItem)from.U8())
            {
                case EntryItem.Effect or EntryItem.NewElement:
                    effects.Add(RecordPart.ReadRecord(ref from));
                    break;
                case EntryItem.Seal:
                    _ = (from.Slot(), from.Long(), from.Long());
                    break;
                case EntryItem.Receipt:
                    _ = (from.U64(), from.Long(), from.Long(), from.Counted());
                    break;
                case EntryItem.Remaining:
                    _ = RecordPart.Read(ref from);
                    break;
                case EntryItem.Checkpoint:
                    _ = (SlotNumbers.Read(ref from), from.Long());
                    break;
                case EntryItem.CallReceipt:
                    _ = (from.U64(), from.U64(), from.Counted());
                    break;
                case EntryItem.CallHorizon:
                    _ = from.U64();
                    break;
                case EntryItem.Handover:
                    _ = (Handover.Read(ref from), from.Number());
                    break;
                case EntryItem.Loans:
                    _ = (SlotNumbers.Read(ref from), SlotNumbers.Read(ref from));
                    break;
                default:
                    from.Require(false);
                    break;
            }

            Invariant.Require(!from.HasFailed, "the simulator knows the format of every item of an entry");
        }

        return effects;
    }
}
