using System.Runtime.CompilerServices;
using Toystore.Core;
using Toystore.Node.Copies;
using Toystore.Node.Peers.Messages;
using Toystore.Storage;
using Toystore.Tasks;

namespace Toystore.Node;

/// <content>Reads this node's copies for other nodes. A reply is "unknowing" if this node may have lost writes of the key.</content>
internal sealed partial class PeerService
{
    [AsyncMethodBuilder(typeof(PooledBuilder<>))]
    private async ValueTask<PeerReply> ReadContainerAsync(Key key, CancellationToken cancellationToken)
    {
        var held = await copies.Replica.ReadAsync(key, cancellationToken);
        return held.Trouble == RecordTrouble.Unreadable
            ? new PeerReply.Failed(HeldContainer.CannotBeRead)
            : new PeerReply.Held(held.Container, held.Unknowing);
    }

    [AsyncMethodBuilder(typeof(PooledBuilder<>))]
    private async ValueTask<PeerReply> ReadDigestAsync(Key key, CancellationToken cancellationToken)
    {
        if (copies.Replica.TryReadDigest(StoreKey.Data(key), out var digest, out _, out var unknowing))
        {
            return new PeerReply.HeldDigest(digest, unknowing);
        }

        var reply = await ReadContainerAsync(key, cancellationToken);
        return reply is PeerReply.Held held ? new PeerReply.HeldDigest(held.Container.Digest, held.Unknowing) : reply;
    }

    private async ValueTask<PeerReply> ReadKeptAsync(PeerRequest.ReadKept read, CancellationToken cancellationToken) =>
        new PeerReply.Held(await copies.Hints.ReadAsync(read.Key, cancellationToken), Unknowing: false);
}
