using System.Runtime.CompilerServices;
using Toystore.Commands;
using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Core.Versions;
using Toystore.Node.Cluster;
using Toystore.Node.Collections;
using Toystore.Node.Requests;
using Toystore.Node.Runtime;
using Toystore.Tasks;

namespace Toystore.Node.Jobs;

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
    private readonly AgreedReads _agreed = new(parts);

    /// <summary>
    /// Opens a key whose lock the caller holds. Null if it has to be tried again: it is still being loaded, or its slot has changed.
    /// </summary>
    [AsyncMethodBuilder(typeof(PooledBuilder<>))]
    public async ValueTask<StoredKey?> OpenAsync(ClusterSnapshot cluster, Key key, DateTimeOffset now, Deadline deadline)
    {
        var agreed = _agreed.TryBegin(cluster, key, deadline);
        await (agreed?.Ended ?? Task.CompletedTask);
        if (
            (agreed?.Record is { } same ? (same, Certainty.Strict) : await ReadAsync(cluster, key, deadline)) is not var (record, certainty)
        )
        {
            return null;
        }

        // One owner cannot say that a key does not exist.
        var ifAbsent = certainty == Certainty.Stale ? Certainty.Alone : certainty;
        var moment = UnixTime.From(now);
        if (CollectionHead.Of(record, moment) is not { } head)
        {
            cache.Remove(key);
            var value = Presentation.Values(record, ConflictPolicy.LastWriteWins, moment) is [var shown] ? shown : default(Value?);
            return new StoredKey(key, new KeyContent(value), record, value is null ? ifAbsent : certainty)
            {
                Version = VersionOf(record, value is not null, 0),
                IsUnread = certainty < Certainty.Sloppy,
            };
        }

        var isAlive = head.IsAlive(moment);
        if (
            await LoadAsync(cluster, key, head, record.Digest, hasQuorum: isAlive && certainty > Certainty.Sloppy, deadline)
            is not { } cached
        )
        {
            return null;
        }

        if (isAlive && cached.Collection.Count == 0)
        {
            tidier.Note(key);
        }

        certainty = isAlive && cached.Collection.Count > 0 ? certainty : ifAbsent;
        var isWhole = cached.WholeUnder is not null;
        var content = isAlive ? new KeyContent(null, cached.Collection, head.ExpiresAt?.ToDateTimeOffset()) : default;
        return new StoredKey(key, content, record, isAlive && !isWhole && certainty > Certainty.Sloppy ? Certainty.Alone : certainty)
        {
            Head = head,
            Cached = cached,
            IsPartial = !isWhole,
            Version = VersionOf(record, isAlive, cached.Digest),

            // An expired head is never swept while an earlier one without an expiry stands beside it.
            IsUnsettled = isAlive ? head.Digest != cached.Digest || cached.Collection.Count == 0 : record.Siblings.Length > 1,
        };
    }

    // A key that does not exist keeps its version when its tombstone or its expired value is swept only if both count as nothing, which
    // would hide that it was written and deleted in between. So a sweep counts as a change.
    private static long VersionOf(Container record, bool exists, ulong elements) => (long)(record.Digest + elements + (exists ? 1UL : 0));

    [AsyncMethodBuilder(typeof(PooledBuilder<>))]
    private async ValueTask<(Container Record, Certainty Certainty)?> ReadAsync(ClusterSnapshot cluster, Key key, Deadline deadline)
    {
        var slot = Slot.Of(key);
        var quorums = cluster.Ring.QuorumsOf(slot);
        for (var attempt = coordinator.CanReadStrictly(cluster, slot) ? 0 : 1; attempt < 2; attempt++)
        {
            var isSloppy = attempt > 0;
            var third = Deadline.After(deadline.Remaining(parts.Time) / 3, parts.Time);
            var reading = await coordinator.Reader.ReadAsync(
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
                return (
                    record,
                    !isStrict ? Certainty.Sloppy
                    : reading.IsBehindOwn ? Certainty.BehindOwn
                    : Certainty.Strict
                );
            }

            if (reading.Newer.IsThere && await parts.LearnAsync(reading.Newer, deadline) is not null)
            {
                return null;
            }
        }

        var own = coordinator.ReadOwnAsync(cluster, key);
        return await Alarm.EndsBeforeAsync(own, deadline, parts.Wheel) && await own is var held
            ? (held.Container, coordinator.Knows(cluster, slot, held) ? Certainty.Stale : Certainty.Alone)
            : null;
    }

    private async ValueTask<CachedCollection?> LoadAsync(
        ClusterSnapshot cluster,
        Key key,
        CollectionHead head,
        ulong record,
        bool hasQuorum,
        Deadline deadline
    )
    {
        var since = cluster.Topology.SinceOf(Slot.Of(key));
        if (cache.Find(key) is not { } cached || !cached.Suits(head, since))
        {
            cache.Add(cached = new CachedCollection(key, head.Generations, new Collection(head.Type), since));
        }

        if (!await HasEndedAsync(cached.Loading, deadline))
        {
            return null;
        }

        if (cached is { IsLoaded: true, HasArrivals: false } && (cached.WholeUnder == record || head.Digest == cached.Digest))
        {
            cached.WholeUnder = record;
        }
        else if (!await HasEndedAsync(cached.Loading = loader.LoadAsync(cluster, cached, head, record, hasQuorum), deadline))
        {
            return null;
        }

        cache.NoteUse(cached);
        return cached;
    }

    private async ValueTask<bool> HasEndedAsync(Task loading, Deadline deadline) =>
        loading.IsCompleted
        || await Alarm.EndsBeforeAsync(loading, Deadline.After(deadline.Remaining(parts.Time) / 3, parts.Time), parts.Wheel);
}

/// <summary>An open key with what is stored of it.</summary>
/// <param name="key">The key.</param>
/// <param name="found">The content that commands find.</param>
/// <param name="record">The record of the key, which a write replaces.</param>
/// <param name="certainty">The degree to which the key is known.</param>
internal sealed class StoredKey(Key key, KeyContent found, Container record, Certainty certainty) : OpenKey(key, found)
{
    /// <summary>The record of the key, which a write replaces.</summary>
    public Container Record => record;

    /// <summary>The degree to which the key is known.</summary>
    public Certainty Certainty => certainty;

    /// <summary>The head in the record, expired or not; null if there is none.</summary>
    public CollectionHead? Head { get; init; }

    /// <summary>The collection of that head.</summary>
    public CachedCollection? Cached { get; init; }

    /// <summary>The stored element, or none, for each of its names that the round has changed; null if it has changed none.</summary>
    public Dictionary<Element, Element?>? Replaced { get; set; }
}

/// <summary>The degrees to which a key is known.</summary>
internal enum Certainty
{
    /// <summary>As far as this node has it: enough for a write that merges.</summary>
    Alone,

    /// <summary>As this node has it, an owner that knows the key and has content for it: enough for a read that may be stale.</summary>
    Stale,

    /// <summary>As R members have it, stand-ins included: enough for a read.</summary>
    Sloppy,

    /// <summary>As a strict quorum of other owners has it, which has no room for what this node holds: not enough for a step.</summary>
    BehindOwn,

    /// <summary>With every write that a strict quorum has taken: enough for a step.</summary>
    Strict,
}
