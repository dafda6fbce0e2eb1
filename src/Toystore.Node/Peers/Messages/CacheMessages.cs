namespace Toystore.Node.Peers.Messages;

internal abstract partial record PeerRequest
{
    /// <summary>Asks for a share of the caches (docs/protocols/eviction.md). Answered by <see cref="PeerReply.Caches"/>.</summary>
    public sealed record Caches(ReadOnlyMemory<byte> Message) : Opaque(Message)
    {
        internal override FrameType Type => FrameType.AskCaches;
    }
}

internal abstract partial record PeerReply
{
    /// <summary>A member's share of the caches, and the reads of its clients.</summary>
    public sealed record Caches(ReadOnlyMemory<byte> Message) : Opaque(Message)
    {
        internal override FrameType Type => FrameType.TellCaches;
    }
}
