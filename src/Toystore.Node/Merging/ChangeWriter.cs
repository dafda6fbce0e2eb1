using Toystore.Commands;
using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Node.Cluster;
using Toystore.Node.Collections;
using Toystore.Node.Copies;
using Toystore.Node.Publishing;
using Toystore.Node.Quorum;
using Toystore.Node.Running;
using Toystore.Node.Runtime;
using Toystore.Node.Watching;
using Toystore.Tasks;

namespace Toystore.Node.Merging;

/// <summary>Stores the changes of a merged operation as writes with a sloppy quorum, and then announces them.</summary>
internal sealed class ChangeWriter(
    SetWriter setWriter,
    CollectionCache cache,
    CollectionTidier tidier,
    SlotFloors floors,
    PackingLimits packing,
    ChangeStreams streams,
    Publisher publisher,
    NodeRandom random,
    NodeLimits limits,
    TimeProvider time
)
{
    private const int SetRecordsMax = 10_000;
    private const int SetBytesMax = 32 << 20;
    private const int LeftoversAtOnce = 500; // few, since clients' writes wait behind them
    private const long BytesOfRecord = 4000; // for timeouts, the overhead of each record counts as this many bytes

    private static readonly WriteOptions Options = new() { OmitsContext = true };
    private static readonly WriteOutcome PartlyStored = new WriteOutcome.Unknown(
        0,
        0,
        "The write takes several batches, and only a part of it is known to be stored."
    );

    /// <summary>True if any client listens to keyspace events.</summary>
    public bool AreEventsWanted => streams.AreEventsWanted;

    /// <summary>
    /// Stores the journal of a keyspace, whose changes are in one slot. Returns null if that is done. Otherwise it takes the changes back
    /// in memory, and returns the operation's reply.
    /// </summary>
    public async Task<Reply?> StoreAsync(ClusterSnapshot cluster, Slot slot, Keyspace keys, Deadline beginBy)
    {
        var plan = new CommitPlan(cache, random, UnixTime.From(keys.Now), floors, cluster.Topology)
        {
            Limits = packing,
            View = cluster.View,
            IsAtomic = false,
        };
        plan.Add(keys);

        // The client waits only for the first removals of a collection that has ended.
        var leftovers = plan.Leftovers ?? [];
        plan.Writes.AddRange(leftovers.Take(LeftoversAtOnce));
        plan.PostponeDrops(keys, includesRemoved: CountFitting(plan.Writes, first: 0) < plan.Writes.Count);
        var attempt = await StoreAsync(cluster, slot, plan, beginBy);
        if (attempt.Outcome is not WriteOutcome.Done)
        {
            plan.Revert(keys, mayBeStored: attempt.Outcome is WriteOutcome.Unknown);
            return attempt.Outcome is { } failure ? Errors.Of(failure) : Reply.SendAgain.Instance;
        }

        KeepInMemory(plan);
        plan.Messages?.ForEach(publisher.Send);
        plan.Events?.ForEach(happened => streams.Announce(happened.Key, happened.Name));
        _ = RemoveAsync(cluster, slot, leftovers.Skip(LeftoversAtOnce));
        return null;
    }

    /// <summary>Evicts the collections of an operation that has thrown, since they may have changes that no disk has.</summary>
    public void Forget(Keyspace keys)
    {
        foreach (var key in keys.Keys)
        {
            cache.Remove(key.Key);
        }
    }

    private static int CountFitting(List<PlannedWrite> writes, int first)
    {
        var count = 0;
        for (var bytes = 0L; first + count < writes.Count && count < SetRecordsMax && bytes < SetBytesMax; count++)
        {
            bytes += BytesOf(writes[first + count]);
        }

        return count;
    }

    private static long BytesOf(PlannedWrite planned) =>
        planned.Key.Length + (planned.Write.Value?.Bytes.Length ?? 0) + (planned.Write.Packed?.Size ?? 0);

    // Stores the plan's writes in their order, one set after the other.
    private async Task<WriteAttempt> StoreAsync(ClusterSnapshot cluster, Slot slot, CommitPlan plan, Deadline beginBy)
    {
        var isKnown = plan.KnownRecords();
        WriteAttempt attempt = new WriteOutcome.Done(default, 0, default);
        for (var stored = 0; stored < plan.Writes.Count; )
        {
            var writes = plan.Writes.GetRange(stored, CountFitting(plan.Writes, stored));
            var set = SetOf(slot, writes, stored == 0 ? beginBy : null, isKnown);
            attempt = await setWriter.WriteAsync(cluster, set);
            foreach (var (planned, dot) in writes.Zip(set.Dots))
            {
                planned.Element?.Dot = dot;
            }

            if (attempt.Outcome is not WriteOutcome.Done)
            {
                return stored > 0 ? PartlyStored : attempt;
            }

            foreach (var dot in set.Dots)
            {
                plan.NoteStored(stored++, dot);
            }

            if (stored == plan.Writes.Count && plan.HasPostponedDrops)
            {
                plan.AddPostponedDrops();
            }
        }

        return attempt;
    }

    private WriteSet SetOf(Slot slot, List<PlannedWrite> writes, Deadline? beginBy, Predicate<Key>? isKnown)
    {
        var storeBy = Deadline.After(limits.TimeoutOf(writes.Sum(static each => BytesOf(each) + BytesOfRecord)), time);
        return new WriteSet([.. writes.Select(each => each.PlaceIn(slot))], [.. writes.Select(static each => each.Write)], Options)
        {
            BeginBy = beginBy ?? storeBy,
            Deadline = storeBy,
            IsKnown = isKnown,
        };
    }

    private void KeepInMemory(CommitPlan plan)
    {
        foreach (var (key, cached) in plan.Changed)
        {
            if (cached is null)
            {
                cache.Remove(key);
                continue;
            }

            cache.NoteUse(cached);
            if (cached.Collection.Count == 0)
            {
                tidier.Note(key);
            }
        }
    }

    // If this fails, the records stay hidden, and the tidier purges them once the floor has passed them.
    private async Unawaited RemoveAsync(ClusterSnapshot cluster, Slot slot, IEnumerable<PlannedWrite> removals)
    {
        foreach (var some in cluster.Owns(slot) ? removals.Chunk(LeftoversAtOnce) : [])
        {
            await Task.Yield();
            var set = SetOf(slot, [.. some], beginBy: null, isKnown: null);
            if ((await setWriter.WriteAsync(cluster, set)).Outcome is not WriteOutcome.Done)
            {
                return;
            }
        }
    }
}
