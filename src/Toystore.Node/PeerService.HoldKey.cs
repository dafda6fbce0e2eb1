using System.Runtime.CompilerServices;
using Toystore.Node.Cluster;
using Toystore.Node.Peers;
using Toystore.Node.Peers.Messages;
using Toystore.Node.Voting;
using Toystore.Storage;
using Toystore.Tasks;

namespace Toystore.Node;

/// <content>Holds a key for another node's round, and then reads it.</content>
internal sealed partial class PeerService
{
    [AsyncMethodBuilder(typeof(PooledBuilder<>))]
    private async ValueTask<PeerReply> HoldAsync(ClusterSnapshot snapshot, PeerCall call, PeerRequest.HoldKey request)
    {
        var place = StoreKey.Data(request.Key);
        if (!await copies.Replica.Holds.HoldAsync(place, request.Hold, HoldingRead.NoticeWaitOf(requests.Coordination)))
        {
            return new PeerReply.Failed("it is starting or being refilled, or cannot store a promise");
        }

        return request.Fetches
            ? PeekContainer(place)
            : await AnswerAsync(snapshot, call with { Request = new PeerRequest.ReadDigest(request.Key) }, CancellationToken.None);
    }
}
