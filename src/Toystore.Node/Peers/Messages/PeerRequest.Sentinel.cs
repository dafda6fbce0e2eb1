using Toystore.Core.Bytes;

namespace Toystore.Node.Peers.Messages;

internal abstract partial record PeerRequest
{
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
