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

        /// <summary>
        /// True if the write must directly follow the versions that it has seen: it is refused if somebody has written a value that the
        /// container has not seen.
        /// </summary>
        public bool IsNext { get; init; }

        /// <summary>
        /// The id of the notice (<see cref="ReadLast.Notice"/>) that the write ends, if the receiver has it. Unless it is 0, the answer
        /// says whether the copy counts.
        /// </summary>
        public ulong Notice { get; init; }

        /// <inheritdoc cref="Many.IsBackground"/>
        public bool IsBackground { get; init; }

        internal override FrameType Type => Notice == 0 ? FrameType.Store : FrameType.StoreInOrder;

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
                    | (IsNext ? Has.IsNext : 0)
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
            WriteNotice(to, Notice);
        }

        internal static PeerRequest ParseInOrder(ref ByteReader from) => (Store)Parse(ref from) with { Notice = ReadNotice(ref from) };

        internal static PeerRequest Parse(ref ByteReader from)
        {
            var key = from.Key();
            var durability = (Durability)from.U8((int)Durability.Os);
            var has = (Has)from.U8();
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
                IsNext = has.HasFlag(Has.IsNext),
            };
        }

        // All bits are taken: another one needs a new version of the protocol, with 16 of them.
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
            IsNext = 128,
        }
    }

    /// <summary>
    /// Brings a new write of a batch to an owner, as the bytes of a container with one version: a <see cref="Store"/> for which neither
    /// side has to create that container. For receivers that know <see cref="Many"/>.
    /// </summary>
    public sealed record StorePlain(Key Key, ReadOnlyMemory<byte> Container, Durability Durability) : OfKey(Key)
    {
        /// <inheritdoc cref="Store.Notice"/>
        public ulong Notice { get; init; }

        internal override FrameType Type => Notice == 0 ? FrameType.StorePlain : FrameType.StorePlainInOrder;

        internal override long PayloadBound => Key.Length + Container.Length;

        internal override string SpanName => "replica.write";

        /// <summary>Returns the general form, without the notice; null if the bytes are not a container with one version.</summary>
        public Store? ToStore() =>
            ContainerCodec.TryRead(Container, out var container, out var length)
            && length == Container.Length
            && container.Siblings is [var only]
                ? new Store(Key, container, Durability, TellHigher: false, Completes: false) { Newest = only.Dot }
                : null;

        internal override void Write(FrameWriter to)
        {
            to.Key(Key);
            to.Bytes(Container.Span);
            to.U8((byte)Durability);
            WriteNotice(to, Notice);
        }

        internal static PeerRequest ParseInOrder(ref ByteReader from) =>
            new StorePlain(from.Key(), from.Bytes(), (Durability)from.U8((int)Durability.Os)) { Notice = ReadNotice(ref from) };

        internal static PeerRequest Parse(ref ByteReader from) =>
            new StorePlain(from.Key(), from.Bytes(), (Durability)from.U8((int)Durability.Os));
    }

    /// <summary>Ends the notice that a <see cref="ReadLast"/> has left. Answered by <see cref="PeerReply.Here"/>.</summary>
    public sealed record Withdraw(Key Key, ulong Notice) : OfKey(Key)
    {
        internal override FrameType Type => FrameType.Withdraw;

        internal override void Write(FrameWriter to)
        {
            to.Key(Key);
            to.U64(Notice);
        }

        internal static PeerRequest Parse(ref ByteReader from) => new Withdraw(from.Key(), from.U64());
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

    private static void WriteNotice(FrameWriter to, ulong notice)
    {
        if (notice != 0)
        {
            to.U64(notice);
        }
    }

    private static ulong ReadNotice(ref ByteReader from)
    {
        var notice = from.U64();
        from.Require(notice != 0);
        return notice;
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
        private static readonly Stored IfPrompt = NothingHigher with { Counts = CopyCounts.IfPrompt };
        private static readonly Stored Uncounted = NothingHigher with { Counts = CopyCounts.No };

        /// <summary>The owner's verdict on its copy, if the request had a notice. Such a request does not ask for a higher dot.</summary>
        public CopyCounts Counts { get; private init; }

        /// <summary>Returns the answer with a verdict.</summary>
        public static Stored Of(CopyCounts counts) =>
            counts switch
            {
                CopyCounts.Yes => NothingHigher,
                CopyCounts.IfPrompt => IfPrompt,
                _ => Uncounted,
            };

        internal override FrameType Type => Counts == CopyCounts.Yes ? FrameType.Stored : FrameType.StoredInDoubt;

        internal override long PayloadBound => Small;

        internal override void Write(FrameWriter to)
        {
            if (Counts == CopyCounts.Yes)
            {
                to.U64(Higher.Value);
            }
            else
            {
                to.Bool(Counts == CopyCounts.IfPrompt);
            }
        }

        internal static PeerReply ParseInDoubt(ref ByteReader from) => from.Bool() ? IfPrompt : Uncounted;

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

/// <summary>An owner's verdict on whether a plain write that it has stored is ordered with the rounds that it took part in.</summary>
internal enum CopyCounts : byte
{
    /// <summary>The write's notice has stood until now, or no round has held a key of the slot here.</summary>
    Yes,

    /// <summary>The key is free, and has no higher dot. A hold can expire, so this counts only within one request timeout.</summary>
    IfPrompt,

    /// <summary>A round may have missed the write.</summary>
    No,
}
