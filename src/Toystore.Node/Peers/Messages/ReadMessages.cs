using Toystore.Core;
using Toystore.Core.Bytes;
using Toystore.Core.Versions;

namespace Toystore.Node.Peers.Messages;

/// <content>The requests to read one node's copy of a key.</content>
internal abstract partial record PeerRequest
{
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
    /// Asks a stand-in for the hints that it keeps of a key for the owners. Answered by <see cref="PeerReply.Held"/>, which says nothing if
    /// it holds nothing.
    /// </summary>
    public sealed record ReadKept(Key Key) : OfKey(Key)
    {
        internal override FrameType Type => FrameType.ReadKept;

        internal override string SpanName => "standin.read";

        internal static PeerRequest Parse(ref ByteReader from) => new ReadKept(from.Key());
    }
}

/// <content>The replies that show a copy.</content>
internal abstract partial record PeerReply
{
    /// <summary>The container that an owner holds of a key. <paramref name="Unknowing"/>: its disk may have lost some of it.</summary>
    public sealed record Held(Container Container, bool Unknowing) : PeerReply
    {
        internal override FrameType Type => FrameType.Held;

        internal override long PayloadBound => 1 + (long)ContainerCodec.SizeOf(Container);

        internal override void Write(FrameWriter to)
        {
            to.Bool(Unknowing);
            to.Container(Container);
        }

        internal static PeerReply Parse(ref ByteReader from)
        {
            var unknowing = from.Bool();
            return new Held(from.Container(), unknowing);
        }
    }

    /// <summary>The digest of an owner's copy of a key. <paramref name="Unknowing"/>: its disk may have lost some of it.</summary>
    public sealed record HeldDigest(ulong Digest, bool Unknowing) : PeerReply
    {
        internal override FrameType Type => FrameType.HeldDigest;

        internal override long PayloadBound => Small;

        internal override void Write(FrameWriter to)
        {
            to.U64(Digest);
            to.Bool(Unknowing);
        }

        internal static PeerReply Parse(ref ByteReader from) => new HeldDigest(from.U64(), from.Bool());
    }
}
