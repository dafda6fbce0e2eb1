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
        /// <summary>The wanted slots, ascending.</summary>
        public IEnumerable<Slot> Slots =>
            Enumerable
                .Range(0, SlotSet.RowLength)
                .Where(bit => (Wanted >> bit & 1) == 1)
                .Select(bit => new Slot((ushort)((Row * SlotSet.RowLength) + bit)));

        internal override FrameType Type => FrameType.ScanSlots;

        internal override long PayloadBound => 48 + Prefix.Length + (After?.Length ?? 0);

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
            );
    }
}

/// <content>The reply to a backup.</content>
internal abstract partial record PeerReply
{
    /// <summary>The wanted slots that a member owns and knows, and its records of all wanted slots that it owns.</summary>
    public sealed record Slots(IReadOnlyList<KnownSlot> Known, Keys Records) : PeerReply
    {
        private const int KnownBytes = 2 + 8 + 1 + 8;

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
                known[index] = new KnownSlot(slot, new HybridTime(floor), hasRoot ? root : null);
            }

            return new Slots(known, (Keys)Keys.Parse(ref from));
        }
    }
}

/// <summary>A slot that an owner knows, with its floor before the records were read, and the root of its tree if that is ready.</summary>
internal readonly record struct KnownSlot(Slot Slot, HybridTime Floor, ulong? Root);
