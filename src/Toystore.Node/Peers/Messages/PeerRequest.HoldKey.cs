using Toystore.Core;
using Toystore.Core.Bytes;
using Toystore.Core.Versions;
using Toystore.Core.Voting;

namespace Toystore.Node.Peers.Messages;

/// <content>The read of a round, from <see cref="ClusterLevel.OfOneOrder"/> on.</content>
internal abstract partial record PeerRequest
{
    /// <summary>
    /// Has an owner hold a key for a round, and then read it (docs/protocols/holds.md). Answered as <see cref="ReadDigest"/> is, or, if it
    /// <paramref name="Fetches"/>, as a <see cref="ReadContainer"/> among <see cref="Many"/>.
    /// </summary>
    public sealed record HoldKey(Key Key, HoldName Hold, bool Fetches) : OfKey(Key)
    {
        internal override FrameType Type => FrameType.HoldKey;

        internal override long PayloadBound => Key.Length + 32;

        internal override string SpanName => "replica.read";

        internal override int Level => ClusterLevel.OfOneOrder;

        internal override void Write(FrameWriter frame)
        {
            var to = new ByteWriter(frame);
            to.Key(Key);
            to.U64(Hold.Round);
            to.Ballot(Hold.Ballot);
            to.Bool(Fetches);
        }

        internal static PeerRequest Parse(ref ByteReader from) =>
            new HoldKey(from.Key(), new HoldName(ReadRound(ref from), from.Ballot()), from.Bool());
    }

    private static ulong ReadRound(ref ByteReader from)
    {
        var round = from.U64();
        from.Require(round != 0);
        return round;
    }
}
