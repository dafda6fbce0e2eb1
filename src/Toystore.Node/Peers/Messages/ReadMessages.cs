using Toystore.Core;
using Toystore.Core.Bytes;
using Toystore.Core.Versions;
using Toystore.Core.Voting;

namespace Toystore.Node.Peers.Messages;

/// <content>The requests to read one node's copy of a key.</content>
internal abstract partial record PeerRequest
{
    /// <summary>Asks what an owner holds of a key. Answered by <see cref="PeerReply.Held"/>.</summary>
    public sealed record ReadContainer(Key Key) : OfKey(Key)
    {
        internal override FrameType Type => FrameType.ReadContainer;

        internal override string SpanName => "replica.read";

        internal static PeerRequest Parse(ref ByteReader from) => new ReadContainer(from.Key());
    }

    /// <summary>Asks for the digest of what an owner holds of a key. Answered by <see cref="PeerReply.HeldDigest"/>.</summary>
    public sealed record ReadDigest(Key Key) : OfKey(Key)
    {
        internal override FrameType Type => FrameType.ReadDigest;

        internal override string SpanName => "replica.read";

        internal static PeerRequest Parse(ref ByteReader from) => new ReadDigest(from.Key());
    }

    /// <summary>
    /// Asks for the value that an owner shows where the last write wins, if it is small and in memory. Answered by <see
    /// cref="PeerReply.HeldValue"/>. For receivers that know <see cref="Many"/>.
    /// </summary>
    public sealed record ReadValue(Key Key) : OfKey(Key)
    {
        internal override FrameType Type => FrameType.ReadValue;

        internal override string SpanName => "replica.read";

        internal static PeerRequest Parse(ref ByteReader from) => new ReadValue(from.Key());
    }

    /// <summary>
    /// Asks for the dot of the last write of a key that an owner has. Answered by <see cref="PeerReply.LastWrite"/>.
    /// </summary>
    public sealed record ReadLast(Key Key) : OfKey(Key)
    {
        /// <summary>
        /// The id of the notice that the request leaves at the owner, unless a round holds the key; 0 for none. A notice announces a plain
        /// write, so that a leader's round waits for that write before it reads the key (docs/protocols/holds.md).
        /// </summary>
        public ulong Notice { get; init; }

        internal override FrameType Type => Notice == 0 ? FrameType.ReadLast : FrameType.ReadLastInOrder;

        internal override string SpanName => "replica.read";

        internal override void Write(FrameWriter to)
        {
            to.Key(Key);
            WriteNotice(to, Notice);
        }

        internal static PeerRequest Parse(ref ByteReader from) => new ReadLast(from.Key());

        internal static PeerRequest ParseInOrder(ref ByteReader from) => new ReadLast(from.Key()) { Notice = ReadNotice(ref from) };
    }

    /// <summary>
    /// Asks a stand-in for the hints that it keeps of a key for the owners. Answered by <see cref="PeerReply.Held"/>, which says nothing if
    /// it holds nothing.
    /// </summary>
    public sealed record ReadKept(Key Key) : OfKey(Key)
    {
        internal override FrameType Type => FrameType.ReadKept;

        internal override string SpanName => "standin.read";

        internal static PeerRequest Parse(ref ByteReader from) => new ReadKept(from.Key());
    }

    /// <summary>
    /// Asks an owner to hold a key for a leader's round, and then to read it. While a key is held, plain requests for it go through the
    /// leader (docs/protocols/holds.md). Answered as <see cref="ReadDigest"/> is, or, if it <paramref name="Fetches"/>, as a
    /// <see cref="ReadContainer"/> among <see cref="Many"/>.
    /// </summary>
    public sealed record HoldKey(Key Key, HoldName Hold, bool Fetches) : OfKey(Key)
    {
        internal override FrameType Type => FrameType.HoldKey;

        internal override long PayloadBound => Key.Length + 32;

        internal override string SpanName => "replica.read";

        internal override void Write(FrameWriter frame)
        {
            var to = new ByteWriter(frame);
            to.Key(Key);
            to.U64(Hold.Round);
            to.Ballot(Hold.Ballot);
            to.Bool(Fetches);
        }

        internal static PeerRequest Parse(ref ByteReader from) =>
            new HoldKey(from.Key(), new HoldName(ReadRound(ref from), from.Ballot()), from.Bool());
    }

    private static ulong ReadRound(ref ByteReader from)
    {
        var round = from.U64();
        from.Require(round != 0);
        return round;
    }
}

/// <content>The replies that show a copy.</content>
internal abstract partial record PeerReply
{
    /// <summary>An answer about an owner's copy of a key.</summary>
    internal abstract record OfCopy : PeerReply
    {
        /// <summary>The hold state of the key at the owner while the copy was read: whether a leader's round had reserved it.</summary>
        public HoldState Hold { get; init; }

        private protected void WriteWithHold(FrameWriter to, bool flag) => to.U8((byte)((flag ? 1 : 0) | ((int)Hold << 1)));

        private protected static bool ReadWithHold(ref ByteReader from, out HoldState hold)
        {
            var both = from.U8(max: ((int)HoldState.Unsure << 1) | 1);
            hold = (HoldState)(both >> 1);
            return (both & 1) != 0;
        }
    }

    /// <summary>The container that an owner holds of a key. <paramref name="Unknowing"/>: its disk may have lost some of it.</summary>
    public sealed record Held(Container Container, bool Unknowing) : OfCopy
    {
        internal override FrameType Type => FrameType.Held;

        internal override long PayloadBound => 1 + (long)ContainerCodec.SizeOf(Container);

        internal override void Write(FrameWriter to)
        {
            WriteWithHold(to, Unknowing);
            to.Container(Container);
        }

        internal static PeerReply Parse(ref ByteReader from)
        {
            var unknowing = ReadWithHold(ref from, out var hold);
            return new Held(from.Container(), unknowing) { Hold = hold };
        }
    }

    /// <summary>The digest of an owner's copy of a key. <paramref name="Unknowing"/>: its disk may have lost some of it.</summary>
    public sealed record HeldDigest(ulong Digest, bool Unknowing) : OfCopy
    {
        internal override FrameType Type => FrameType.HeldDigest;

        internal override long PayloadBound => Small;

        internal override void Write(FrameWriter to)
        {
            to.U64(Digest);
            WriteWithHold(to, Unknowing);
        }

        internal static PeerReply Parse(ref ByteReader from) =>
            new HeldDigest(from.U64(), ReadWithHold(ref from, out var hold)) { Hold = hold };
    }

    /// <summary>
    /// The value that an owner shows where the last write wins; null if it shows none. <paramref name="Digest"/>: of all that it holds.
    /// </summary>
    public sealed record HeldValue(ulong Digest, ReadOnlyMemory<byte>? Value) : OfCopy
    {
        internal override FrameType Type => FrameType.HeldValue;

        internal override long PayloadBound => Small + (Value?.Length ?? 0);

        internal override void Write(FrameWriter to)
        {
            to.U64(Digest);
            WriteWithHold(to, Value is not null);
            if (Value is { } value)
            {
                to.Bytes(value.Span);
            }
        }

        internal static PeerReply Parse(ref ByteReader from)
        {
            var digest = from.U64();
            var hasValue = ReadWithHold(ref from, out var hold);
            return new HeldValue(digest, hasValue ? from.Bytes() : default(ReadOnlyMemory<byte>?)) { Hold = hold };
        }
    }

    /// <summary>
    /// The highest dot among the live values that an owner holds, deletes included; none if it holds nothing. <paramref name="Unknowing"/>:
    /// its disk may have lost some of it.
    /// </summary>
    public sealed record LastWrite(Dot Dot, bool Unknowing) : OfCopy
    {
        /// <summary>The digest of the copy, if the question had a notice; otherwise 0.</summary>
        public ulong Digest { get; init; }

        /// <summary>
        /// The owner's mark (the clock reading up to which it refuses new writes), which the new dot has to exceed, if the question had a
        /// notice; otherwise 0.
        /// </summary>
        public HybridTime Mark { get; init; }

        internal override FrameType Type => Digest == 0 && Mark == default ? FrameType.LastWrite : FrameType.LastWriteInOrder;

        internal override long PayloadBound => Small + 16;

        internal override void Write(FrameWriter to)
        {
            to.Dot(Dot);
            WriteWithHold(to, Unknowing);
            if (Type == FrameType.LastWriteInOrder)
            {
                to.U64(Digest);
                to.U64(Mark.Value);
            }
        }

        internal static PeerReply Parse(ref ByteReader from) =>
            new LastWrite(from.Dot(), ReadWithHold(ref from, out var hold)) { Hold = hold };

        internal static PeerReply ParseInOrder(ref ByteReader from) =>
            new LastWrite(from.Dot(), ReadWithHold(ref from, out var hold))
            {
                Hold = hold,
                Digest = from.U64(),
                Mark = new HybridTime(from.U64()),
            };
    }
}
