using Toystore.Core;
using Toystore.Core.Agreement;
using Toystore.Core.Bytes;
using Toystore.Core.Healing;
using Toystore.Core.Placement;
using Toystore.Core.Versions;
using Toystore.Storage;

namespace Toystore.Node.Peers.Messages;

/// <summary>
/// A question or an order of one node to another. Each message says how it travels: the type of its frame, its payload, and how to read
/// that (<c>Parse</c>), which <see cref="MessageTable"/> lists.
/// </summary>
internal abstract partial record PeerRequest
{
    private PeerRequest() { }

    /// <summary>The type of the frame that carries it.</summary>
    internal abstract FrameType Type { get; }

    /// <summary>
    /// An upper bound for what the payload has in bytes beyond the first 16, some dozens too high at most where there is little text.
    /// </summary>
    internal virtual long PayloadBound => 0;

    /// <summary>An upper bound for the frame of the request, in bytes.</summary>
    internal long SizeBound => FrameFormat.OverheadBytes + FrameFormat.MomentBytes + 16 + PayloadBound;

    /// <summary>The name of the span that follows it for a client; null for what nodes ask on their own account.</summary>
    internal virtual string? SpanName => null;

    /// <summary>The cluster level that its values need (<see cref="ClusterLevel"/>).</summary>
    internal virtual int Level => ClusterLevel.First;

    /// <summary>Returns a request that a peer of this version knows, and that asks for as much as this one.</summary>
    internal PeerRequest Within(ushort version) =>
        this switch
        {
            ReadLast(var key) when version < FrameFormat.VersionOfLastWrites => new ReadContainer(key),
            RunJobs { AcceptsStale: true } jobs when version < FrameFormat.VersionOfStaleReads => jobs with { AcceptsStale = false },
            _ => this,
        };

    /// <summary>Writes the payload.</summary>
    internal virtual void Write(FrameWriter to) { }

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

    /// <summary>A request that begins with a key, and mostly consists of it.</summary>
    internal abstract record OfKey(Key Key) : PeerRequest
    {
        internal override long PayloadBound => Key.Length;

        internal override void Write(FrameWriter to) => to.Key(Key);
    }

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
    /// Asks which write of a key is the last that an owner holds. Answered by <see cref="PeerReply.LastWrite"/>, or by
    /// <see cref="PeerReply.Held"/> from a release that does not have this request.
    /// </summary>
    public sealed record ReadLast(Key Key) : OfKey(Key)
    {
        /// <summary>The name of the notice that the question leaves, unless the key is held; 0 for none.</summary>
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
    /// Asks what a member keeps of a key for others. Answered by <see cref="PeerReply.Held"/>, which says nothing if it holds nothing.
    /// </summary>
    public sealed record ReadKept(Key Key) : OfKey(Key)
    {
        internal override FrameType Type => FrameType.ReadKept;

        internal override string SpanName => "standin.read";

        internal static PeerRequest Parse(ref ByteReader from) => new ReadKept(from.Key());
    }

    /// <summary>
    /// Has a container merged into what the receiver holds. Answered by <see cref="PeerReply.Stored"/> or <see cref="PeerReply.Refused"/>.
    /// <paramref name="TellHigher"/>: say which higher dot the container does not cover (last-write-wins). <paramref name="Completes"/>:
    /// the container was merged from so many owners that an owner who did not know the key knows it again.
    /// </summary>
    public sealed record Store(Key Key, Container Container, Durability Durability, bool TellHigher, bool Completes) : PeerRequest
    {
        /// <summary>The owner for whom a member that is no owner keeps it; none where it is for the receiver's own copy.</summary>
        public NodeId For { get; init; }

        /// <summary>True if it is kept in the place of that owner, and so counts towards W.</summary>
        public bool Counts { get; init; }

        /// <summary>The dot of the new write that it brings, if it does; none for a copy of what is there already.</summary>
        public Dot Newest { get; init; }

        /// <summary>The receiver's stamp, as its sender knew it before it read what is sent; 0 if it did not.</summary>
        public ulong Stamp { get; init; }

        /// <summary>
        /// True if it comes from the store of a former member, for which nobody vouches: a receiver that has not heard a mark cannot judge
        /// it, and answers later.
        /// </summary>
        public bool IsOffer { get; init; }

        /// <summary>True if it may only come next: refused where somebody has written a value that the container has not seen.</summary>
        public bool IsNext { get; init; }

        /// <summary>
        /// The name of the notice that the write ends, if the receiver has it. Unless it is 0, the answer says whether the copy counts.
        /// </summary>
        public ulong Notice { get; init; }

        internal override FrameType Type => Notice == 0 ? FrameType.Store : FrameType.StoreInOrder;

        internal override long PayloadBound => Key.Length + 40 + (long)ContainerCodec.SizeOf(Container);

        internal override string SpanName => For == default ? "replica.write" : "standin.write";

        internal override int Level => Container.Level;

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

    /// <summary>
    /// Requests that travel together: <see cref="ReadValue"/>, <see cref="ReadDigest"/>, <see cref="ReadLast"/>, <see cref="Store"/>,
    /// <see cref="StorePlain"/>, <see cref="StoreTogether"/> and <see cref="CoordinateWrite"/>. Each is judged by itself. Answered by
    /// <see cref="PeerReply.Many"/>.
    /// </summary>
    public sealed record Many(PeerRequest[] Each) : PeerRequest
    {
        internal override FrameType Type => FrameType.AskMany;

        internal override long PayloadBound
        {
            get
            {
                var bound = 0L;
                foreach (var request in Each)
                {
                    bound += 1 + 16 + request.PayloadBound;
                }

                return bound;
            }
        }

        internal override string? SpanName => Each[0].SpanName;

        internal override int Level => Each.Max(static request => request.Level);

        internal override void Write(FrameWriter to)
        {
            to.U16((ushort)Each.Length);
            foreach (var request in Each)
            {
                to.U8((byte)request.Type);
                request.Write(to);
            }
        }

        internal static PeerRequest? Parse(ref ByteReader from)
        {
            var each = new PeerRequest[from.Parts()];
            for (var index = 0; index < each.Length; index++)
            {
                var type = (FrameType)from.U8();
                if (
                    type
                        is not (
                            FrameType.ReadValue
                            or FrameType.HoldKey
                            or FrameType.ReadContainer
                            or FrameType.ReadDigest
                            or FrameType.ReadLast
                            or FrameType.ReadLastInOrder
                            or FrameType.StorePlainInOrder
                            or FrameType.Withdraw
                            or FrameType.Store
                            or FrameType.StorePlain
                            or FrameType.StoreTogether
                            or FrameType.CoordinateWrite
                        )
                    || MessageTable.Request(type)!.Read(ref from) is not { } request
                )
                {
                    return null;
                }

                each[index] = request;
            }

            return each.Length > 0 ? new Many(each) : null;
        }
    }

    /// <summary>Has a read coordinated for a client of the sender. Answered by <see cref="PeerReply.Read"/>.</summary>
    public sealed record CoordinateRead(Key Key, ReadOptions Options) : PeerRequest
    {
        internal override FrameType Type => FrameType.CoordinateRead;

        internal override long PayloadBound => Key.Length + 32;

        internal override string SpanName => "coordinate.read";

        internal override void Write(FrameWriter to)
        {
            to.Key(Key);
            OutcomeCodec.Write(to, Options);
        }

        internal static PeerRequest Parse(ref ByteReader from) => new CoordinateRead(from.Key(), OutcomeCodec.ReadOptions(ref from));
    }

    /// <summary>
    /// Has a write coordinated, or a delete if there is no value, for a client of the sender. Answered by <see cref="PeerReply.Written"/>.
    /// </summary>
    public sealed record CoordinateWrite(Key Key, Value? Value, WriteOptions Options) : PeerRequest
    {
        /// <summary>The options of writes that may be carried out together, where the last write wins.</summary>
        public static readonly WriteOptions Plain = new() { Policy = ConflictPolicy.LastWriteWins };

        private static readonly WriteOptions PlainExpected = Plain with { Order = WriteOrder.Expected };
        private static readonly WriteOptions PlainRequired = Plain with { Order = WriteOrder.Required };

        /// <summary>Returns <see cref="Plain"/> with an order, if batches have that order.</summary>
        public static WriteOptions PlainIn(WriteOrder order) =>
            order switch
            {
                WriteOrder.Expected => PlainExpected,
                WriteOrder.Required => PlainRequired,
                _ => Plain,
            };

        /// <summary>True if the write may be carried out together with others.</summary>
        public bool IsPlain => Options == PlainIn(Options.Order) && Value is { ContentType: null, ContentEncoding: null };

        internal override FrameType Type => FrameType.CoordinateWrite;

        internal override long PayloadBound =>
            Key.Length
            + OutcomeCodec.SizeBound(Options)
            + (Value is { } value ? OutcomeCodec.SizeBound(value) : 0)
            + (Options.Update is { } update ? UpdateCodec.SizeBound(update) : 0);

        internal override string SpanName => "coordinate.write";

        internal override int Level =>
            Options.Order != WriteOrder.Preferred ? ClusterLevel.OfOneOrder
            : Value?.ContentEncoding is not null || Options.Update is Update.Swap { By.ContentEncoding: not null }
                ? ClusterLevel.OfContentEncodings
            : ClusterLevel.First;

        internal override void Write(FrameWriter to)
        {
            to.Key(Key);
            OutcomeCodec.Write(to, Options);
            to.Bool(Value is not null);
            if (Value is { } value)
            {
                OutcomeCodec.Write(to, value);
            }

            to.U8((byte)((Options.Update is null ? 0 : 1) | ((int)Options.Order << 1)));
            if (Options.Update is { } update)
            {
                UpdateCodec.Write(to, update);
            }
        }

        internal static PeerRequest Parse(ref ByteReader from)
        {
            var key = from.Key();
            var options = OutcomeCodec.WriteOptions(ref from);
            Value? value = from.Bool() ? OutcomeCodec.Value(ref from) : null;
            var flags = from.U8(max: ((int)WriteOrder.None << 1) | 1);
            options = flags > 1 ? options with { Order = (WriteOrder)(flags >> 1) } : options;
            return new CoordinateWrite(key, value, (flags & 1) != 0 ? options with { Update = UpdateCodec.Read(ref from) } : options);
        }
    }

    /// <summary>
    /// Asks for the keys with a prefix that the receiver holds, from right after <paramref name="After"/> in slot <paramref name="First"/>
    /// on, or from its beginning if that is null. Answered by <see cref="PeerReply.Keys"/>.
    /// </summary>
    public sealed record ScanKeys(ReadOnlyMemory<byte> Prefix, Slot First, Key? After, int Limit) : PeerRequest
    {
        /// <summary>
        /// The lowest hash of a key in the first slot, where there is no key to go on after. Its lowest bit says that keys are not wanted
        /// that show no value.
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
            var (prefix, first) = (from.Bytes(), from.Slot());
            Key? after = from.Bool() ? from.Key() : default(Key?);
            return new ScanKeys(prefix, first, after, from.I32()) { From = new KeyHash(from.U64()) };
        }
    }

    /// <summary>
    /// Asks for the keys with a prefix that the receiver holds and that show a value, in order of their bytes, from <paramref name="From"/>
    /// on. Of those that are the same up to the first delimiter after the prefix, only the first one is wanted. Answered by <see
    /// cref="PeerReply.Keys"/>. Only for clusters in which all members know it, from <see cref="ClusterLevel.OfReplacing"/> on.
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

    /// <summary>
    /// Brings a message to those who listen to its channel at the receiver. Answered by <see cref="PeerReply.Published"/>; releases that do
    /// not know it have no listeners.
    /// </summary>
    public sealed record Publish(ChannelKind Kind, ReadOnlyMemory<byte> Channel, ReadOnlyMemory<byte> Message) : PeerRequest
    {
        internal override FrameType Type => FrameType.Publish;

        internal override long PayloadBound => 16L + Channel.Length + Message.Length;

        internal override void Write(FrameWriter to)
        {
            to.U8((byte)Kind);
            to.Bytes(Channel.Span);
            to.Bytes(Message.Span);
        }

        internal static PeerRequest Parse(ref ByteReader from) => new Publish(from.ChannelKind(), from.Bytes(), from.Bytes());
    }

    /// <summary>Asks for changes of watched keys (docs/protocols/watch.md). Answered by <see cref="PeerReply.Watch"/>.</summary>
    public sealed record Watch(ReadOnlyMemory<byte> Message) : PeerRequest
    {
        internal override FrameType Type => FrameType.AskWatch;

        internal override long PayloadBound => 4L + Message.Length;

        internal override void Write(FrameWriter to) => to.Bytes(Message.Span);

        internal static PeerRequest Parse(ref ByteReader from) => new Watch(from.Bytes());
    }

    /// <summary>
    /// Passes on the sources of scripts. Answered by <see cref="PeerReply.Scripts"/>; releases that do not know it keep none.
    /// </summary>
    public sealed record Scripts(ScriptAction Action, ReadOnlyMemory<byte> Source) : PeerRequest
    {
        internal override FrameType Type => FrameType.AskScripts;

        internal override long PayloadBound => 16L + Source.Length;

        internal override void Write(FrameWriter to)
        {
            to.U8((byte)Action);
            to.Bytes(Source.Span);
        }

        internal static PeerRequest Parse(ref ByteReader from) => new Scripts((ScriptAction)from.U8((int)ScriptAction.List), from.Bytes());
    }

    /// <summary>
    /// Asks how many listen to each of these channels at the receiver; without <paramref name="Names"/>, to each that matches the pattern.
    /// Answered by <see cref="PeerReply.Channels"/>.
    /// </summary>
    public sealed record AskChannels(ChannelKind Kind, ReadOnlyMemory<byte> Pattern, IReadOnlyList<ReadOnlyMemory<byte>> Names)
        : PeerRequest
    {
        internal override FrameType Type => FrameType.AskChannels;

        internal override long PayloadBound => 16L + Pattern.Length + Names.Sum(static name => 4L + name.Length);

        internal override void Write(FrameWriter to)
        {
            to.U8((byte)Kind);
            to.Bytes(Pattern.Span);
            to.U32((uint)Names.Count);
            foreach (var name in Names)
            {
                to.Bytes(name.Span);
            }
        }

        internal static PeerRequest Parse(ref ByteReader from)
        {
            var (kind, pattern) = (from.ChannelKind(), from.Bytes());
            var names = new ReadOnlyMemory<byte>[from.Length(bytesEach: 4)];
            for (var index = 0; index < names.Length && !from.HasFailed; index++)
            {
                names[index] = from.Bytes();
            }

            return new AskChannels(kind, pattern, names);
        }
    }

    /// <summary>
    /// Asks when hints may be sent, of so many bytes together. The sender's clients leave background work <paramref name="Share"/> 64ths of
    /// its pace (64: all). Answered by <see cref="PeerReply.Room"/>.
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

    /// <summary>Asks how a node is. Answered by <see cref="PeerReply.Status"/>.</summary>
    public sealed record HowAreYou : PeerRequest
    {
        /// <summary>The only instance.</summary>
        public static readonly HowAreYou Instance = new();

        internal override FrameType Type => FrameType.HowAreYou;
    }

    /// <summary>
    /// Asks whether a node is there. Answered by <see cref="PeerReply.Here"/>, by nothing but the membership of the node that was meant.
    /// </summary>
    public sealed record Probe : PeerRequest
    {
        /// <summary>The only instance.</summary>
        public static readonly Probe Instance = new();

        internal override FrameType Type => FrameType.Probe;
    }

    /// <summary>
    /// Tells whom the sender knows, and asks for the same. Bytes that only membership understands. Answered by
    /// <see cref="PeerReply.Members"/>.
    /// </summary>
    public sealed record ExchangeMembers(ReadOnlyMemory<byte> Table) : PeerRequest
    {
        internal override FrameType Type => FrameType.ExchangeMembers;

        internal override long PayloadBound => Table.Length;

        internal override void Write(FrameWriter to) => to.Bytes(Table.Span);

        internal static PeerRequest Parse(ref ByteReader from) => new ExchangeMembers(from.Bytes());
    }

    /// <summary>
    /// Brings an order about the keys of the cluster: a <see cref="Core.Membership.KeyOrder"/>, sealed. Answered by
    /// <see cref="PeerReply.KeyLetter"/>.
    /// </summary>
    public sealed record KeyLetter(ReadOnlyMemory<byte> Letter) : PeerRequest
    {
        internal override FrameType Type => FrameType.AskKeys;

        internal override long PayloadBound => Letter.Length;

        internal override void Write(FrameWriter to) => to.Bytes(Letter.Span);

        internal static PeerRequest Parse(ref ByteReader from) => new KeyLetter(from.Bytes());
    }

    /// <summary>
    /// Brings a question about floors and what owners lack: a <see cref="RoundsRequest"/>. Answered by <see cref="PeerReply.Rounds"/>.
    /// </summary>
    public sealed record Rounds(ReadOnlyMemory<byte> Message) : PeerRequest
    {
        internal override FrameType Type => FrameType.AskRounds;

        internal override long PayloadBound => Message.Length;

        internal override void Write(FrameWriter to) => to.Bytes(Message.Span);

        internal static PeerRequest Parse(ref ByteReader from) => new Rounds(from.Bytes());
    }

    /// <summary>
    /// Asks how a node's repairs go, of one slot if one is named. <paramref name="Begins"/>: and compares with all the others now. Answered
    /// by <see cref="PeerReply.Repair"/>, at once.
    /// </summary>
    public sealed record Repair(bool Begins, Slot? Slot) : PeerRequest
    {
        internal override FrameType Type => FrameType.AskRepair;

        internal override void Write(FrameWriter to)
        {
            to.Bool(Begins);
            to.Bool(Slot is not null);
            to.U16(Slot?.Index ?? 0);
        }

        internal static PeerRequest Parse(ref ByteReader from)
        {
            var (begins, isOfSlot, slot) = (from.Bool(), from.Bool(), from.Slot());
            return new Repair(begins, isOfSlot ? slot : null);
        }
    }

    /// <summary>
    /// Asks what a node remembers of the <paramref name="Last"/> so much time. Answered by <see cref="PeerReply.History"/>.
    /// </summary>
    public sealed record AskHistory(TimeSpan Last) : PeerRequest
    {
        internal override FrameType Type => FrameType.AskHistory;

        internal override void Write(FrameWriter to) => to.I64(Last.Ticks);

        internal static PeerRequest Parse(ref ByteReader from) => new AskHistory(TimeSpan.FromTicks(from.I64()));
    }

    /// <summary>
    /// Brings a <see cref="RegisterRequest"/> for a node's acceptor. Answered by <see cref="PeerReply.Register"/>, whatever topology either
    /// side has.
    /// </summary>
    public sealed record Register(ReadOnlyMemory<byte> Message) : PeerRequest
    {
        internal override FrameType Type => FrameType.AskRegister;

        internal override long PayloadBound => Message.Length;

        internal override void Write(FrameWriter to) => to.Bytes(Message.Span);

        internal static PeerRequest Parse(ref ByteReader from) => new Register(from.Bytes());
    }

    /// <summary>
    /// Tells the epoch of the sender's topology (0 of lineage 0: none), and asks for the receiver's. Answered by
    /// <see cref="PeerReply.Topology"/>.
    /// </summary>
    public sealed record AskTopology(Epoch Mine) : PeerRequest
    {
        internal override FrameType Type => FrameType.AskTopology;

        internal override void Write(FrameWriter to) => to.Epoch(Mine);

        internal static PeerRequest Parse(ref ByteReader from) => new AskTopology(from.Epoch());
    }

    /// <summary>
    /// Asks to be let into the cluster as this member. Answered by <see cref="PeerReply.Entered"/>, also to a node that is no member yet.
    /// </summary>
    public sealed record Enter(Member Member) : PeerRequest
    {
        internal override FrameType Type => FrameType.AskEntry;

        internal override long PayloadBound => MemberCodec.BytesMax;

        internal override void Write(FrameWriter to) => MemberCodec.Write(to, Member);

        internal static PeerRequest? Parse(ref ByteReader from) => MemberCodec.Read(ref from) is { } member ? new Enter(member) : null;
    }
}
