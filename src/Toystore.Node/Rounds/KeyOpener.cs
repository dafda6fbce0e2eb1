using System.Runtime.CompilerServices;
using Toystore.Commands;
using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Core.Versions;
using Toystore.Core.Voting;
using Toystore.Node.Cluster;
using Toystore.Node.Collections;
using Toystore.Node.Peers.Messages;
using Toystore.Node.Requests;
using Toystore.Node.Runtime;
using Toystore.Node.Voting;
using Toystore.Tasks;

namespace Toystore.Node.Rounds;

/// <summary>
/// Opens keys for a round: reads the record of each with the best quorum that can be had, and brings its collection into memory.
/// </summary>
internal sealed class KeyOpener(
    CoordinationParts parts,
    Coordinator coordinator,
    CollectionCache cache,
    CollectionLoader loader,
    CollectionTidier tidier
)
{
    private const int LargeCount = 2048; // elements, from which on a load holds up only its own key
    private static readonly TimeSpan UntilLarge = TimeSpan.FromMilliseconds(50);

    private static readonly WriteOutcome.NotDone NoMemory = Refusals.Transient(
        "The leader of the key ran out of memory while loading it; nothing was done. If this persists, give the nodes more memory."
    );

    /// <summary>The heads that reads have to write.</summary>
    public HeadRepairs Repairs { get; } = new();

    /// <summary>
    /// Opens a key that no other work of this node has open. <paramref name="read"/>: the round's read, which may have no result.
    /// Returns null if the key has to be tried again: it is still being loaded, needs a hold, has just expired, or its slot has changed.
    /// </summary>
    [AsyncMethodBuilder(typeof(PooledBuilder<>))]
    public async ValueTask<StoredKey?> OpenAsync(
        Authority authority,
        Key key,
        DigestRead read,
        DateTimeOffset now,
        Deadline deadline,
        TimeSpan? loadWait = null
    )
    {
        var cluster = authority.Cluster;
        var slot = authority.SlotOf(key);
        var agreed = read.NeedsOwnCopy ? await ReadConfirmedAsync(cluster, key, read) : read.Record;
        if (
            (agreed is not null ? new Reading(agreed, Certainty.Strict, null) : await ReadAsync(cluster, key, read.Hold, deadline))
            is not var (record, certainty, transient)
        )
        {
            return null;
        }

        // The owners in a region may all lack a write of the voters (regions.md, rule 3).
        if (cluster.View == OwnerView.Fallback && certainty > Certainty.InRegion)
        {
            certainty = Certainty.InRegion;
        }

        var moment = UnixTime.From(now);
        if (
            read.MustNotExpire
            && record.LastWrite?.ExpiresAt is { } expiry
            && moment < expiry
            && expiry <= UnixTime.From(parts.Time.GetUtcNow())
        )
        {
            return null;
        }

        if (CollectionHead.Of(record, moment) is not { } head)
        {
            if (certainty > Certainty.Sloppy && UnconfirmedDeletes.AreIn(record))
            {
                var wait = loadWait ?? deadline.Remaining(parts.Time) / 3;
                return await OpenAfterFallbackAsync(authority, key, new Reading(record, certainty, transient), moment, wait);
            }

            cache.Remove(key);
            return OpenString(key, new Reading(record, certainty, transient), moment);
        }

        if (CachedOf(key, head, cluster.Topology.SinceOf(slot), cluster.View) is not { } cached)
        {
            return OpenCollection(key, new Reading(record, certainty, transient), head, loaded: default, moment);
        }

        var isNew = !cached.IsLoaded;
        var hasQuorum = head.IsAlive(moment) && certainty > Certainty.Sloppy;
        var reading = new HeadReading(head, record.Digest, hasQuorum, hasQuorum ? authority.LeadOf(slot) : null);
        if (!await TryLoadAsync(cluster, cached, reading, loadWait ?? deadline.Remaining(parts.Time) / 3))
        {
            return null;
        }

        if (cached.LacksMemory)
        {
            cache.Remove(key);
            if (cache.TryMakeRoom())
            {
                return null;
            }

            transient = NoMemory;
        }

        var mayWriteHead = reading.Lead is not null && certainty == Certainty.Strict && cached.WholeUnder is not null;
        var isMiscounted = head.ConfirmedDigest is { } counted && counted != cached.Digest;
        var repairsHead = mayWriteHead && isMiscounted && Repairs.Of(key) != HeadRepair.Refused;
        if (repairsHead && !authority.NeedsHolds)
        {
            Repairs.Note(key, HeadRepair.Due);
            return null;
        }

        if (repairsHead)
        {
            authority.NoteHeadRepair();
        }

        cached.ShowPacked(record.Packed, head);
        cached.Collection.HideExpired(moment);
        return OpenCollection(key, new Reading(record, certainty, transient), head, new Loaded(cached, isNew, repairsHead), moment);
    }

    /// <summary>Completes a round's read of one record with a strict quorum, and loads no collection.</summary>
    public async ValueTask<QuorumReading> ReadStrictlyAsync(ClusterSnapshot cluster, Key key, DigestRead read, Deadline deadline)
    {
        var needed = cluster.Ring.QuorumsOf(Slot.Of(key)).Strict.Reads;
        var agreed = read.NeedsOwnCopy ? await ReadConfirmedAsync(cluster, key, read) : read.Record;
        if (agreed is not null)
        {
            return new QuorumReading(agreed, needed, 0, "");
        }

        var holds = read.Hold != default;
        if (holds && await HoldAndReadAsync(cluster, key, read.Hold, deadline) is { Container: not null } held)
        {
            return held;
        }

        // After a hold has failed, this read tells owners that are out of reach from those that wait for plain writes.
        var reading = await coordinator.Reader.ReadAsync(cluster, key, needed, sloppy: false, deadline, CancellationToken.None);
        return holds && reading.Container is not null ? await HoldAgainAsync(cluster, key, read.Hold, reading, deadline) : reading;
    }

    /// <summary>True if a slot's majority is known to be out of reach, and W members, including this node, answer a ping.</summary>
    public async Task<bool> IsOnWritableSideAsync(ClusterSnapshot cluster, Slot slot, Deadline deadline)
    {
        if (parts.CanReadStrictly(cluster, slot))
        {
            return false;
        }

        var missing = cluster.Ring.QuorumsOf(slot).Writes - 1;
        var third = Deadline.After(deadline.Remaining(parts.Time) / 3, parts.Time);
        var pings = cluster
            .Topology.Members.ToArray()
            .Where(member => member.Id != cluster.Self && parts.Peers.Health(member.Id).IsCountedOn)
            .Select(member =>
                parts.Peers.CallAsync(member.Id, cluster.Epoch, PeerRequest.Probe.Instance, third, CancellationToken.None).AsTask()
            )
            .ToList();
        while (missing > 0 && pings.Count >= missing)
        {
            var ping = await Task.WhenAny(pings);
            pings.Remove(ping);
            missing -= await ping is PeerReply.Here ? 1 : 0;
        }

        return missing == 0;
    }

    // A key that does not exist keeps its version when its tombstone or its expired value is swept only if both count as nothing, which
    // would hide that it was written and deleted in between. So a sweep counts as a change.
    private static long VersionOf(Container record, bool exists, ulong elements) => (long)(record.Digest + elements + (exists ? 1UL : 0));

    // Also opens a key that does not exist.
    private static StoredKey OpenString(Key key, Reading reading, UnixTime moment)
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

    private StoredKey OpenCollection(Key key, Reading reading, CollectionHead head, Loaded loaded, UnixTime moment)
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

        var isWhole = cached is null || cached.WholeUnder is not null;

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
    private async ValueTask<StoredKey?> OpenAfterFallbackAsync(
        Authority authority,
        Key key,
        Reading reading,
        UnixTime moment,
        TimeSpan wait
    )
    {
        var cluster = authority.Cluster;
        var slot = authority.SlotOf(key);
        var head = UnconfirmedDeletes.Head;
        var cached = CachedOf(key, head, cluster.Topology.SinceOf(slot), cluster.View)!;
        if (
            !await TryLoadAsync(
                cluster,
                cached,
                new HeadReading(head, reading.Record.Digest, HasQuorum: true, authority.LeadOf(slot)),
                wait
            )
        )
        {
            return null;
        }

        if (cached.WholeUnder is not null)
        {
            return OpenString(key, reading, moment);
        }

        cache.Remove(key);
        return OpenString(key, reading with { Certainty = Certainty.Alone }, moment);
    }

    // Reads this node's copy from the disk. Returns null if the disk is slow, or if the digests of the round's read differ.
    private async Task<Container?> ReadConfirmedAsync(ClusterSnapshot cluster, Key key, DigestRead read)
    {
        var reading = coordinator.ReadOwnAsync(cluster, key);
        if (!await Alarm.EndsBeforeAsync(reading, Deadline.After(parts.Hedging.PatienceOfBatch, parts.Time), parts.Wheel))
        {
            return null;
        }

        var own = await reading;
        return coordinator.Knows(cluster, Slot.Of(key), own) ? read.IfConfirmed(own.Container) : null;
    }

    [AsyncMethodBuilder(typeof(PooledBuilder<>))]
    private async ValueTask<Reading?> ReadAsync(ClusterSnapshot cluster, Key key, HoldName hold, Deadline deadline)
    {
        var slot = Slot.Of(key);
        var quorums = cluster.Ring.QuorumsOf(slot);
        WriteOutcome.NotDone? transient = null;
        for (var attempt = parts.CanReadStrictly(cluster, slot) ? 0 : 1; attempt < 2; attempt++)
        {
            var isSloppy = attempt > 0;
            var third = Deadline.After(deadline.Remaining(parts.Time) / 3, parts.Time);
            var reading =
                !isSloppy && hold != default
                    ? await HoldAndReadAsync(cluster, key, hold, deadline)
                    : await coordinator.Reader.ReadAsync(
                        cluster,
                        key,
                        isSloppy ? quorums.Reads : quorums.Strict.Reads,
                        isSloppy,
                        third,
                        CancellationToken.None
                    );
            if (reading.Container is { } record)
            {
                var isStrict = !isSloppy || (reading.StandIns == 0 && quorums.Reads >= quorums.Strict.Reads);
                if (isSloppy && isStrict && hold != default && !reading.IsBehindOwn)
                {
                    // The owners answer after all, but this read has held nothing.
                    var again = await HoldAgainAsync(cluster, key, hold, reading, deadline);
                    return new Reading(
                        again.Container ?? record,
                        again.Container is null ? Certainty.ForReads : Certainty.Strict,
                        again.Transient
                    );
                }

                return new Reading(
                    record,
                    !isStrict ? Certainty.Sloppy
                        : reading.IsBehindOwn ? Certainty.ForReads
                        : Certainty.Strict,
                    transient
                );
            }

            if (!isSloppy)
            {
                transient = reading.Transient;
            }

            if (reading.Newer.IsThere && await parts.LearnAsync(reading.Newer, deadline) is not null)
            {
                return null;
            }
        }

        var own = coordinator.ReadOwnAsync(cluster, key);
        if (!await Alarm.EndsBeforeAsync(own, deadline, parts.Wheel))
        {
            return null;
        }

        var held = await own;
        return new Reading(held.Container, coordinator.Knows(cluster, slot, held) ? Certainty.Stale : Certainty.Alone, transient);
    }

    private Task<QuorumReading> HoldAndReadAsync(ClusterSnapshot cluster, Key key, HoldName hold, Deadline deadline) =>
        new HoldingRead(parts, coordinator, cluster, key, hold).RunAsync(deadline);

    private Task<QuorumReading> HoldAgainAsync(ClusterSnapshot cluster, Key key, HoldName hold, QuorumReading unheld, Deadline deadline) =>
        new HoldingRead(parts, coordinator, cluster, key, hold) { OwnersUp = unheld.Answers }.RunAsync(deadline);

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
            cache.Add(cached = new CachedCollection(key, head.RecordGenerations, new Collection(head.Type), since) { View = view });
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
            // Catching up is waited for at any size: it may be needed before each round, which would then never find it done.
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
        var until = Deadline.After(wait, parts.Time);
        while (!cached.Loading.IsCompleted && cached.Collection.Count < LargeCount && !until.HasPassed(parts.Time))
        {
            await EndsWithinAsync(cached, UntilLarge);
        }

        return cached.Loading.IsCompleted;
    }

    private ValueTask<bool> EndsWithinAsync(CachedCollection cached, TimeSpan time) =>
        cached.Loading.IsCompleted ? new(true) : Alarm.EndsBeforeAsync(cached.Loading, Deadline.After(time, parts.Time), parts.Wheel);

    private readonly record struct Reading(Container Record, Certainty Certainty, WriteOutcome.NotDone? Transient)
    {
        // One owner cannot say that a key does not exist.
        public Certainty IfAbsent => Certainty == Certainty.Stale ? Certainty.Alone : Certainty;
    }

    // The default stands for a collection without element records.
    private readonly record struct Loaded(CachedCollection? Cached, bool IsNew, bool RepairsHead);
}
