using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Core.Quorum;
using Toystore.Core.Versions;
using Toystore.Node.Cluster;
using Toystore.Node.Copies;
using Toystore.Node.Peers;
using Toystore.Node.Peers.Messages;
using Toystore.Node.Requests;
using Toystore.Node.Runtime;
using Toystore.Storage;
using Toystore.Tasks;

namespace Toystore.Node.Collections;

/// <summary>
/// Brings a collection in memory up to date with its head. This node's own records are enough if their stamps add up to the head's digest,
/// as they nearly always do. Otherwise the other owners list theirs, and those that differ are read with a quorum, which repairs them.
/// </summary>
/// <remarks>
/// A <em>stamp</em> is the random number that each write of an element carries. For arrivals and whole collections, see
/// <see cref="CachedCollection"/>.
/// </remarks>
internal sealed class CollectionLoader(
    IPeers peers,
    Replica replica,
    DiskCheck diskCheck,
    LeaderCalls leaders,
    LeaderFitness fitness,
    Reach reach,
    ExtraOwner extraOwner,
    QuorumReader reader,
    NodeLimits limits,
    TimerWheel wheel,
    TimeProvider time,
    LocalElements local,
    CollectionCache cache
)
{
    private const int ReadsAtOnce = 128;
    private const int WithheldMax = 1000; // each costs every round of its collection a few reads
    private const int TimeoutsForPage = 10;
    private const int ChecksPerTimeout = 16;
    private static readonly TimeSpan FirstUseWait = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan OverloadPause = TimeSpan.FromMilliseconds(10);

    private Deadline RequestDeadline => Deadline.After(limits.Timeout, time);

    /// <summary>
    /// Loads what is missing. Afterwards <see cref="CachedCollection.CompleteAtHeadDigest"/> says whether that was all. Never throws.
    /// </summary>
    public async Task LoadAsync(ClusterSnapshot cluster, CachedCollection cached, HeadReading reading)
    {
        var (head, _, hasQuorum, _) = reading;
        cached.Loads++;

        // Without a quorum, arrivals are read from this node's disk, which may have refused what memory has.
        var isWhole = hasQuorum && reading.FindsWhole(cached);
        if (!hasQuorum)
        {
            cached.ConfirmedAtBallot = null;
        }

        cached.CompleteAtHeadDigest = null;
        try
        {
            var unstored = hasQuorum || !head.IsAlive(UnixTime.From(time.GetUtcNow())) ? null : replica.BeingWritten(cached.Records.Prefix);
            if (!cached.IsLoaded)
            {
                await ReadOwnAsync(cluster, cached);
                isWhole = reading.Proves(cached);
            }

            var needed = hasQuorum ? cluster.Ring.QuorumsOf(Slot.Of(cached.Key)).Strict.Reads : 1;
            var before = cached.Digest;
            var isRead = await ReadAsync(cluster, cached, TakeArrivals(cluster, cached, head), needed);

            // Other owners may have acknowledged a write that this node's disk is still busy with. It is read again until the disk has it.
            foreach (var (place, held) in unstored ?? [])
            {
                cached.Take(place.Key, held.Container);
                cached.NoteArrival(place.Key);
            }

            // A quorum may miss an element that memory had, if it was written with a small W. Keep waiting for that element, so that the
            // head is not removed before it arrives.
            var mayHaveLostElement = isWhole && cached.Digest != before && cached.Digest != head.Digest;
            if (mayHaveLostElement && replica.Clock > cached.AwaitsUntil)
            {
                cached.AwaitsUntil = replica.Clock;
            }

            if (!isRead)
            {
                return;
            }

            if (isWhole || reading.Proves(cached) || (hasQuorum && await RepairAsync(cluster, cached, head, needed)))
            {
                await WithholdAsync(cluster, cached, head, needed);
                cached.NoteWhole(reading);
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
            cached.Refused = null;
            if (cache.IsGrowing(cached))
            {
                _ = AwaitUseAsync(new WeakReference<CachedCollection>(cached));
            }
        }
    }

    // The job that needs a large collection is sent again within moments. The next load would evict the collection before that, and with
    // enough of them no job would ever run. The wait must not keep a collection in memory that was used and evicted meanwhile.
    private async Unawaited AwaitUseAsync(WeakReference<CachedCollection> loaded)
    {
        await Task.Delay(FirstUseWait, time);
        if (loaded.TryGetTarget(out var cached))
        {
            cache.NoteLoaded(cached);
        }
    }

    private async Task ReadOwnAsync(ClusterSnapshot cluster, CachedCollection cached)
    {
        // A hub that stores the slot without voting begins with its own copy too. The digest of the head shows whether that lags.
        if (cluster.Whole.Owns(Slot.Of(cached.Key)))
        {
            await local.ReadPagesAsync(cached.Key, page =>
            {
                page.ForEach(held => cached.Take(held.Key, held.Container));
                return cache.UntilRoomAsync(cached);
            });
        }

        cached.IsLoaded = true;
    }

    // A hub that stores a slot without voting gets its own writes back as arrivals. They are not worth a round trip to another region.
    private List<Key> TakeArrivals(ClusterSnapshot cluster, CachedCollection cached, CollectionHead head)
    {
        var arrivals = cached.TakeArrivals();
        var slot = Slot.Of(cached.Key);
        if (head.Digest == cached.Digest && !cluster.Owns(slot) && cluster.Whole.Owns(slot))
        {
            arrivals.RemoveAll(record => replica.PeekKnown(StoreKey.Data(record)) is { } own && cached.Agrees(record, own));
        }

        return arrivals;
    }

    // Returns false if a read has failed. The records that are left count as arrivals then. Reads that fail beside others that succeed may
    // have found a link full, and are sent again, fewer at a time. If other loads have filled the link, this one waits for them.
    private async Task<bool> ReadAsync(ClusterSnapshot cluster, CachedCollection cached, List<Key> records, int needed)
    {
        var left = new Queue<Key>(records);
        var retryUntil = RequestDeadline;
        for (var atOnce = ReadsAtOnce; left.Count > 0 && atOnce > 0; )
        {
            var reads = new List<(Key Key, Task<QuorumReading> Reading)>();
            var failed = 0;
            var overloaded = 0;
            while (reads.Count < atOnce && left.TryDequeue(out var key))
            {
                reads.Add((key, reader.ReadAsync(cluster, key, needed, sloppy: false, RequestDeadline, CancellationToken.None).AsTask()));
            }

            foreach (var (key, reading) in reads)
            {
                var read = await reading;
                if (read.Container is { } container)
                {
                    cached.Take(key, container);
                }
                else if (read.Refused is { } refused)
                {
                    // Full disks must not keep the other elements from being popped. A later read may miss this element, so the collection
                    // keeps waiting for it.
                    cached.Take(key, refused);
                    (cached.Refused ??= []).Add(key);
                    cached.AwaitsUntil = ((HybridTime[])[cached.AwaitsUntil, replica.Clock, ((VersionView)refused).Listed]).Max();
                }
                else
                {
                    failed++;
                    overloaded += read.Transient.Is(RefusalCode.OwnersOverloaded) ? 1 : 0;
                    left.Enqueue(key);
                    continue;
                }

                // A version that only this node's disk holds spreads to the other owners, and no arrival would be noted for it here.
                if (read.LacksOwnCopy)
                {
                    cached.NoteArrival(key);
                }
            }

            atOnce = failed > 0 ? reads.Count - failed : Math.Min(atOnce + 1, ReadsAtOnce);
            if (atOnce > 0)
            {
                retryUntil = RequestDeadline;
            }

            if (overloaded == reads.Count && await TryPauseAsync(retryUntil))
            {
                atOnce = 1;
            }

            if (left.Count > 0)
            {
                await cache.UntilRoomAsync(cached);
            }
        }

        foreach (var key in left)
        {
            cached.NoteArrival(key);
        }

        return left.Count == 0;
    }

    // Takes back the writes that too few disks have room for, if the other owners are a quorum: the next leader would not show them. They
    // count as arrivals until they can be written back (collections.md, rule 11).
    private async Task WithholdAsync(ClusterSnapshot cluster, CachedCollection cached, CollectionHead head, int needed)
    {
        if (cached.Refused is not { Count: <= WithheldMax } refused || head.ConfirmedDigest == cached.Digest)
        {
            return;
        }

        foreach (var some in refused.Chunk(ReadsAtOnce))
        {
            var readings = await Task.WhenAll(some.Select(record => ReadSpreadAsync(cluster, record, needed)));
            foreach (var (record, reading) in some.Zip(readings))
            {
                if (reading.Container is { } spread)
                {
                    cached.Take(record, spread);
                    cached.NoteArrival(record);
                }
            }
        }
    }

    // Reads a record again without this node if its write-back is refused. A quorum read leaves out another owner that alone has a version,
    // but never this node.
    private async Task<QuorumReading> ReadSpreadAsync(ClusterSnapshot cluster, Key record, int needed)
    {
        var reading = await reader.ReadAsync(cluster, record, needed, sloppy: false, RequestDeadline, CancellationToken.None);
        var position = cluster.PositionToRead(Slot.Of(record));
        if (reading.Refused is null || position < 0)
        {
            return reading;
        }

        var self = OwnerSet.Of(position);
        return await reader.ReadAsync(cluster, record, needed, sloppy: false, RequestDeadline, CancellationToken.None, without: self);
    }

    // Compares the owners. If this owner's elements do not add up to a confirmed head, it counts as behind meanwhile, since another owner
    // may be able to lead at once.
    private Task<bool> RepairAsync(ClusterSnapshot cluster, CachedCollection cached, CollectionHead head, int needed)
    {
        var slot = Slot.Of(cached.Key);
        var isBehind = cluster.Owns(slot) && head.ConfirmedDigest is { } confirmed && confirmed != cached.Digest;
        var comparing = CompareAsync(cluster, cached, head, needed);
        return isBehind ? fitness.CatchUp.TrackAsync(slot, comparing) : comparing;
    }

    // A busy queue has far more tombstones than items, so they are listed only if a fallback may have removed something.
    private async Task<bool> CompareAsync(ClusterSnapshot cluster, CachedCollection cached, CollectionHead head, int needed)
    {
        var listsRemovals = head.ConfirmedDigest is null;
        if (!await CompareOnceAsync(cluster, cached, needed, listsRemovals))
        {
            return false;
        }

        var mayLackRemovals = !listsRemovals && head.Digest != cached.Digest;
        if (mayLackRemovals && !await CompareOnceAsync(cluster, cached, needed, listsRemovals: true))
        {
            return false;
        }

        // Writes that were done without these owners may have more elements than have come so far.
        if (head.Digest != cached.Digest)
        {
            cached.AwaitsUntil = replica.Clock;
        }

        return true;
    }

    // Returns true if `needed` owners have listed all their elements. All that can be reached are asked, since they may have more.
    private async Task<bool> CompareOnceAsync(ClusterSnapshot cluster, CachedCollection cached, int needed, bool listsRemovals)
    {
        var slot = Slot.Of(cached.Key);
        var others = cluster
            .Ring.Owners(slot)
            .ToArray()
            .Where(owner => owner != cluster.Self && reach.IsUp(cluster, owner, Up.CountedOn))
            .ToList();
        var countsOwnPage = cluster.PositionToRead(slot) >= 0 && (replica.Known?.Knows(slot) ?? true);
        var ownAnswers = countsOwnPage ? 1 : 0;

        // This node's page is among the pages even if it does not count.
        var enoughCopies = cluster.Ring.QuorumsOf(slot).Strict.Writes + 1 - ownAnswers;
        var listed = new HashSet<Key>();
        for (byte[]? from = []; from is not null; )
        {
            var request = new PeerRequest.ScanElements(cached.Key, from, listsRemovals);
            var asking = AskAsync(cluster, request, others, needed - ownAnswers);
            var own = await local.PageAsync(request);
            var pages = await asking;
            var answers = pages.Count + ownAnswers;
            pages.Add(own);
            listed.UnionWith(pages.SelectMany(static page => page.Page).Where(MayHaveElement).Select(static held => held.Key));
            var end = pages.Min(static page => page.Covered?.Key);
            var (differing, stale) = Differences(cached, pages, end, enoughCopies);
            if (
                answers < needed
                || !await MergeAsync(cluster, cached, differing, answers, needed)
                || !await ReadAsync(cluster, cached, stale, needed: cluster.Owns(slot) ? 1 : needed)
            )
            {
                return false;
            }

            from = end is { } last ? KeyGroups.After(last) : null;
        }

        // An element that is in memory alone, since this node's disk never had it, has to be asked for.
        var unlisted = cached.Collection.Stored.Select(cached.Records.KeyOf).Where(record => !listed.Contains(record)).ToList();
        return await ReadAsync(cluster, cached, unlisted, needed);
    }

    // Returns the pages of other owners, and removes the owners that give no page from `owners`. A page may take a cold disk longer than a
    // request has, so the owners get more time unless enough have answered. Beyond those, an owner is waited for only while it answers
    // pings.
    private async Task<List<PeerReply.Keys>> AskAsync(
        ClusterSnapshot cluster,
        PeerRequest.ScanElements request,
        List<NodeId> owners,
        int needed
    )
    {
        var epoch = cluster.EpochOf(Slot.Of(request.Key));
        var late = Deadline.After(TimeoutsForPage * limits.Timeout, time);
        var calls = owners.ConvertAll(CallAsync);
        var all = Task.WhenAll(calls);
        var soon = RequestDeadline;
        var extraOwnerDue = extraOwner.Due(limits.Timeout);
        while (!await Alarm.EndsBeforeAsync(all, Deadline.After(limits.Timeout / ChecksPerTimeout, time), wheel))
        {
            var awaited = owners.Where((_, index) => !calls[index].IsCompleted).ToList();
            var mayLackWrites = diskCheck.IsUnverified || calls.Exists(IsUnverified); // restarts.md, rule 2
            var areQuiet = awaited.TrueForAll(leaders.IsQuiet) && (!mayLackWrites || extraOwnerDue.HasPassed(time));
            if (calls.Count(HasPage) >= needed && (areQuiet || soon.HasPassed(time)))
            {
                break;
            }

            awaited.ForEach(leaders.Ping);
        }

        var pages = new List<PeerReply.Keys>();
        foreach (var (owner, call) in owners.Zip(calls).ToList())
        {
            if (HasPage(call))
            {
                pages.Add((PeerReply.Keys)await call);
            }
            else
            {
                owners.Remove(owner);
            }
        }

        return pages;

        async Task<PeerReply> CallAsync(NodeId owner)
        {
            for (var retryUntil = RequestDeadline; ; )
            {
                var reply = await peers.CallAsync(owner, epoch, request, late, CancellationToken.None);
                if (reply is not PeerReply.Overloaded || !await TryPauseAsync(retryUntil))
                {
                    return reply;
                }
            }
        }

        static bool HasPage(Task<PeerReply> call) => call is { IsCompletedSuccessfully: true, Result: PeerReply.Keys };

        static bool IsUnverified(Task<PeerReply> call) => call is { IsCompletedSuccessfully: true, Result.IsUnverified: true };
    }

    // Waits before a call that a full link has refused is sent again. Returns false if the time for retries is up.
    private async Task<bool> TryPauseAsync(Deadline retryUntil)
    {
        if (retryUntil.HasPassed(time))
        {
            return false;
        }

        await Task.Delay(OverloadPause, time);
        return true;
    }

    // Reads records from all owners that have listed them, and then the failed ones from a mere quorum. An owner lists a damaged record,
    // but cannot answer a read of it.
    private async Task<bool> MergeAsync(ClusterSnapshot cluster, CachedCollection cached, List<Key> records, int answers, int needed) =>
        await ReadAsync(cluster, cached, records, answers)
        || (answers > needed && await ReadAsync(cluster, cached, cached.TakeArrivals(), needed));

    private static bool MayHaveElement(HeldKey held) => held.Unknowing || held.Container.Has(ValueKind.Element);

    // Returns the records in which the owners differ, and those in which only memory does: this node's disk may have got one since the
    // arrivals were read. A removal that `enoughCopies` of the pages have needs no repair, unless another page has the element.
    private static (List<Key> Differing, List<Key> Stale) Differences(
        CachedCollection cached,
        List<PeerReply.Keys> pages,
        Key? end,
        int enoughCopies
    )
    {
        var differing = new List<Key>();
        var stale = new List<Key>();
        var listed = pages.SelectMany(static page => page.Page).Where(held => end is not { } last || held.Key.CompareTo(last) <= 0);
        foreach (var copies in listed.GroupBy(static held => held.Key))
        {
            var first = copies.First().Container;
            var isRemoved = !copies.Any(MayHaveElement);
            if (
                copies.Count() < (isRemoved ? enoughCopies : pages.Count)
                || copies.Any(held => held.Unknowing || held.Container.Digest != first.Digest)
            )
            {
                differing.Add(copies.Key);
            }
            else if (!isRemoved && !cached.Agrees(copies.Key, first))
            {
                stale.Add(copies.Key);
            }
        }

        return (differing, stale);
    }
}
