using Toystore.Core.Bytes;

namespace Toystore.Node.Peers.Messages;

internal abstract partial record PeerRequest
{
    /// <summary>Asks for slow commands, samples or key sizes, as JSON. Answered by <see cref="PeerReply.Insight"/>.</summary>
    public sealed record Insight(ReadOnlyMemory<byte> Message) : Opaque(Message)
    {
        internal override FrameType Type => FrameType.AskInsight;

        internal static PeerRequest Parse(ref ByteReader from) => new Insight(from.Bytes());
    }
}

internal abstract partial record PeerReply
{
    /// <summary>A member's slow commands, samples or key sizes, as JSON.</summary>
    public sealed record Insight(ReadOnlyMemory<byte> Message) : Opaque(Message)
    {
        internal override FrameType Type => FrameType.TellInsight;

        internal static PeerReply Parse(ref ByteReader from) => new Insight(from.Bytes());
    }
}
