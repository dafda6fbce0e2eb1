using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Core.Versions;
using Toystore.Node.Cluster;
using Toystore.Node.Copies;
using Toystore.Node.Peers.Messages;
using Toystore.Node.Requests;
using Toystore.Storage;

namespace Toystore.Node.Collections;

/// <summary>
/// Removes the element records of collections that plain writes of this node have replaced (docs/protocols/collections.md, rule 2). Such a
/// write covers the head and the packed elements, but no record, so a concurrent head would show all records again.
/// </summary>
/// <remarks>While all owners are reachable, the records are left to the purge, which needs no tombstones.</remarks>
internal sealed class ReplacedElements(CoordinationParts parts, Coordinator coordinator, LocalElements local, SlotFloors floors)
{
    private const int NotedMax = 10_000; // further collections are left to the purge
    private const int AtOnce = 500; // few, since clients' writes wait behind them

    private static readonly WriteOptions Options = new() { OmitsContext = true };

    private readonly Lock _lock = new(); // guards the field below
    private readonly HashSet<Replaced> _noted = [];

    private Deadline Soon => Deadline.After(parts.Limits.Timeout, parts.Time);

    /// <summary>Notes that the write with this dot has replaced a record with heads.</summary>
    public void Note(Key key, Container record, Dot dot)
    {
        var heads = record.Siblings.ToArray().Where(static version => !version.Value.IsEmpty).Select(CollectionHead.Read);
        var replaced = new Replaced(Key.From(key.Span.ToArray()), [.. heads.OfType<CollectionHead>()], dot) { Seen = record.Context };
        lock (_lock)
        {
            if (_noted.Count < NotedMax)
            {
                _noted.Add(replaced);
            }
        }
    }

    /// <summary>Removes the records of the noted collections that have an owner out of reach. The next call retries failures.</summary>
    public async Task RemoveAsync(CancellationToken cancellationToken)
    {
        List<Replaced> due;
        lock (_lock)
        {
            _noted.RemoveWhere(each => each.By.Time <= floors[Slot.Of(each.Key)]);
            due = [.. _noted.Where(each => LacksOwner(Slot.Of(each.Key))).OrderBy(static each => each.By)];
        }

        foreach (var replaced in due)
        {
            cancellationToken.ThrowIfCancellationRequested();
            if (await TryRemoveAsync(replaced, cancellationToken))
            {
                lock (_lock)
                {
                    _noted.Remove(replaced);
                }
            }
        }
    }

    private static bool IsSeen(Container element, VersionVector seen) =>
        element.Siblings.ToArray().Any(version => version.Kind == ValueKind.Element && seen.Covers(version.Dot));

    private bool LacksOwner(Slot slot)
    {
        var cluster = parts.Cluster.Now.Whole;
        return cluster.Ring.AllOwners(slot).ToArray().Any(owner => !parts.Reaches(cluster, owner));
    }

    private async Task<bool> TryRemoveAsync(Replaced replaced, CancellationToken cancellationToken)
    {
        var (cluster, slot) = (parts.Cluster.Now, Slot.Of(replaced.Key));
        cluster = parts.GivesUpVoters(cluster, slot) ? cluster.Fallback : cluster;
        if (!cluster.Owns(slot))
        {
            return true;
        }

        // While a quorum still shows the collection, its readers would see it lose its elements one by one.
        var needed = cluster.Ring.QuorumsOf(slot).Reads;
        var reading = await coordinator.Reader.ReadAsync(cluster, replaced.Key, needed, sloppy: true, Soon, cancellationToken);
        if (reading.Container is not { } record || !record.Context.Covers(replaced.By) || replaced.IsListedIn(record))
        {
            return false;
        }

        try
        {
            await CoverLastWriteAsync(replaced);
            var isDone = true;
            await local.ReadPagesAsync(replaced.Key, async page =>
            {
                foreach (var some in page.Where(held => IsSeen(held.Container, replaced.Seen)).Chunk(AtOnce))
                {
                    cancellationToken.ThrowIfCancellationRequested();
                    isDone = isDone && await DeleteAsync(cluster, some, replaced.Seen) is WriteOutcome.Done;
                }
            });
            return isDone;
        }
        catch (StoreException)
        {
            return false;
        }
    }

    // The elements of the last write have later dots than its head. They are told from those of a concurrent write by the head's digest.
    private async Task CoverLastWriteAsync(Replaced replaced)
    {
        if (replaced.Heads is not [{ Digest: { } counted } head])
        {
            return;
        }

        var (records, seen, digest) = (new ElementRecords(replaced.Key), replaced.Seen, 0UL);
        await local.ReadPagesAsync(replaced.Key, page =>
        {
            foreach (var held in page)
            {
                if (records.Read(held.Key, held.Container, head.RecordGenerations) is { } element)
                {
                    digest += element.Stamp;
                    seen = seen.Covers(element.Dot) ? seen : seen.With(element.Dot);
                }
            }

            return default;
        });
        replaced.Seen = digest == counted ? seen : replaced.Seen;
    }

    private ValueTask<WriteOutcome?> DeleteAsync(ClusterSnapshot cluster, HeldKey[] elements, VersionVector seen)
    {
        var places = Array.ConvertAll(elements, static held => StoreKey.Data(held.Key));
        var writes = Array.ConvertAll(elements, held => TombstoneOf(held.Container));
        var set = new WriteSet(places, writes, Options)
        {
            IsAtomic = false,
            BeginBy = Soon,
            Deadline = Soon,
        };
        return Commit.OfOneAsync(parts, coordinator, cluster, set);

        // The context of the key says nothing about this record, so the tombstone covers only versions that the record has.
        ClientWrite TombstoneOf(Container element)
        {
            var covered = default(VersionVector);
            foreach (var version in element.Siblings)
            {
                covered = seen.Covers(version.Dot) ? covered.With(version.Dot) : covered;
            }

            return new ClientWrite(null, covered, Coverage.Seen, RequestId: null, Above: default) { Kind = ValueKind.Element };
        }
    }

    private sealed class Replaced(Key key, CollectionHead[] heads, Dot by)
    {
        public Key Key => key;

        public CollectionHead[] Heads => heads;

        public Dot By => by;

        // The dots of the elements that the write has replaced.
        public required VersionVector Seen { get; set; }

        public bool IsListedIn(Container record) =>
            record
                .Siblings.ToArray()
                .SelectMany(static version => CollectionHead.Read(version)?.Generations ?? [])
                .Intersect(heads.SelectMany(static head => head.Generations))
                .Any();
    }
}
