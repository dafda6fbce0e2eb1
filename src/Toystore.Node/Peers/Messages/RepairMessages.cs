using Toystore.Core.Bytes;
using Toystore.Core.Healing;
using Toystore.Core.Placement;

namespace Toystore.Node.Peers.Messages;

/// <content>The requests of anti-entropy and repair.</content>
internal abstract partial record PeerRequest
{
    /// <summary>
    /// Brings a question about floors and what owners lack: a <see cref="RoundsRequest"/>. Answered by <see cref="PeerReply.Rounds"/>.
    /// </summary>
    public sealed record Rounds(ReadOnlyMemory<byte> Message) : Opaque(Message)
    {
        internal override FrameType Type => FrameType.AskRounds;
    }

    /// <summary>
    /// Asks for the state of a node's repairs, of one slot if one is named. <paramref name="Begins"/>: the node also starts to compare its
    /// copies with all other nodes now. Answered by <see cref="PeerReply.Repair"/>, at once.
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
            var begins = from.Bool();
            var isOfSlot = from.Bool();
            var slot = from.Slot();
            return new Repair(begins, isOfSlot ? slot : null);
        }
    }
}

/// <content>The replies of anti-entropy and repair.</content>
internal abstract partial record PeerReply
{
    /// <summary>The answer about floors and what owners lack: a <see cref="Core.Healing.RoundsAnswer"/>.</summary>
    public sealed record Rounds(ReadOnlyMemory<byte> Message) : Opaque(Message)
    {
        internal override FrameType Type => FrameType.TellRounds;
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
}
