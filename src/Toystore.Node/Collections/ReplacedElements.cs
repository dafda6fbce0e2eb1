using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Core.Versions;
using Toystore.Node.Cluster;
using Toystore.Node.Copies;
using Toystore.Node.Peers.Messages;
using Toystore.Node.Quorum;
using Toystore.Node.Runtime;
using Toystore.Storage;

namespace Toystore.Node.Collections;

/// <summary>
/// Removes the element records of collections that plain writes of this node have replaced (docs/protocols/collections.md, rule 2). Such a
/// write covers the head and the packed elements, but no record, so a concurrent head would show all records again.
/// </summary>
/// <remarks>Once all owners have the write, the records are left to the purge, which needs no tombstones.</remarks>
internal sealed class ReplacedElements(
    CurrentCluster current,
    Reach reach,
    QuorumReader reader,
    SetWriter setWriter,
    NodeLimits limits,
    TimeProvider time,
    LocalElements local,
    SlotFloors floors
)
{
    private const int NotedMax = 10_000; // further collections are left to the purge
    private const int DeletesAtOnce = 500; // few, since clients' writes wait behind them

    private static readonly TimeSpan BetweenFirstTries = TimeSpan.FromSeconds(0.5); // doubles with each failure
    private static readonly TimeSpan BetweenTriesMax = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan WorkMax = TimeSpan.FromSeconds(1); // for one call, since the tidier waits
    private static readonly WriteOptions Options = new() { OmitsContext = true };

    private readonly Lock _lock = new(); // guards the field below
    private readonly HashSet<Replaced> _noted = [];

    private Deadline RequestDeadline => Deadline.After(limits.Timeout, time);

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

    /// <summary>Removes the records of the noted collections that have an owner out of reach. Later calls do what is left.</summary>
    public async Task RemoveAsync(CancellationToken cancellationToken)
    {
        List<Replaced> due;
        lock (_lock)
        {
            _noted.RemoveWhere(each => each.By.Time <= floors[Slot.Of(each.Key)]);
            due = [.. _noted.Where(each => each.RetryAt?.HasPassed(time) ?? true).OrderBy(static each => (each.Pause, each.By))];
        }

        var until = Deadline.After(WorkMax, time);
        foreach (var replaced in due.TakeWhile(_ => !until.HasPassed(time)))
        {
            cancellationToken.ThrowIfCancellationRequested();
            if (!LacksOwner(Slot.Of(replaced.Key)))
            {
                ForgetIf(await IsOnAllOwnersAsync(replaced, cancellationToken), replaced);
                continue;
            }

            ForgetIf(await TryRemoveAsync(replaced, cancellationToken), replaced);
            replaced.Pause = TimeSpan.FromTicks(Math.Clamp(replaced.Pause.Ticks * 2, BetweenFirstTries.Ticks, BetweenTriesMax.Ticks));
            replaced.RetryAt = Deadline.After(replaced.Pause, time);
        }
    }

    private static bool IsSeen(Container element, VersionVector seen) =>
        element.Siblings.ToArray().Any(version => version.Kind == ValueKind.Element && seen.Covers(version.Dot));

    private void ForgetIf(bool isDone, Replaced replaced)
    {
        lock (_lock)
        {
            if (isDone)
            {
                _noted.Remove(replaced);
            }
        }
    }

    // A read sees one group of owners, so it cannot tell with regions or during a move. The timeout is short, since an owner may just have
    // gone.
    private async Task<bool> IsOnAllOwnersAsync(Replaced replaced, CancellationToken cancellationToken)
    {
        var cluster = current.Now;
        var slot = Slot.Of(replaced.Key);
        if (!cluster.Topology.Regions.IsEmpty || cluster.Ring.StageOf(slot) != MoveStage.Settled)
        {
            return false;
        }

        var owners = cluster.Ring.AllOwners(slot).Length;
        var until = Deadline.After(limits.Timeout / 4, time);
        var reading = await reader.ReadAsync(cluster, replaced.Key, owners, sloppy: false, until, cancellationToken);
        return reading.Container?.Context.Covers(replaced.By) == true;
    }

    private bool LacksOwner(Slot slot)
    {
        var cluster = current.Now.Whole;
        return cluster.Ring.AllOwners(slot).ToArray().Any(owner => !reach.IsUp(cluster, owner, Up.Likely));
    }

    private async Task<bool> TryRemoveAsync(Replaced replaced, CancellationToken cancellationToken)
    {
        var cluster = current.Now;
        var slot = Slot.Of(replaced.Key);
        if (reach.GivesUpVoters(cluster, slot))
        {
            cluster = cluster.Fallback;
        }

        if (!cluster.Owns(slot))
        {
            return true;
        }

        // While a quorum still shows the collection, its readers would see it lose its elements one by one.
        var needed = cluster.Ring.QuorumsOf(slot).Reads;
        var reading = await reader.ReadAsync(cluster, replaced.Key, needed, sloppy: true, RequestDeadline, cancellationToken);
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
                foreach (var some in page.Where(held => IsSeen(held.Container, replaced.Seen)).Chunk(DeletesAtOnce))
                {
                    cancellationToken.ThrowIfCancellationRequested();
                    isDone = isDone && (await DeleteAsync(cluster, some, replaced.Seen)).Outcome is WriteOutcome.Done;
                }
            });
            return isDone;
        }
        catch (StoreException)
        {
            return false;
        }
    }

    // Adds the elements of the collection's last write to `replaced.Seen`, since they have later dots than their head. This is done only if
    // the stamps add up to the head's digest, which rules out elements of a concurrent write.
    private async Task CoverLastWriteAsync(Replaced replaced)
    {
        if (replaced.Heads is not [{ Digest: { } counted } head])
        {
            return;
        }

        var records = new ElementRecords(replaced.Key);
        var seen = replaced.Seen;
        var digest = 0UL;
        await local.ReadPagesAsync(replaced.Key, page =>
        {
            foreach (var held in page)
            {
                if (records.Read(held.Key, held.Container, head.RecordGenerations) is { } element)
                {
                    digest += element.Stamp;
                    if (!seen.Covers(element.Dot))
                    {
                        seen = seen.With(element.Dot);
                    }
                }
            }

            return default;
        });
        if (digest == counted)
        {
            replaced.Seen = seen;
        }
    }

    private ValueTask<WriteAttempt> DeleteAsync(ClusterSnapshot cluster, HeldKey[] elements, VersionVector seen)
    {
        var places = Array.ConvertAll(elements, static held => StoreKey.Data(held.Key));
        var writes = Array.ConvertAll(elements, held => TombstoneOf(held.Container));
        var set = new WriteSet(places, writes, Options) { BeginBy = RequestDeadline, Deadline = RequestDeadline };
        return setWriter.WriteAsync(cluster, set);

        // The context of the key says nothing about this record, so the tombstone covers only versions that the record has.
        ClientWrite TombstoneOf(Container element)
        {
            var covered = default(VersionVector);
            foreach (var version in element.Siblings)
            {
                if (seen.Covers(version.Dot))
                {
                    covered = covered.With(version.Dot);
                }
            }

            return new ClientWrite(null, covered, Coverage.Seen, RequestId: null, Above: default) { Kind = ValueKind.Element };
        }
    }

    private sealed class Replaced(Key key, CollectionHead[] heads, Dot by)
    {
        public Key Key => key;

        public CollectionHead[] Heads => heads;

        public Dot By => by;

        // The wait after the last failed removal, and its end.
        public TimeSpan Pause { get; set; }

        public Deadline? RetryAt { get; set; }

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
