using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Toystore.Core;
using Toystore.Core.Agreement;
using Toystore.Core.Bytes;
using Toystore.Core.Placement;
using Toystore.Core.Versions;
using Toystore.Core.Voting;
using Toystore.Storage;

namespace Toystore.Node.Peers.Messages;

/// <summary>
/// The answer to a <see cref="PeerRequest"/>. Each says how it travels, as requests do; what is made at the sender and never sent goes as
/// <see cref="Failed"/>.
/// </summary>
internal abstract partial record PeerReply
{
    // The bound for payloads of a few numbers, which is not worth computing.
    private const long Small = 32;

    private PeerReply() { }

    /// <summary>The type of the frame that carries it.</summary>
    internal virtual FrameType Type => FrameType.Failed;

    /// <summary>An upper bound for the payload in bytes.</summary>
    internal virtual long PayloadBound => 3 * FrameFormat.DetailCharsMax;

    /// <summary>An upper bound for the frame of the reply, in bytes.</summary>
    internal long SizeBound => FrameFormat.OverheadBytes + 16 + PayloadBound;

    /// <summary>The cluster level that its values need (<see cref="ClusterLevel"/>).</summary>
    internal virtual int Level => ClusterLevel.First;

    /// <summary>Writes the payload.</summary>
    internal abstract void Write(FrameWriter to);

    /// <summary>An answer about an owner's copy of a key.</summary>
    internal abstract record OfCopy : PeerReply
    {
        /// <summary>The key's state among the owner's holds while the copy was read. Always free below level 7.</summary>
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

        internal override int Level => Container.Level;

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

    /// <summary>The digest of what an owner holds.</summary>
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

        /// <summary>The owner's mark, which the new dot has to exceed, if the question had a notice; otherwise 0.</summary>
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

        internal static PeerReply Parse(ref ByteReader from) =>
            from.U64() is var higher && higher == 0 ? NothingHigher : new Stored(new HybridTime(higher));
    }

    /// <summary>
    /// The container is not stored, for a reason of the owner's own (<see cref="StoreWrite"/> other than Done).
    /// <see cref="StoreWrite.Failed"/> means that it may be stored after all.
    /// </summary>
    public sealed record Refused(StoreWrite Reason, string Detail) : PeerReply
    {
        internal override FrameType Type => FrameType.Refused;

        internal override void Write(FrameWriter to)
        {
            to.U8((byte)Reason);
            to.Detail(Detail);
        }

        internal static PeerReply Parse(ref ByteReader from) => new Refused((StoreWrite)from.U8((int)StoreWrite.Overloaded), from.Text());
    }

    /// <summary>The answers to <see cref="PeerRequest.Many"/>, in the order of the requests.</summary>
    public sealed record Many(PeerReply[] Each) : PeerReply
    {
        internal override FrameType Type => FrameType.TellMany;

        internal override long PayloadBound
        {
            get
            {
                var bound = 0L;
                foreach (var reply in Each)
                {
                    bound += 1 + 16 + reply.PayloadBound;
                }

                return bound;
            }
        }

        internal override int Level => Each.Max(static reply => reply.Level);

        internal override void Write(FrameWriter to)
        {
            to.U16((ushort)Each.Length);
            foreach (var reply in Each)
            {
                to.U8((byte)reply.Type);
                reply.Write(to);
            }
        }

        internal static PeerReply? Parse(ref ByteReader from)
        {
            var each = new PeerReply[from.Parts()];
            for (var index = 0; index < each.Length; index++)
            {
                var type = (FrameType)from.U8();
                if (type == FrameType.TellMany || MessageTable.Reply(type)?.Read(ref from) is not { } reply)
                {
                    return null;
                }

                each[index] = reply;
            }

            return new Many(each);
        }
    }

    /// <summary>The outcome of a read that was coordinated for the sender's client.</summary>
    public sealed record Read(ReadOutcome Outcome) : PeerReply
    {
        internal override FrameType Type => FrameType.Read;

        internal override long PayloadBound => OutcomeCodec.SizeBound(Outcome);

        internal override int Level =>
            Outcome is ReadOutcome.Found found && found.Values.Any(static value => value.ContentEncoding is not null)
                ? ClusterLevel.OfContentEncodings
                : ClusterLevel.First;

        internal override void Write(FrameWriter to) => OutcomeCodec.Write(to, Outcome);

        internal static PeerReply? Parse(ref ByteReader from) =>
            OutcomeCodec.ReadOutcome(ref from) is { } outcome ? new Read(outcome) : null;
    }

    /// <summary>The outcome of a write that was coordinated for the sender's client.</summary>
    public sealed record Written(WriteOutcome Outcome) : PeerReply
    {
        internal override FrameType Type => FrameType.Written;

        internal override long PayloadBound => OutcomeCodec.SizeBound(Outcome);

        internal override int Level =>
            Outcome is WriteOutcome.Done { Update.Value.ContentEncoding: not null } ? ClusterLevel.OfContentEncodings : ClusterLevel.First;

        internal override void Write(FrameWriter to) => OutcomeCodec.Write(to, Outcome);

        internal static PeerReply? Parse(ref ByteReader from) =>
            OutcomeCodec.WriteOutcome(ref from) is { } outcome ? new Written(outcome) : null;
    }

    /// <summary>
    /// Keys in the order that was asked for, each with its container without the values' bytes. Everything up to <paramref name="Covered"/>
    /// is there, or everything, if that is null.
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

        internal override int Level => Page.Select(static held => held.Container.Level).DefaultIfEmpty(ClusterLevel.First).Max();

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
                var (key, unknowing) = (from.Key(), from.Bool());
                page[i] = new HeldKey(key, from.Container(), unknowing);
            }

            return new Keys(page, covered);
        }
    }

    /// <summary>The number of listeners that a node has given a message to.</summary>
    public sealed record Published(long Receivers) : PeerReply
    {
        internal override FrameType Type => FrameType.Published;

        internal override void Write(FrameWriter to) => to.I64(Receivers);

        internal static PeerReply Parse(ref ByteReader from) => new Published(from.I64());
    }

    /// <summary>Channels or patterns, with the numbers of their listeners at a node.</summary>
    public sealed record Channels(IReadOnlyList<ChannelCount> Each) : PeerReply
    {
        internal override FrameType Type => FrameType.Channels;

        internal override long PayloadBound => 8 + Each.Sum(static channel => 12L + channel.Name.Length);

        internal override void Write(FrameWriter to)
        {
            to.U32((uint)Each.Count);
            foreach (var channel in Each)
            {
                to.Bytes(channel.Name.Span);
                to.I64(channel.Listeners);
            }
        }

        internal static PeerReply Parse(ref ByteReader from)
        {
            var each = new ChannelCount[from.Length(bytesEach: 12)];
            for (var index = 0; index < each.Length && !from.HasFailed; index++)
            {
                each[index] = new ChannelCount(from.Bytes(), from.I64());
            }

            return new Channels(each);
        }
    }

    /// <summary>Changes of watched keys.</summary>
    public sealed record Watch(ReadOnlyMemory<byte> Message) : PeerReply
    {
        internal override FrameType Type => FrameType.TellWatch;

        internal override long PayloadBound => 4L + Message.Length;

        internal override void Write(FrameWriter to) => to.Bytes(Message.Span);

        internal static PeerReply Parse(ref ByteReader from) => new Watch(from.Bytes());
    }

    /// <summary>The sources of scripts; none unless they were asked for.</summary>
    public sealed record Scripts(IReadOnlyList<ReadOnlyMemory<byte>> Sources) : PeerReply
    {
        internal override FrameType Type => FrameType.TellScripts;

        internal override long PayloadBound => 8 + Sources.Sum(static source => 4L + source.Length);

        internal override void Write(FrameWriter to)
        {
            to.U32((uint)Sources.Count);
            foreach (var source in Sources)
            {
                to.Bytes(source.Span);
            }
        }

        internal static PeerReply Parse(ref ByteReader from)
        {
            var sources = new ReadOnlyMemory<byte>[from.Length(bytesEach: 4)];
            for (var index = 0; index < sources.Length && !from.HasFailed; index++)
            {
                sources[index] = from.Bytes();
            }

            return new Scripts(sources);
        }
    }

    /// <summary>The state of a node, by its own account.</summary>
    public sealed record Status(NodeStatus Node) : PeerReply
    {
        internal override FrameType Type => FrameType.Status;

        internal override long PayloadBound => 8 * FrameFormat.DetailCharsMax;

        internal override void Write(FrameWriter to) => WriteJson(to, Node, PeerJson.Default.NodeStatus);

        internal static PeerReply? Parse(ref ByteReader from) =>
            ReadJson(ref from, PeerJson.Default.NodeStatus) is { Version: not null, Durability: not null } node ? new Status(node) : null;
    }

    /// <summary>The state of a node's repairs.</summary>
    public sealed record Repair(NodeRepair Node) : PeerReply
    {
        internal override FrameType Type => FrameType.TellRepair;

        internal override long PayloadBound => FrameFormat.DetailCharsMax * (8L + (4 * Node.Peers.Count));

        internal override void Write(FrameWriter to) => WriteJson(to, Node, PeerJson.Default.NodeRepair);

        internal static PeerReply? Parse(ref ByteReader from) =>
            ReadJson(ref from, PeerJson.Default.NodeRepair) is { Id: not null, Peers: { } peers } node
            && !peers.Any(peer => peer is not { Id: not null })
                ? new Repair(node)
                : null;
    }

    /// <summary>The last hour of a node: its samples and events.</summary>
    public sealed record History(NodeHistory Node) : PeerReply
    {
        internal override FrameType Type => FrameType.TellHistory;

        // A character takes six bytes where JSON escapes it, a number 25 at most.
        internal override long PayloadBound =>
            200L
            + (6 * Node.Id.Length)
            + (512L * Node.Samples.Count)
            + Node.Events.Sum(static said => 200 + (6L * (said.Text.Length + said.Level.Length + said.Area.Length)));

        internal override void Write(FrameWriter to) => WriteJson(to, Node, PeerJson.Default.NodeHistory);

        internal static PeerReply? Parse(ref ByteReader from) =>
            ReadJson(ref from, PeerJson.Default.NodeHistory) is { Id: not null, Samples: { } samples, Events: { } events } node
            && !samples.Contains(null!)
            && events.All(said => said is { Level: not null, Area: not null, Text: not null })
                ? new History(node)
                : null;
    }

    /// <summary>The node that was meant is there.</summary>
    public sealed record Here : PeerReply
    {
        /// <summary>The only instance.</summary>
        public static readonly Here Instance = new();

        internal override FrameType Type => FrameType.Here;

        internal override long PayloadBound => 0;

        internal override void Write(FrameWriter to) { }
    }

    /// <summary>
    /// The hints may be sent after <paramref name="Wait"/>; or, if that is not <paramref name="Granted"/>, may be asked for again then.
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

    /// <summary>The members that a node knows, in bytes that only membership understands.</summary>
    public sealed record Members(ReadOnlyMemory<byte> Table) : PeerReply
    {
        internal override FrameType Type => FrameType.Members;

        internal override long PayloadBound => Table.Length;

        internal override void Write(FrameWriter to) => to.Bytes(Table.Span);

        internal static PeerReply Parse(ref ByteReader from) => new Members(from.Bytes());
    }

    /// <summary>The answer to an order about the keys of the cluster: a <see cref="Core.Membership.KeyAnswer"/>, sealed.</summary>
    public sealed record KeyLetter(ReadOnlyMemory<byte> Letter) : PeerReply
    {
        internal override FrameType Type => FrameType.TellKeys;

        internal override long PayloadBound => Letter.Length;

        internal override void Write(FrameWriter to) => to.Bytes(Letter.Span);

        internal static PeerReply Parse(ref ByteReader from) => new KeyLetter(from.Bytes());
    }

    /// <summary>The answer about floors and what owners lack: a <see cref="Core.Healing.RoundsAnswer"/>.</summary>
    public sealed record Rounds(ReadOnlyMemory<byte> Message) : PeerReply
    {
        internal override FrameType Type => FrameType.TellRounds;

        internal override long PayloadBound => Message.Length;

        internal override void Write(FrameWriter to) => to.Bytes(Message.Span);

        internal static PeerReply Parse(ref ByteReader from) => new Rounds(from.Bytes());
    }

    /// <summary>The answer of an acceptor: a <see cref="RegisterReply"/>.</summary>
    public sealed record Register(ReadOnlyMemory<byte> Message) : PeerReply
    {
        internal override FrameType Type => FrameType.TellRegister;

        internal override long PayloadBound => Message.Length;

        internal override void Write(FrameWriter to) => to.Bytes(Message.Span);

        internal static PeerReply Parse(ref ByteReader from) => new Register(from.Bytes());
    }

    /// <summary>
    /// The newest topology that a node has (0 of lineage 0: none), and which disk; 0 if it does not know that yet.
    /// <paramref name="Options"/>: the fingerprint of what its options would found.
    /// </summary>
    public sealed record Topology(Epoch Newest, DiskId Disk, ulong Options) : PeerReply
    {
        internal override FrameType Type => FrameType.TellTopology;

        internal override long PayloadBound => Small;

        internal override void Write(FrameWriter to)
        {
            to.Epoch(Newest);
            to.U64(Disk.Value);
            to.U64(Options);
        }

        internal static PeerReply Parse(ref ByteReader from) => new Topology(from.Epoch(), new DiskId(from.U64()), from.U64());
    }

    /// <summary>
    /// The node is a member; or, if there is a <paramref name="Problem"/>, not yet. <paramref name="IsRefused"/>: the topology is against
    /// it, and trying again helps only if somebody changes something.
    /// </summary>
    public sealed record Entered(string? Problem, bool IsRefused) : PeerReply
    {
        internal override FrameType Type => FrameType.TellEntry;

        internal override void Write(FrameWriter to)
        {
            to.Bool(IsRefused);
            to.Detail(Problem ?? "");
        }

        internal static PeerReply Parse(ref ByteReader from)
        {
            var (isRefused, problem) = (from.Bool(), from.Text());
            return new Entered(problem.Length == 0 ? null : problem, isRefused);
        }
    }

    /// <summary>
    /// The write is not stored: its dot is not above <paramref name="Mark"/>. Its coordinator adopts that, and mints another dot.
    /// </summary>
    public sealed record TooLow(HybridTime Mark) : PeerReply
    {
        internal override FrameType Type => FrameType.TooLow;

        internal override long PayloadBound => Small;

        internal override void Write(FrameWriter to) => to.U64(Mark.Value);

        internal static PeerReply Parse(ref ByteReader from) => new TooLow(new HybridTime(from.U64()));
    }

    /// <summary>
    /// The copy is not stored: it brings something old, and was not read since the receiver was last asked to report. The sender takes the
    /// receiver's <paramref name="Stamp"/>, reads again, and sends what it holds then.
    /// </summary>
    public sealed record Stale(ulong Stamp) : PeerReply
    {
        internal override FrameType Type => FrameType.Stale;

        internal override long PayloadBound => Small;

        internal override void Write(FrameWriter to) => to.U64(Stamp);

        internal static PeerReply Parse(ref ByteReader from) => new Stale(from.U64());
    }

    /// <summary>The request is not carried out: its sender's topology is older than the receiver's.</summary>
    public sealed record StaleEpoch(Epoch Mine) : PeerReply
    {
        internal override FrameType Type => FrameType.StaleEpoch;

        internal override long PayloadBound => Small;

        internal override void Write(FrameWriter to) => to.Epoch(Mine);

        internal static PeerReply Parse(ref ByteReader from) => new StaleEpoch(from.Epoch());
    }

    /// <summary>The request is not carried out: the receiver has too much to do.</summary>
    public sealed record Overloaded : PeerReply
    {
        /// <summary>The only instance.</summary>
        public static readonly Overloaded Instance = new();

        internal override FrameType Type => FrameType.Overloaded;

        internal override long PayloadBound => 0;

        internal override void Write(FrameWriter to) { }
    }

    /// <summary>The receiver failed while it worked on the request, which may have been carried out.</summary>
    public sealed record Failed(string Detail) : PeerReply
    {
        internal override void Write(FrameWriter to) => to.Detail(Detail);

        internal static PeerReply Parse(ref ByteReader from) => new Failed(from.Text());
    }

    /// <summary>Made by the sender, and never sent: the request cannot have arrived.</summary>
    public sealed record Unreachable(string Detail) : PeerReply
    {
        internal override void Write(FrameWriter to) => to.Detail(Detail);
    }

    /// <summary>
    /// Made by the sender, and never sent: no answer came in time, or the connection broke. The request may have been carried out.
    /// </summary>
    public sealed record Lost(string Detail) : PeerReply
    {
        internal override void Write(FrameWriter to) => to.Detail(Detail);
    }

    private static void WriteJson<T>(FrameWriter to, T node, JsonTypeInfo<T> type)
    {
        using var json = new Utf8JsonWriter(to);
        JsonSerializer.Serialize(json, node, type);
    }

    private static T? ReadJson<T>(ref ByteReader from, JsonTypeInfo<T> type)
        where T : class
    {
        try
        {
            return JsonSerializer.Deserialize(from.Take(from.Left), type);
        }
        catch (JsonException)
        {
            return null;
        }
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

/// <summary>A key and what is known of it, without the values' bytes.</summary>
internal readonly record struct HeldKey(Key Key, Container Container, bool Unknowing);

/// <summary>The end of the part of a slot that a scan has covered: the last key that it looked at.</summary>
internal readonly record struct ScanPosition(Slot Slot, Key Key);
