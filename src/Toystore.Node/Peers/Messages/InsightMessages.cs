namespace Toystore.Node.Peers.Messages;

internal abstract partial record PeerRequest
{
    /// <summary>Asks for slow commands, samples or key sizes, as JSON. Answered by <see cref="PeerReply.Insight"/>.</summary>
    public sealed record Insight(ReadOnlyMemory<byte> Message) : Opaque(Message)
    {
        internal override FrameType Type => FrameType.AskInsight;
    }
}

internal abstract partial record PeerReply
{
    /// <summary>A member's slow commands, samples or key sizes, as JSON.</summary>
    public sealed record Insight(ReadOnlyMemory<byte> Message) : Opaque(Message)
    {
        internal override FrameType Type => FrameType.TellInsight;
    }
}
