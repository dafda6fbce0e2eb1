using System.Runtime.CompilerServices;
using Toystore.Node.Cluster;
using Toystore.Node.Peers;
using Toystore.Node.Peers.Messages;
using Toystore.Tasks;

namespace Toystore.Node;

/// <content>Coordinates the requests that other nodes forward.</content>
internal sealed partial class PeerService
{
    [AsyncMethodBuilder(typeof(PooledBuilder<>))]
    private async ValueTask<PeerReply> AnswerForwardedAsync(ClusterSnapshot snapshot, PeerCall call, CancellationToken cancellationToken)
    {
        var handover = requests.Coordination.Handover;
        if (!handover.TryEnter())
        {
            return PeerReply.Overloaded.Instance;
        }

        try
        {
            return await AnswerAsync(snapshot, call, cancellationToken);
        }
        finally
        {
            handover.Leave();
        }
    }

    private async ValueTask<PeerReply> CoordinateAsync(
        ClusterSnapshot snapshot,
        PeerRequest.CoordinateRead read,
        PeerCall call,
        CancellationToken cancellationToken
    )
    {
        var view = snapshot.ForClientOf(call.From, read.Key, fallsBack: false);
        return new PeerReply.Read(
            await requests.Coordination.ReadCoordinator.ReadAsync(view, read.Key, read.Options, call.Deadline, cancellationToken)
        );
    }

    private async ValueTask<PeerReply> CoordinateAsync(ClusterSnapshot snapshot, PeerRequest.CoordinateWrite write, PeerCall call)
    {
        var (key, value, options) = write;
        var parts = requests.Coordination;
        var view = snapshot.ForClientOf(call.From, key, write.FallsBack);
        var attempt = parts.StoreRefusals.CanStore(value)
            ? await parts.WriteCoordinator.CoordinateWriteAsync(view, key, value, options, call.Deadline)
            : parts.StoreRefusals.Unwritable();
        return attempt.StartsAgain ? new PeerReply.StaleEpoch(basis.Cluster.Now.Epoch) : new PeerReply.Written(attempt.Outcome);
    }
}
