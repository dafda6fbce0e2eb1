using Toystore.Core.Bytes;

namespace Toystore.Node.Peers.Messages;

internal abstract partial record PeerRequest
{
    /// <summary>Asks for a share of the caches (docs/protocols/eviction.md). Answered by <see cref="PeerReply.Caches"/>.</summary>
    public sealed record Caches(ReadOnlyMemory<byte> Message) : PeerRequest
    {
        internal override FrameType Type => FrameType.AskCaches;

        internal override long PayloadBound => 4L + Message.Length;

        internal override void Write(FrameWriter to) => to.Bytes(Message.Span);

        internal static PeerRequest Parse(ref ByteReader from) => new Caches(from.Bytes());
    }
}

internal abstract partial record PeerReply
{
    /// <summary>A member's share of the caches, and the reads of its clients.</summary>
    public sealed record Caches(ReadOnlyMemory<byte> Message) : PeerReply
    {
        internal override FrameType Type => FrameType.TellCaches;

        internal override long PayloadBound => 4L + Message.Length;

        internal override void Write(FrameWriter to) => to.Bytes(Message.Span);

        internal static PeerReply Parse(ref ByteReader from) => new Caches(from.Bytes());
    }
}
