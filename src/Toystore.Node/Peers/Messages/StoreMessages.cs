using Toystore.Core;
using Toystore.Core.Bytes;
using Toystore.Core.Versions;
using Toystore.Storage;

namespace Toystore.Node.Peers.Messages;

/// <content>The requests to store a copy or a hint.</content>
internal abstract partial record PeerRequest
{
    /// <summary>
    /// Asks the receiver to merge a container into its copy. Answered by <see cref="PeerReply.Stored"/> or <see cref="PeerReply.Refused"/>.
    /// <paramref name="TellHigher"/>: say which higher dot the container does not cover (last-write-wins). <paramref name="Completes"/>:
    /// the container was merged from enough owners that a receiver whose disk may have lost the key can trust its copy again.
    /// </summary>
    public sealed record Store(Key Key, Container Container, Durability Durability, bool TellHigher, bool Completes) : PeerRequest
    {
        /// <summary>The owner for which the receiver keeps the container as a hint; none if it is for the receiver's own copy.</summary>
        public NodeId For { get; init; }

        /// <summary>True if the receiver stands in for that owner, and so counts towards W.</summary>
        public bool Counts { get; init; }

        /// <summary>The dot of the new write; none if the request only copies existing versions.</summary>
        public Dot Newest { get; init; }

        /// <summary>
        /// The receiver's stamp as the sender knew it before it read the container; 0 if unknown. A member changes its stamp when copies in
        /// flight may be too old to accept unchecked.
        /// </summary>
        public ulong Stamp { get; init; }

        /// <summary>
        /// True if the container comes from the store of a former member, and so may be outdated. A receiver that has not heard a mark yet
        /// cannot judge that, and answers later.
        /// </summary>
        public bool IsOffer { get; init; }

        /// <inheritdoc cref="Many.IsBackground"/>
        public bool IsBackground { get; init; }

        internal override FrameType Type => FrameType.Store;

        internal override long PayloadBound => Key.Length + 40 + (long)ContainerCodec.SizeOf(Container);

        internal override string SpanName => For == default ? "replica.write" : "standin.write";

        internal override void Write(FrameWriter to)
        {
            to.Key(Key);
            to.U8((byte)Durability);
            to.U8(
                (byte)(
                    (TellHigher ? Has.TellHigher : 0)
                    | (Completes ? Has.Completes : 0)
                    | (For != default ? Has.For : 0)
                    | (Counts ? Has.Counts : 0)
                    | (Newest != default ? Has.Newest : 0)
                    | (Stamp != 0 ? Has.Stamp : 0)
                    | (IsOffer ? Has.IsOffer : 0)
                )
            );
            if (For != default)
            {
                to.U64(For.Value);
            }

            if (Newest != default)
            {
                to.Dot(Newest);
            }

            if (Stamp != 0)
            {
                to.U64(Stamp);
            }

            to.Container(Container);
        }

        internal static PeerRequest Parse(ref ByteReader from)
        {
            var key = from.Key();
            var durability = (Durability)from.U8((int)Durability.Os);
            var has = (Has)from.U8(max: (2 * (int)Has.IsOffer) - 1);
            var target = has.HasFlag(Has.For) ? new NodeId(from.U64()) : default;
            var newest = has.HasFlag(Has.Newest) ? from.Dot() : default;
            var stamp = has.HasFlag(Has.Stamp) ? from.U64() : 0;
            from.Require(
                has.HasFlag(Has.For) == (target != default)
                    && has.HasFlag(Has.Newest) == (newest != default)
                    && has.HasFlag(Has.Stamp) == (stamp != 0)
            );
            return new Store(key, from.Container(), durability, has.HasFlag(Has.TellHigher), has.HasFlag(Has.Completes))
            {
                For = target,
                Counts = has.HasFlag(Has.Counts),
                Newest = newest,
                Stamp = stamp,
                IsOffer = has.HasFlag(Has.IsOffer),
            };
        }

        [Flags]
        private enum Has : byte
        {
            TellHigher = 1,
            Completes = 2,
            For = 4,
            Counts = 8,
            Newest = 16,
            Stamp = 32,
            IsOffer = 64,
        }
    }

    /// <summary>
    /// Asks when the sender may deliver a number of hints with a total size. <paramref name="Share"/>: the share of its full pace at which
    /// the sender's background work may run, in 64ths. Answered by <see cref="PeerReply.Room"/>.
    /// </summary>
    public sealed record AskRoom(int Hints, long Bytes, byte Share) : PeerRequest
    {
        internal override FrameType Type => FrameType.AskRoom;

        internal override void Write(FrameWriter to)
        {
            to.I32(Hints);
            to.I64(Bytes);
            to.U8(Share);
        }

        internal static PeerRequest Parse(ref ByteReader from) => new AskRoom(from.I32(), from.I64(), from.U8());
    }
}

/// <content>The replies to requests to store.</content>
internal abstract partial record PeerReply
{
    /// <summary>
    /// The container is merged and kept, as durably as was asked. <paramref name="Higher"/>: the highest live reading that the container
    /// did not cover, 0 if none or not asked.
    /// </summary>
    public sealed record Stored(HybridTime Higher) : PeerReply
    {
        private static readonly Stored NothingHigher = new(default(HybridTime));

        internal override FrameType Type => FrameType.Stored;

        internal override long PayloadBound => Small;

        internal override void Write(FrameWriter to) => to.U64(Higher.Value);

        internal static PeerReply Parse(ref ByteReader from)
        {
            var higher = from.U64();
            return higher == 0 ? NothingHigher : new Stored(new HybridTime(higher));
        }
    }

    /// <summary>
    /// The write is not stored: its dot is not above <paramref name="Mark"/>. Its coordinator advances its clock to the mark, and mints
    /// another dot.
    /// </summary>
    public sealed record TooLow(HybridTime Mark) : PeerReply
    {
        internal override FrameType Type => FrameType.TooLow;

        internal override long PayloadBound => Small;

        internal override void Write(FrameWriter to) => to.U64(Mark.Value);

        internal static PeerReply Parse(ref ByteReader from) => new TooLow(new HybridTime(from.U64()));
    }

    /// <summary>
    /// The copy is not stored: it contains an old version, and the sender read it before the receiver last changed its stamp. The sender
    /// takes the receiver's <paramref name="Stamp"/>, reads again, and sends what it holds then.
    /// </summary>
    public sealed record Stale(ulong Stamp) : PeerReply
    {
        internal override FrameType Type => FrameType.Stale;

        internal override long PayloadBound => Small;

        internal override void Write(FrameWriter to) => to.U64(Stamp);

        internal static PeerReply Parse(ref ByteReader from) => new Stale(from.U64());
    }

    /// <summary>
    /// If <paramref name="Granted"/>, the hints may be sent after <paramref name="Wait"/>. Otherwise the sender asks again after that time.
    /// </summary>
    public sealed record Room(bool Granted, TimeSpan Wait) : PeerReply
    {
        internal override FrameType Type => FrameType.Room;

        internal override long PayloadBound => Small;

        internal override void Write(FrameWriter to)
        {
            to.Bool(Granted);
            to.I64(Wait.Ticks);
        }

        internal static PeerReply Parse(ref ByteReader from) => new Room(from.Bool(), TimeSpan.FromTicks(from.I64()));
    }
}
