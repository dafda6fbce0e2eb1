using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Toystore.Core.Agreement;
using Toystore.Core.Bytes;
using Toystore.Core.Placement;
using Toystore.Storage;

namespace Toystore.Node.Peers.Messages;

/// <summary>
/// The answer to a <see cref="PeerRequest"/>. Each reply defines its own encoding, as requests do. Replies that normally arise only at the
/// caller, such as <see cref="Lost"/>, are encoded as <see cref="Failed"/>.
/// </summary>
internal abstract partial record PeerReply
{
    // The bound for payloads of a few numbers, which is not worth computing.
    private const long Small = 32;

    private PeerReply() { }

    /// <summary>True if the sender has restarted, and its disk may have lost writes unnoticed (docs/protocols/restarts.md).</summary>
    public bool IsUnverified { get; init; }

    /// <summary>The type of the frame that carries it.</summary>
    internal virtual FrameType Type => FrameType.Failed;

    /// <summary>An upper bound for the payload in bytes.</summary>
    internal virtual long PayloadBound => 3 * FrameFormat.DetailCharsMax;

    /// <summary>An upper bound for the frame of the reply, in bytes.</summary>
    internal long SizeBound => FrameFormat.OverheadBytes + 16 + PayloadBound;

    /// <summary>Writes the payload.</summary>
    internal abstract void Write(FrameWriter to);

    /// <summary>A reply whose bytes only the feature that sends it understands.</summary>
    internal abstract record Opaque(ReadOnlyMemory<byte> Message) : PeerReply
    {
        internal override long PayloadBound => 4L + Message.Length;

        internal override void Write(FrameWriter to) => to.Bytes(Message.Span);
    }

    /// <summary>
    /// The container is not stored, for a reason of the owner's own (<see cref="StoreWrite"/> other than Done).
    /// <see cref="StoreWrite.Failed"/> means that it may be stored after all.
    /// </summary>
    public sealed record Refused(StoreWrite Reason, string Detail) : PeerReply
    {
        /// <summary>The number by which the sender recognizes the refusal.</summary>
        public RefusalCode Code { get; init; }

        internal override FrameType Type => FrameType.Refused;

        internal override void Write(FrameWriter to)
        {
            to.U8((byte)Reason);
            to.Detail(Detail);
            to.U8((byte)Code);
        }

        internal static PeerReply Parse(ref ByteReader from) =>
            new Refused((StoreWrite)from.U8((int)StoreWrite.Overloaded), from.Text()) { Code = Refusals.ReadCode(ref from) };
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

    /// <summary>The node that was meant is there.</summary>
    public sealed record Here : PeerReply
    {
        /// <summary>The only instance.</summary>
        public static readonly Here Instance = new();

        internal override FrameType Type => FrameType.Here;

        internal override long PayloadBound => 0;

        internal override void Write(FrameWriter to) { }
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
        /// <summary>The number by which the sender recognizes the refusal.</summary>
        public RefusalCode Code { get; init; }

        internal override void Write(FrameWriter to) => WriteFailure(to, Detail, Code);

        internal static PeerReply Parse(ref ByteReader from) => new Failed(from.Text()) { Code = Refusals.ReadCode(ref from) };
    }

    /// <summary>The request cannot have arrived. Made by the sender, except for <see cref="LostDisk"/>.</summary>
    public sealed record Unreachable(string Detail) : PeerReply
    {
        /// <summary>The answer of a node that is as good as down, because it has to read the topology from a majority first.</summary>
        public static readonly Unreachable LostDisk = new(
            "Its disk is new or was rolled back, and it waits for the other nodes to refill it. Start the nodes that are down."
        );

        internal override void Write(FrameWriter to) => WriteFailure(to, Detail, RefusalCode.None);
    }

    /// <summary>
    /// Made by the sender, and never sent: no answer came in time, or the connection broke. The request may have been carried out.
    /// </summary>
    public sealed record Lost(string Detail) : PeerReply
    {
        internal override void Write(FrameWriter to) => WriteFailure(to, Detail, RefusalCode.None);
    }

    private static void WriteFailure(FrameWriter to, string detail, RefusalCode code)
    {
        to.Detail(detail);
        to.U8((byte)code);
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
