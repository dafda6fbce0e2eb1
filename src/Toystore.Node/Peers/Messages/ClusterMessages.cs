using Toystore.Core.Agreement;
using Toystore.Core.Bytes;
using Toystore.Core.Placement;

namespace Toystore.Node.Peers.Messages;

/// <content>The requests about membership and the topology.</content>
internal abstract partial record PeerRequest
{
    /// <summary>
    /// Sends the sender's member table, and asks for the receiver's. Only membership understands the bytes. Answered by
    /// <see cref="PeerReply.Members"/>.
    /// </summary>
    public sealed record ExchangeMembers(ReadOnlyMemory<byte> Message) : Opaque(Message)
    {
        internal override FrameType Type => FrameType.ExchangeMembers;
    }

    /// <summary>
    /// Brings an order about the keys of the cluster: a <see cref="Core.Membership.KeyOrder"/>, sealed. Answered by
    /// <see cref="PeerReply.KeyLetter"/>.
    /// </summary>
    public sealed record KeyLetter(ReadOnlyMemory<byte> Message) : Opaque(Message)
    {
        internal override FrameType Type => FrameType.AskKeys;
    }

    /// <summary>
    /// Brings a <see cref="RegisterRequest"/> for a node's acceptor. Answered by <see cref="PeerReply.Register"/>, whatever topology either
    /// side has.
    /// </summary>
    public sealed record Register(ReadOnlyMemory<byte> Message) : Opaque(Message)
    {
        internal override FrameType Type => FrameType.AskRegister;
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

/// <content>The replies about membership and the topology.</content>
internal abstract partial record PeerReply
{
    /// <summary>The members that a node knows, in bytes that only membership understands.</summary>
    public sealed record Members(ReadOnlyMemory<byte> Message) : Opaque(Message)
    {
        internal override FrameType Type => FrameType.Members;
    }

    /// <summary>The answer to an order about the keys of the cluster: a <see cref="Core.Membership.KeyAnswer"/>, sealed.</summary>
    public sealed record KeyLetter(ReadOnlyMemory<byte> Message) : Opaque(Message)
    {
        internal override FrameType Type => FrameType.TellKeys;
    }

    /// <summary>The answer of an acceptor: a <see cref="RegisterReply"/>.</summary>
    public sealed record Register(ReadOnlyMemory<byte> Message) : Opaque(Message)
    {
        internal override FrameType Type => FrameType.TellRegister;
    }

    /// <summary>
    /// The newest topology that a node has (0 of lineage 0: none), and the id of its disk (0 if it does not know that yet).
    /// <paramref name="Options"/>: the fingerprint of the topology that its options would found.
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
    /// The answer to a request to join. The node is now a member, unless there is a <paramref name="Problem"/>.
    /// <paramref name="IsRefused"/>: the topology does not allow the node in, and trying again helps only if somebody changes something.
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
            var isRefused = from.Bool();
            var problem = from.Text();
            return new Entered(problem.Length == 0 ? null : problem, isRefused);
        }
    }
}
