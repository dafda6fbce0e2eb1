using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Core.Versions;
using Toystore.Node.Peers.Messages;
using Toystore.Storage;

namespace Toystore.Node.Requests;

/// <summary>
/// Buffers missed writes before they become hints, keeping only the latest for each owner and key. They are encoded, since a container may
/// keep the whole message alive that it came in. Not thread-safe.
/// </summary>
internal sealed class WaitingShares
{
    private const int BytesOfEntry = 200;

    private readonly Dictionary<(NodeId Owner, Key Key), (byte[] Container, Dot Newest)> _shares = [];

    /// <summary>An estimate of the memory in use, in bytes.</summary>
    public long Bytes { get; private set; }

    /// <summary>Adds a write. Returns false if it does not supersede the buffered one for the same owner and key.</summary>
    public bool TryAdd(PeerRequest.Store share, NodeId owner)
    {
        var isNew = !_shares.TryGetValue((owner, share.Key), out var earlier);
        if (!isNew && !ReferenceEquals(share.Container.Merge(Decode(earlier.Container)), share.Container))
        {
            return false;
        }

        var length = ContainerCodec.SizeOf(share.Container);
        var encoded = earlier.Container?.Length == length ? earlier.Container : new byte[length];
        ContainerCodec.Write(share.Container, encoded);
        _shares[(owner, isNew ? Key.From(share.Key.Span.ToArray()) : share.Key)] = (encoded, share.Newest);
        Bytes += length + (isNew ? BytesOfEntry + share.Key.Length : -earlier.Container!.Length);
        return true;
    }

    /// <summary>Returns the writes in store order, which is the cheapest to write. None may be added afterwards.</summary>
    public IEnumerable<PeerRequest.Store> InOrder() =>
        _shares
            .OrderBy(static each => ((ulong)Slot.Of(each.Key.Key).Index << 48) | (StoreOrder.HashOf(each.Key.Key).Value >> 16))
            .Select(static each => new PeerRequest.Store(
                each.Key.Key,
                Decode(each.Value.Container),
                Durability.Os,
                TellHigher: false,
                Completes: false
            )
            {
                For = each.Key.Owner,
                Newest = each.Value.Newest,
            });

    private static Container Decode(byte[] encoded)
    {
        Invariant.Require(ContainerCodec.TryRead(encoded, out var container, out _), "a container that was just encoded can be read");
        return container;
    }
}
