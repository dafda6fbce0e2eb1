using System.Runtime.CompilerServices;
using Toystore.Commands;
using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Core.Versions;
using Toystore.Node.Cluster;
using Toystore.Node.Collections;
using Toystore.Node.Peers.Messages;
using Toystore.Node.Requests;
using Toystore.Node.Runtime;
using Toystore.Tasks;

namespace Toystore.Node.Rounds;

/// <summary>Opens keys for a round: reads the record of each, and brings its collection into memory.</summary>
internal sealed class KeyOpener(
    TimerWheel wheel,
    TimeProvider time,
    KeyReader reader,
    CollectionCache cache,
    CollectionLoader loader,
    CollectionTidier tidier
)
{
    private const int LargeCount = 2048; // elements; a round does not wait for a larger load, so only that key is delayed
    private static readonly TimeSpan SizeCheckInterval = TimeSpan.FromMilliseconds(50);

    private static readonly WriteOutcome.NotDone NoMemory = Refusals.Transient(
        "The leader of the key ran out of memory while loading it; nothing was done. If this persists, give the nodes more memory."
    );

    /// <summary>The heads that reads have to write.</summary>
    public HeadRepairs Repairs { get; } = new();

    /// <summary>
    /// Opens a key that no other work of this node has open. <paramref name="read"/>: the round's read, which may have no result.
    /// </summary>
    [AsyncMethodBuilder(typeof(PooledBuilder<>))]
    public async ValueTask<OpenResult> OpenAsync(
        Authority authority,
        Key key,
        DigestRead read,
        DateTimeOffset now,
        Deadline deadline,
        TimeSpan? loadWait = null
    )
    {
        var cluster = authority.Cluster;
        var reading = await reader.ReadAsync(cluster, key, read, deadline);
        if (reading.Retry is { } cause)
        {
            return OpenResult.TryAgain(cause);
        }

        var moment = UnixTime.From(now);
        if (read.MustNotExpire && HasExpiredSince(reading.Record, moment))
        {
            return OpenResult.TryAgain(RetryCause.JustExpired);
        }

        if (CollectionHead.Of(reading.Record, moment) is { } head)
        {
            return CachedOf(key, head, cluster.Topology.SinceOf(authority.SlotOf(key)), cluster.View) is { } cached
                ? await LoadCollectionAsync(authority, cached, reading, head, moment, loadWait ?? LoadWaitUntil(deadline))
                : OpenCollection(key, reading, head, loaded: default, moment);
        }

        if (reading.Certainty > Certainty.Sloppy && UnconfirmedDeletes.AreIn(reading.Record))
        {
            return await OpenAfterFallbackAsync(authority, key, reading, moment, loadWait ?? LoadWaitUntil(deadline));
        }

        cache.Remove(key);
        return OpenString(key, reading, moment);
    }

    /// <summary>Returns a key without a collection, as the log's leader has it.</summary>
    public static StoredKey StringOf(Key key, Container record, UnixTime moment) =>
        OpenString(key, new KeyReading(record, Certainty.Strict, null), moment);

    /// <summary>Returns a key with a whole collection, as the log's leader has it.</summary>
    public static StoredKey CollectionOf(
        Key key,
        Container record,
        CollectionHead head,
        Collection collection,
        CachedCollection? cached,
        UnixTime moment
    )
    {
        var isAlive = head.IsAlive(moment);
        var digest = cached?.Digest ?? 0;
        var isUntidy = collection is { Count: 0 } or { ExpiredCount: > 0 };
        var isUnsettled = isAlive ? head.ConfirmedDigest != digest || isUntidy : record.Siblings.Length > 1;
        var content = isAlive ? new KeyContent(collection, head.ExpiresAt?.ToDateTimeOffset()) : default;
        return new StoredKey(key, content, record, Certainty.Strict)
        {
            Head = head,
            Cached = cached,
            Overlay = cached?.Packed ?? PackedOverlay.None,
            HasHiddenValue = !isAlive && record.Has(ValueKind.Bytes),
            Version = VersionOf(record, isAlive, digest + (ulong)collection.ExpiredCount),
            IsUnsettled = isUnsettled && CollectionHead.WithoutOutdatedRepairs(record) is null,
        };
    }

    private bool HasExpiredSince(Container record, UnixTime moment) =>
        record.LastWrite?.ExpiresAt is { } expiry && moment < expiry && expiry <= UnixTime.From(time.GetUtcNow());

    private TimeSpan LoadWaitUntil(Deadline deadline) => deadline.Remaining(time) / 3;

    // Opens a collection that has element records.
    [AsyncMethodBuilder(typeof(PooledBuilder<>))]
    private async ValueTask<OpenResult> LoadCollectionAsync(
        Authority authority,
        CachedCollection cached,
        KeyReading reading,
        CollectionHead head,
        UnixTime moment,
        TimeSpan wait
    )
    {
        var key = cached.Key;
        var isNew = !cached.IsLoaded;
        var hasQuorum = head.IsAlive(moment) && reading.Certainty > Certainty.Sloppy;
        var lead = hasQuorum ? authority.LeadOf(authority.SlotOf(key)) : null;
        if (!await TryLoadAsync(authority.Cluster, cached, new HeadReading(head, reading.Record.Digest, hasQuorum, lead), wait))
        {
            return OpenResult.TryAgain(RetryCause.StillLoading);
        }

        if (cached.LacksMemory)
        {
            cache.Remove(key);
            if (cache.TryMakeRoom())
            {
                return OpenResult.TryAgain(RetryCause.MemoryWasFreed);
            }

            reading = reading with { Transient = NoMemory };
        }

        var mayWriteHead = lead is not null && reading.Certainty == Certainty.Strict && cached.CompleteAtHeadDigest is not null;
        var isMiscounted = head.ConfirmedDigest is { } counted && counted != cached.Digest;
        var repairsHead = mayWriteHead && isMiscounted && Repairs.Of(key) != HeadRepair.Refused;
        if (repairsHead && !authority.NeedsHolds)
        {
            Repairs.Note(key, HeadRepair.Due);
            return OpenResult.TryAgain(RetryCause.NeedsHold);
        }

        if (repairsHead)
        {
            authority.NoteHeadRepair();
        }

        cached.ShowPacked(reading.Record.Packed, head);
        cached.Collection.HideExpired(moment);
        return OpenCollection(key, reading, head, new Loaded(cached, isNew, repairsHead), moment);
    }

    // The version that WATCH compares. It changes when a tombstone or an expired value is swept. To avoid that, both would have to count as
    // no record at all, which would hide that a key was written and deleted in between.
    private static long VersionOf(Container record, bool exists, ulong elements) => (long)(record.Digest + elements + (exists ? 1UL : 0));

    // Also opens a key that does not exist.
    private static StoredKey OpenString(Key key, KeyReading reading, UnixTime moment)
    {
        var (record, certainty, transient) = reading;
        var value = Presentation.OneValue(record, moment);
        return new StoredKey(key, new KeyContent(value), record, value is null ? reading.IfAbsent : certainty)
        {
            Version = VersionOf(record, value is not null, 0),
            IsUnread = certainty < Certainty.Sloppy,
            HasHiddenValue = value is null && Presentation.Values(record, ConflictPolicy.Siblings, moment).Length > 0,
            Transient = transient,
        };
    }

    private StoredKey OpenCollection(Key key, KeyReading reading, CollectionHead head, Loaded loaded, UnixTime moment)
    {
        var (record, certainty, transient) = reading;
        var cached = loaded.Cached;
        var isAlive = head.IsAlive(moment);
        var collection = cached?.Collection ?? head.Unpack(record);
        var digest = cached?.Digest ?? 0;
        var isUntidy = collection is { Count: 0 } or { ExpiredCount: > 0 };
        var hidesString = CollectionHead.WithoutOutdatedRepairs(record) is not null;
        if ((isAlive && isUntidy) || hidesString)
        {
            tidier.Note(key);
        }

        if (!(isAlive && collection.Count > 0))
        {
            certainty = reading.IfAbsent;
        }

        var isWhole = cached is null || cached.CompleteAtHeadDigest is not null;

        // A read without a strict quorum may lack elements, but not because this node has failed to list its own.
        var hasFailedToLoad = !isWhole && (certainty > Certainty.Sloppy || cached is { IsLoaded: false });
        var content = isAlive ? new KeyContent(collection, head.ExpiresAt?.ToDateTimeOffset()) : default;

        // An expired head is never swept while an earlier one without an expiry stands beside it.
        var isUnsettled = isAlive ? head.ConfirmedDigest != digest || isUntidy : record.Siblings.Length > 1;
        return new StoredKey(key, content, record, isAlive && hasFailedToLoad ? Certainty.Alone : certainty)
        {
            Head = head,
            Cached = cached,
            Overlay = cached?.Packed ?? PackedOverlay.None,
            IsPartial = !isWhole,
            IsUnread = !isAlive && certainty < Certainty.Sloppy,
            HasHiddenValue = !isAlive && record.Has(ValueKind.Bytes),
            Transient = transient,
            IsNewlyLoaded = loaded.IsNew,
            RepairsHead = loaded.RepairsHead,
            Version = VersionOf(record, isAlive, digest + (ulong)collection.ExpiredCount),

            IsUnsettled = isUnsettled && !hidesString, // a new head would replace the string
        };
    }

    // Brings the removals of a fallback to a majority, before the key of its collection is shown as absent (collections.md, rule 8).
    private async ValueTask<OpenResult> OpenAfterFallbackAsync(
        Authority authority,
        Key key,
        KeyReading reading,
        UnixTime moment,
        TimeSpan wait
    )
    {
        var cluster = authority.Cluster;
        var slot = authority.SlotOf(key);
        var head = UnconfirmedDeletes.Head;
        var cached = CachedOf(key, head, cluster.Topology.SinceOf(slot), cluster.View)!;
        var headReading = new HeadReading(head, reading.Record.Digest, HasQuorum: true, authority.LeadOf(slot));
        if (!await TryLoadAsync(cluster, cached, headReading, wait))
        {
            return OpenResult.TryAgain(RetryCause.StillLoading);
        }

        if (cached.CompleteAtHeadDigest is not null)
        {
            return OpenString(key, reading, moment);
        }

        cache.Remove(key);
        return OpenString(key, reading with { Certainty = Certainty.Alone }, moment);
    }

    // Returns null for a collection without element records, which each round decodes from the record of its key.
    private CachedCollection? CachedOf(Key key, CollectionHead head, ulong since, OwnerView view)
    {
        if (!head.HasRecords)
        {
            cache.Remove(key);
            return null;
        }

        if (cache.Find(key) is not { } cached || !cached.Suits(head, since) || cached.View != view)
        {
            cached = new CachedCollection(key, head.RecordGenerations, new Collection(head.Type), since) { View = view };
            cache.Add(cached);
        }

        return cached;
    }

    // Returns false if the collection is still being loaded or sorted. That goes on by itself, whatever becomes of this round.
    [AsyncMethodBuilder(typeof(PooledBuilder<>))]
    private async ValueTask<bool> TryLoadAsync(ClusterSnapshot cluster, CachedCollection cached, HeadReading reading, TimeSpan wait)
    {
        if (!cached.Loading.IsCompleted && !await EndsUnlessLargeAsync(cached, wait))
        {
            return false;
        }

        if (!cached.HasArrivals && reading.FindsWhole(cached))
        {
            cached.NoteWhole(reading);
        }
        else if (!cached.LacksMemory)
        {
            // Wait for a loaded collection to catch up, whatever its size. It may have to before every round, so a round that did not wait
            // would never find it ready.
            var catchesUp = cached.IsLoaded;
            cached.HidePacked();
            cached.Loading = loader.LoadAsync(cluster, cached, reading);
            if (!await (catchesUp ? EndsWithinAsync(cached, wait) : EndsUnlessLargeAsync(cached, wait)))
            {
                return false;
            }
        }

        cache.NoteUse(cached);
        if (cache.IsGrowing(cached))
        {
            cache.NoteLoaded(cached);
        }

        return true;
    }

    private async ValueTask<bool> EndsUnlessLargeAsync(CachedCollection cached, TimeSpan wait)
    {
        var until = Deadline.After(wait, time);
        while (!cached.Loading.IsCompleted && cached.Collection.Count < LargeCount && !until.HasPassed(time))
        {
            await EndsWithinAsync(cached, SizeCheckInterval);
        }

        return cached.Loading.IsCompleted;
    }

    private ValueTask<bool> EndsWithinAsync(CachedCollection cached, TimeSpan wait) =>
        cached.Loading.IsCompleted ? new(true) : Alarm.EndsBeforeAsync(cached.Loading, Deadline.After(wait, time), wheel);

    // The default stands for a collection without element records.
    private readonly record struct Loaded(CachedCollection? Cached, bool IsNew, bool RepairsHead);
}
