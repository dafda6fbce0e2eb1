using Toystore.Core.Bytes;

namespace Toystore.Node.Peers.Messages;

/// <content>The requests about what clients share across nodes: channels, watches, scripts and Sentinels.</content>
internal abstract partial record PeerRequest
{
    /// <summary>
    /// Delivers a message to its channel's subscribers at the receiver. Answered by <see cref="PeerReply.Published"/>.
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

    /// <summary>
    /// Asks for the number of subscribers at the receiver: of each channel in <paramref name="Names"/> or, if there are no names, of each
    /// channel that matches the pattern. If both names and a pattern are given, pattern subscribers are counted too.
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
            to.ByteStrings(Names);
        }

        internal static PeerRequest Parse(ref ByteReader from) => new AskChannels(from.ChannelKind(), from.Bytes(), from.ByteStrings());
    }

    /// <summary>Asks for changes of watched keys (docs/protocols/watch.md). Answered by <see cref="PeerReply.Watch"/>.</summary>
    public sealed record Watch(ReadOnlyMemory<byte> Message) : Opaque(Message)
    {
        internal override FrameType Type => FrameType.AskWatch;
    }

    /// <summary>
    /// Passes on the sources of scripts. Answered by <see cref="PeerReply.Scripts"/>.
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

    /// <summary>Tells a node that a Sentinel has sent a client to it. Answered by <see cref="PeerReply.Here"/>.</summary>
    /// <param name="Client">The IP address of the client.</param>
    /// <param name="Master">The id of the client's master. If that is another member, the client takes the receiver for a replica.</param>
    public sealed record SentinelClient(string Client, string Master) : PeerRequest
    {
        private const int CharsMax = 128;

        internal override FrameType Type => FrameType.SentinelClient;

        internal override long PayloadBound => 3L * (Client.Length + Master.Length);

        internal override void Write(FrameWriter to)
        {
            to.Text(Client);
            to.Text(Master);
        }

        internal static PeerRequest? Parse(ref ByteReader from)
        {
            var request = new SentinelClient(from.Text(), from.Text());
            return request.Client.Length + request.Master.Length <= CharsMax ? request : null;
        }
    }
}

/// <content>The replies about channels, watches and scripts.</content>
internal abstract partial record PeerReply
{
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
    public sealed record Watch(ReadOnlyMemory<byte> Message) : Opaque(Message)
    {
        internal override FrameType Type => FrameType.TellWatch;
    }

    /// <summary>The sources of scripts; none unless they were asked for.</summary>
    public sealed record Scripts(IReadOnlyList<ReadOnlyMemory<byte>> Sources) : PeerReply
    {
        internal override FrameType Type => FrameType.TellScripts;

        internal override long PayloadBound => 8 + Sources.Sum(static source => 4L + source.Length);

        internal override void Write(FrameWriter to) => to.ByteStrings(Sources);

        internal static PeerReply Parse(ref ByteReader from) => new Scripts(from.ByteStrings());
    }
}
