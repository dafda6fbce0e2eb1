using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Node.Cluster;
using Toystore.Node.Collections;
using Toystore.Node.Copies;
using Toystore.Node.Quorum;
using Toystore.Node.Runtime;
using Toystore.Storage;

namespace Toystore.Node.Merging;

/// <summary>
/// Brings a collection in memory up to date with this node's copy. It is whole if the stamps of its elements then add up to the digest in
/// its head. <see cref="CachedCollection"/> explains arrivals.
/// </summary>
internal sealed class CollectionLoader(
    Replica replica,
    QuorumReader reader,
    LocalElements local,
    CollectionCache cache,
    NodeLimits limits,
    TimeProvider time
)
{
    private const int ReadsAtOnce = 128;

    /// <summary>
    /// Loads what is missing. Afterwards <see cref="CachedCollection.CompleteAtHeadDigest"/> says whether that was all. Never throws.
    /// <paramref name="digest"/>: that of the head's record.
    /// </summary>
    public async Task LoadAsync(ClusterSnapshot cluster, CachedCollection cached, CollectionHead head, ulong digest)
    {
        cached.Loads++;
        cached.CompleteAtHeadDigest = null;
        try
        {
            var unstored = replica.BeingWritten(cached.Records.Prefix);
            if (!cached.IsLoaded && cluster.Whole.Owns(Slot.Of(cached.Key)))
            {
                await local.ReadPagesAsync(cached.Key, page =>
                {
                    page.ForEach(held => cached.Take(held.Key, held.Container));
                    return cache.UntilRoomAsync(cached);
                });
            }

            cached.IsLoaded = true;
            var areArrivalsRead = await ReadArrivalsAsync(cluster, cached);

            // Other owners may have acknowledged a write that this node's disk is still busy with. It is read again until the disk has it.
            foreach (var (place, held) in unstored ?? [])
            {
                cached.Take(place.Key, held.Container);
                cached.NoteArrival(place.Key);
            }

            if (areArrivalsRead && head.Digest == cached.Digest)
            {
                cached.CompleteAtHeadDigest = digest;
            }
        }
        catch (Exception problem) when (problem is StoreException or ObjectDisposedException or OperationCanceledException)
        {
            // The collection is not known to be whole, and the next command tries again.
        }
        catch (OutOfMemoryException)
        {
            cached.LacksMemory = true;
        }
        finally
        {
            if (cache.IsGrowing(cached))
            {
                cache.NoteLoaded(cached);
            }
        }
    }

    // Returns false if a read has failed. Its record stays an arrival then.
    private async Task<bool> ReadArrivalsAsync(ClusterSnapshot cluster, CachedCollection cached)
    {
        var areAllRead = true;
        foreach (var some in cached.TakeArrivals().Chunk(ReadsAtOnce))
        {
            foreach (var (record, reading) in some.Zip(await Task.WhenAll(some.Select(ReadAsync))))
            {
                if (reading.Container is { } container)
                {
                    cached.Take(record, container);
                }

                // A version that only this node's disk holds spreads to the other owners, and no arrival would be noted for it here.
                if (reading.Container is null || reading.LacksOwnCopy)
                {
                    cached.NoteArrival(record);
                }

                areAllRead &= reading.Container is not null;
            }
        }

        return areAllRead;

        Task<QuorumReading> ReadAsync(Key record) =>
            reader.ReadAsync(cluster, record, 1, sloppy: false, Deadline.After(limits.Timeout, time), CancellationToken.None).AsTask();
    }
}
