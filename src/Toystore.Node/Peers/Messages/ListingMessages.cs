using Toystore.Core;
using Toystore.Core.Bytes;
using Toystore.Core.Healing;
using Toystore.Core.Placement;
using Toystore.Core.Versions;

namespace Toystore.Node.Peers.Messages;

/// <content>The requests to list keys.</content>
internal abstract partial record PeerRequest
{
    /// <summary>
    /// Asks for the keys with a prefix that the receiver holds, from right after <paramref name="After"/> in slot <paramref name="First"/>
    /// on, or from its beginning if that is null. Answered by <see cref="PeerReply.Keys"/>.
    /// </summary>
    public sealed record ScanKeys(ReadOnlyMemory<byte> Prefix, Slot First, Key? After, int Limit) : PeerRequest
    {
        /// <summary>
        /// The key hash at which the scan of the first slot starts if <see cref="After"/> is null. Its lowest bit is a flag: if it is set,
        /// keys without a visible value are left out.
        /// </summary>
        public KeyHash From { get; init; }

        internal override FrameType Type => FrameType.ScanKeys;

        internal override long PayloadBound => 8 + Prefix.Length + (After?.Length ?? 0);

        internal override string SpanName => "replica.list";

        internal override void Write(FrameWriter to)
        {
            to.Bytes(Prefix.Span);
            to.U16(First.Index);
            to.Bool(After is not null);
            if (After is { } last)
            {
                to.Key(last);
            }

            to.I32(Limit);
            to.U64(From.Value);
        }

        internal static PeerRequest Parse(ref ByteReader from)
        {
            var prefix = from.Bytes();
            var first = from.Slot();
            Key? after = from.Bool() ? from.Key() : default(Key?);
            return new ScanKeys(prefix, first, after, from.I32()) { From = new KeyHash(from.U64()) };
        }
    }

    /// <summary>
    /// Asks for the keys with a prefix that the receiver holds and that show a value, in order of their bytes, from <paramref name="From"/>
    /// on. Of keys that are the same up to the first delimiter after the prefix, only the first one is wanted. Answered by
    /// <see cref="PeerReply.Keys"/>.
    /// </summary>
    public sealed record ScanNames(ReadOnlyMemory<byte> Prefix, ReadOnlyMemory<byte> From, ReadOnlyMemory<byte> Delimiter, int Limit)
        : PeerRequest
    {
        internal override FrameType Type => FrameType.ScanNames;

        internal override long PayloadBound => 16 + Prefix.Length + From.Length + Delimiter.Length;

        internal override string SpanName => "replica.list";

        internal override void Write(FrameWriter to)
        {
            to.Bytes(Prefix.Span);
            to.Bytes(From.Span);
            to.Bytes(Delimiter.Span);
            to.I32(Limit);
        }

        internal static PeerRequest Parse(ref ByteReader from) => new ScanNames(from.Bytes(), from.Bytes(), from.Bytes(), from.I32());
    }
}

/// <content>The reply with a page of keys.</content>
internal abstract partial record PeerReply
{
    /// <summary>
    /// Keys in the order that was asked for, each with its container without the values' bytes. The page is complete up to
    /// <paramref name="Covered"/>; null means that the scan has reached the end.
    /// </summary>
    public sealed record Keys(IReadOnlyList<HeldKey> Page, ScanPosition? Covered) : PeerReply
    {
        private const int HeldKeyBytesMin = 2 + 1 + 1 + 3;

        /// <summary>Returns an answer that has everything up to a key.</summary>
        public static Keys UpTo(IReadOnlyList<HeldKey> page, Key covered) => new(page, new ScanPosition(Slot.Of(covered), covered));

        internal override FrameType Type => FrameType.Keys;

        internal override long PayloadBound
        {
            get
            {
                var size = 16L + (Covered?.Key.Length ?? 0);
                for (var i = 0; i < Page.Count; i++)
                {
                    size += 3 + Page[i].Key.Length + ContainerCodec.SizeOf(Page[i].Container);
                }

                return size;
            }
        }

        internal override void Write(FrameWriter to)
        {
            to.Bool(Covered is not null);
            if (Covered is { } covered)
            {
                to.U16(covered.Slot.Index);
                to.Key(covered.Key);
            }

            to.U32((uint)Page.Count);
            for (var i = 0; i < Page.Count; i++)
            {
                to.Key(Page[i].Key);
                to.Bool(Page[i].Unknowing);
                to.Container(Page[i].Container);
            }
        }

        internal static PeerReply Parse(ref ByteReader from)
        {
            ScanPosition? covered = from.Bool() ? new ScanPosition(from.Slot(), from.Key()) : null;
            var page = new HeldKey[from.Length(HeldKeyBytesMin)];
            for (var i = 0; i < page.Length && !from.HasFailed; i++)
            {
                var key = from.Key();
                var unknowing = from.Bool();
                page[i] = new HeldKey(key, from.Container(), unknowing);
            }

            return new Keys(page, covered);
        }
    }
}

/// <summary>
/// A key and its container, without the values' bytes. <paramref name="Unknowing"/>: the owner's disk may have lost some of it.
/// </summary>
internal readonly record struct HeldKey(Key Key, Container Container, bool Unknowing);

/// <summary>The end of the part of a slot that a scan has covered: the last key that it looked at.</summary>
internal readonly record struct ScanPosition(Slot Slot, Key Key);
