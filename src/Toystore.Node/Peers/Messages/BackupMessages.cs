using Toystore.Core;
using Toystore.Core.Bytes;
using Toystore.Core.Placement;
using Toystore.Core.Versions;

namespace Toystore.Node.Peers.Messages;

/// <content>The request of a backup.</content>
internal abstract partial record PeerRequest
{
    /// <summary>Asks what a member holds of some slots, in the order of the store. Answered by <see cref="PeerReply.Slots"/>.</summary>
    /// <param name="Row">The row of 128 slots.</param>
    /// <param name="Wanted">The slots of the row, a bit each.</param>
    /// <param name="After">The key of the first slot after which to go on; null for its beginning.</param>
    /// <param name="Prefix">The prefix of the wanted keys, and of the collections whose elements are wanted.</param>
    /// <param name="Detail">The parts that are wanted.</param>
    /// <param name="OfHints">True for the hints that the member keeps; false for its own copies.</param>
    /// <param name="BytesMax">The number of bytes after which the page ends.</param>
    public sealed record ScanSlots(
        int Row,
        UInt128 Wanted,
        Key? After,
        ReadOnlyMemory<byte> Prefix,
        SlotDetail Detail,
        bool OfHints,
        int BytesMax
    ) : PeerRequest
    {
        /// <summary>The id of the cut whose snapshots are read; 0 for the present records.</summary>
        public long Cut { get; init; }

        /// <summary>
        /// The collection whose records alone are wanted, from a cut; null for all keys. Its copies come in the order of their names, and
        /// the head with the first page.
        /// </summary>
        public Key? Collection { get; init; }

        /// <summary>The wanted slots, ascending.</summary>
        public IEnumerable<Slot> Slots =>
            Enumerable
                .Range(0, SlotSet.RowLength)
                .Where(bit => (Wanted >> bit & 1) == 1)
                .Select(bit => new Slot((ushort)((Row * SlotSet.RowLength) + bit)));

        internal override FrameType Type => FrameType.ScanSlots;

        internal override long PayloadBound => 64 + Prefix.Length + (After?.Length ?? 0) + (Collection?.Length ?? 0);

        internal override void Write(FrameWriter to)
        {
            to.U8((byte)Row);
            to.U64((ulong)Wanted);
            to.U64((ulong)(Wanted >> 64));
            to.Bool(After is not null);
            if (After is { } after)
            {
                to.Key(after);
            }

            to.Bytes(Prefix.Span);
            to.U8((byte)Detail);
            to.Bool(OfHints);
            to.I32(BytesMax);
            to.U64((ulong)Cut);
            to.Bool(Collection is not null);
            if (Collection is { } collection)
            {
                to.Key(collection);
            }
        }

        internal static PeerRequest Parse(ref ByteReader from) =>
            new ScanSlots(
                from.U8(max: (Slot.Count / SlotSet.RowLength) - 1),
                from.U128(),
                from.Bool() ? from.Key() : default(Key?),
                from.Bytes(),
                (SlotDetail)from.U8(max: (int)SlotDetail.Values),
                from.Bool(),
                (int)from.U32()
            )
            {
                Cut = (long)from.U64(),
                Collection = from.Bool() ? from.Key() : default(Key?),
            };
    }

    /// <summary>Has a member take a step with its snapshots of a cut. Answered by <see cref="PeerReply.Here"/> if it has.</summary>
    /// <param name="Id">The id of the cut.</param>
    /// <param name="Step">The step.</param>
    /// <param name="Positions">The position that each slot needs to have the log's writes up to the cut; empty if that is unknown.</param>
    public sealed record OfCut(long Id, CutStep Step, ReadOnlyMemory<byte> Positions) : PeerRequest
    {
        internal override FrameType Type => FrameType.OfCut;

        internal override long PayloadBound => 16 + Positions.Length;

        internal override void Write(FrameWriter to)
        {
            to.U64((ulong)Id);
            to.U8((byte)Step);
            to.Bytes(Positions.Span);
        }

        internal static PeerRequest Parse(ref ByteReader from) =>
            new OfCut((long)from.U64(), (CutStep)from.U8(max: (int)CutStep.Drop), from.Bytes());
    }
}

/// <summary>The steps of a member in a backup's cut, in their order.</summary>
internal enum CutStep : byte
{
    /// <summary>Takes the snapshot from which its hints are read.</summary>
    TakeHints,

    /// <summary>Keeps its quorum writes from beginning.</summary>
    CloseGate,

    /// <summary>Takes the snapshot from which its copies are read.</summary>
    TakeCopies,

    /// <summary>Lets its quorum writes go on. Fails if one could not wait for that.</summary>
    OpenGate,

    /// <summary>Keeps the snapshots from expiring.</summary>
    Keep,

    /// <summary>Drops the snapshots, and lets its quorum writes go on.</summary>
    Drop,
}

/// <content>The reply to a backup.</content>
internal abstract partial record PeerReply
{
    /// <summary>The wanted slots that a member owns and knows, and its records of all wanted slots that it owns.</summary>
    public sealed record Slots(IReadOnlyList<KnownSlot> Known, Keys Records) : PeerReply
    {
        private const int KnownBytes = 2 + 8 + 1 + 8 + 1;

        internal override FrameType Type => FrameType.Slots;

        internal override long PayloadBound => 4 + (KnownBytes * Known.Count) + Records.PayloadBound;

        internal override void Write(FrameWriter to)
        {
            to.U32((uint)Known.Count);
            foreach (var known in Known)
            {
                to.U16(known.Slot.Index);
                to.U64(known.Floor.Value);
                to.Bool(known.Root is not null);
                to.U64(known.Root ?? 0);
                to.Bool(known.IsBehind);
            }

            Records.Write(to);
        }

        internal static PeerReply Parse(ref ByteReader from)
        {
            var known = new KnownSlot[from.Length(KnownBytes)];
            for (var index = 0; index < known.Length; index++)
            {
                var slot = from.Slot();
                var floor = from.U64();
                var hasRoot = from.Bool();
                var root = from.U64();
                known[index] = new KnownSlot(slot, new HybridTime(floor), hasRoot ? root : null) { IsBehind = from.Bool() };
            }

            return new Slots(known, (Keys)Keys.Parse(ref from));
        }
    }
}

/// <summary>A slot that an owner knows, with its floor before the records were read, and the root of its tree if that is ready.</summary>
internal readonly record struct KnownSlot(Slot Slot, HybridTime Floor, ulong? Root)
{
    /// <summary>True if the owner's snapshot may lack writes that the log had at the cut.</summary>
    public bool IsBehind { get; init; }
}
