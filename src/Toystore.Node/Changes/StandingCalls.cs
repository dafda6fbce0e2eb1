using System.Buffers;
using Toystore.Core;
using Toystore.Core.Healing;
using Toystore.Node.Cluster;
using Toystore.Node.Peers;
using Toystore.Node.Peers.Messages;
using Toystore.Node.Runtime;

namespace Toystore.Node.Changes;

/// <summary>Asks members for their standings: their progress with moving slots, and the members that they hold dead.</summary>
/// <param name="cluster">Returns the topology that this node uses.</param>
/// <param name="peers">The other nodes.</param>
/// <param name="own">Returns this node's own answer.</param>
/// <param name="timeout">The timeout of a question.</param>
/// <param name="time">The clock.</param>
internal sealed class StandingCalls(
    Func<ClusterSnapshot> cluster,
    IPeers peers,
    Func<RoundsAnswer> own,
    TimeSpan timeout,
    TimeProvider time
)
{
    private static readonly PeerRequest Question = new PeerRequest.Rounds(Written());

    /// <summary>Asks a member for its standing; null if it does not answer.</summary>
    public async Task<RoundsAnswer.Standing?> AskAsync(NodeId member, CancellationToken cancellationToken)
    {
        var now = cluster();
        if (member == now.Self)
        {
            return own() as RoundsAnswer.Standing;
        }

        var reply = await peers.CallAsync(member, now.Epoch, Question, Deadline.After(timeout, time), cancellationToken);
        return reply is PeerReply.Rounds(var message) ? RoundsCodec.ReadAnswer(message) as RoundsAnswer.Standing : null;
    }

    private static ReadOnlyMemory<byte> Written()
    {
        var buffer = new ArrayBufferWriter<byte>(1);
        RoundsCodec.Write(RoundsRequest.AskStanding.Instance, buffer);
        return buffer.WrittenMemory;
    }
}
