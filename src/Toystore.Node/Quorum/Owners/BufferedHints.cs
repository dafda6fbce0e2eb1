using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Core.Versions;
using Toystore.Node.Peers.Messages;
using Toystore.Storage;

namespace Toystore.Node.Quorum;

/// <summary>
/// Buffers missed writes before they become hints, keeping only the latest for each owner and key. They are encoded, since a container may
/// keep the whole message alive that it came in. Not thread-safe.
/// </summary>
internal sealed class BufferedHints
{
    private const int BytesOfEntry = 200;

    private readonly Dictionary<(NodeId Owner, Key Key), (byte[] Container, Dot Newest)> _writes = [];

    /// <summary>An estimate of the memory in use, in bytes.</summary>
    public long Bytes { get; private set; }

    /// <summary>Adds a write. Returns false if it does not supersede the buffered one for the same owner and key.</summary>
    public bool TryAdd(PeerRequest.Store write, NodeId owner)
    {
        var isNew = !_writes.TryGetValue((owner, write.Key), out var earlier);
        if (!isNew && !ReferenceEquals(write.Container.Merge(Decode(earlier.Container)), write.Container))
        {
            return false;
        }

        var length = ContainerCodec.SizeOf(write.Container);
        var encoded = earlier.Container?.Length == length ? earlier.Container : new byte[length];
        ContainerCodec.Write(write.Container, encoded);
        _writes[(owner, isNew ? Key.From(write.Key.Span.ToArray()) : write.Key)] = (encoded, write.Newest);
        Bytes += length + (isNew ? BytesOfEntry + write.Key.Length : -earlier.Container!.Length);
        return true;
    }

    /// <summary>Returns the writes in store order, which is the cheapest to write. None may be added afterwards.</summary>
    public IEnumerable<PeerRequest.Store> InOrder() =>
        _writes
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
