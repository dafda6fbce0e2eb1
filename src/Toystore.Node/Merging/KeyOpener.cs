using Toystore.Commands;
using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Node.Cluster;
using Toystore.Node.Collections;
using Toystore.Node.Running;
using Toystore.Node.Runtime;

namespace Toystore.Node.Merging;

/// <summary>Opens keys for a merged operation: reads the record of each, and brings its collection into memory.</summary>
internal sealed class KeyOpener(
    KeyReader reader,
    CollectionCache cache,
    CollectionLoader loader,
    long openBytesMax,
    TimerWheel wheel,
    TimeProvider time
)
{
    private const int KeysAtOnce = 64;

    private static readonly Reply StillLoading = Errors.Of(ErrorCause.Busy, "The key is still being loaded; nothing was done.");

    /// <summary>Adds keys to a keyspace, in their slot's turn. Returns the operation's reply if that fails; otherwise null.</summary>
    public async Task<Reply?> OpenAsync(ClusterSnapshot cluster, List<Key> wanted, Keyspace keys, Deadline deadline)
    {
        var now = UnixTime.From(keys.Now);
        var bytes = keys.Keys.Sum(BytesOf);
        foreach (var some in wanted.Chunk(KeysAtOnce))
        {
            foreach (var (key, failure) in await Task.WhenAll(some.Select(key => OpenAsync(cluster, key, now, deadline))))
            {
                if (key is null)
                {
                    return failure;
                }

                keys.Open(key);
                bytes += BytesOf(key);
            }

            if (bytes > openBytesMax && keys.Keys.Count > 1)
            {
                return Errors.Of(
                    ErrorCause.TooLarge,
                    $"A command or a transaction may use at most {openBytesMax >> 20} MiB of keys; nothing was done. Split it."
                );
            }
        }

        return null;
    }

    private static long BytesOf(OpenKey key) => key.Found.String?.Bytes.Length ?? key.Found.Collection?.Size ?? 0;

    private async Task<(StoredKey? Key, Reply? Failure)> OpenAsync(ClusterSnapshot cluster, Key key, UnixTime now, Deadline deadline)
    {
        if (await reader.ReadAsync(cluster, key, deadline) is not { } reading)
        {
            return (null, Reply.SendAgain.Instance);
        }

        var head = CollectionHead.Of(reading.Record, now);
        if (head is not { HasRecords: true })
        {
            cache.Remove(key);
            return head is null
                ? (StoredKey.OfString(key, reading, now), null)
                : (StoredKey.OfCollection(key, reading, head, head.Unpack(reading.Record), cached: null, now), null);
        }

        var cached = CachedOf(cluster, key, head);
        if (!await TryLoadAsync(cluster, cached, head, reading.Record.Digest, Deadline.After(deadline.Remaining(time) / 2, time)))
        {
            return (null, StillLoading);
        }

        if (cached.LacksMemory)
        {
            cache.Remove(key);
            return (null, KeyLoader.NoMemory);
        }

        cached.ShowPacked(reading.Record.Packed, head);
        cached.Collection.HideExpired(now);
        return (
            StoredKey.OfCollection(key, reading with { Certainty = CertaintyOf(cached, reading) }, head, cached.Collection, cached, now),
            null
        );
    }

    // A sloppy quorum may lack elements anyway. But a majority of the owners has more than this node, and nobody asks them.
    private static Certainty CertaintyOf(CachedCollection cached, KeyReading reading) =>
        !cached.IsLoaded ? Certainty.Alone
        : cached.CompleteAtHeadDigest is null && reading.Certainty == Certainty.Strict ? Certainty.Lagging
        : reading.Certainty;

    private CachedCollection CachedOf(ClusterSnapshot cluster, Key key, CollectionHead head)
    {
        var since = cluster.Topology.SinceOf(Slot.Of(key));
        if (cache.Find(key) is not { } cached || !cached.Suits(head, since) || cached.View != cluster.View)
        {
            cached = new CachedCollection(key, head.RecordGenerations, new Collection(head.Type), since) { View = cluster.View };
            cache.Add(cached);
        }

        return cached;
    }

    // Returns false if the load takes too long. It goes on by itself, so a later try gets further.
    private async Task<bool> TryLoadAsync(
        ClusterSnapshot cluster,
        CachedCollection cached,
        CollectionHead head,
        ulong digest,
        Deadline until
    )
    {
        if (!await Alarm.EndsBeforeAsync(cached.Loading, until, wheel))
        {
            return false;
        }

        var isWhole = cached.IsLoaded && (head.Digest == cached.Digest || cached.CompleteAtHeadDigest == digest);
        if (isWhole && !cached.HasArrivals)
        {
            cached.CompleteAtHeadDigest = digest;
        }
        else if (!cached.LacksMemory)
        {
            cached.HidePacked();
            cached.Loading = loader.LoadAsync(cluster, cached, head, digest);
            if (!await Alarm.EndsBeforeAsync(cached.Loading, until, wheel))
            {
                return false;
            }
        }

        cache.NoteUse(cached);
        return true;
    }
}
