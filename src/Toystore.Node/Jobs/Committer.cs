using System.Runtime.CompilerServices;
using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Node.Cluster;
using Toystore.Node.Collections;
using Toystore.Node.Copies;
using Toystore.Node.Requests;
using Toystore.Tasks;

namespace Toystore.Node.Jobs;

/// <summary>
/// Stores what a round has changed: as one batch that is whole at each owner that takes it, or as several if it is too large.
/// </summary>
internal sealed class Committer(CoordinationParts parts, Coordinator coordinator, CollectionCache cache)
{
    /// <summary>The largest number of records in a batch.</summary>
    public const int RecordsMax = 10_000;

    private const int BytesMax = 32 << 20;
    private const int LeftoversAtOnce = 500; // few, since clients' writes wait behind them

    /// <summary>
    /// Carries out a plan. Null if nothing was stored and the commands have to run again, since a key or its slot has changed.
    /// </summary>
    [AsyncMethodBuilder(typeof(PooledBuilder<>))]
    public async ValueTask<WriteOutcome?> CommitAsync(ClusterSnapshot cluster, CommitPlan plan, bool isStep, Deadline deadline)
    {
        var (writes, leftovers) = (plan.Writes, plan.Leftovers?.GetEnumerator());
        if (leftovers is not null)
        {
            writes.AddRange(Next(leftovers, Math.Min(LeftoversAtOnce, RecordsMax - writes.Count)));
        }

        WriteOutcome? outcome = null;
        var isKnown = KnownBy(plan);
        for (var first = 0; first < writes.Count; )
        {
            var (end, bytes) = (first, 0L);
            for (; end < writes.Count && end - first < RecordsMax && bytes < BytesMax; end++)
            {
                bytes += writes[end].Key.Length + (writes[end].Write.Value?.Bytes.Length ?? 0);
            }

            // The first batch must not begin once its client may have been told that its outcome is unknown.
            var until = Deadline.After(parts.Limits.TimeoutOf(bytes + (500L * (end - first))), parts.Time);
            var some = end - first == writes.Count ? writes : writes[first..end];
            var batch = BatchOf(some, isStep, first == 0 ? deadline : until, isKnown);
            outcome = await coordinator.WriteTogetherAsync(cluster, batch, until);
            for (var index = 0; index < some.Count; index++)
            {
                some[index].Element?.Dot = batch.Dots[index];
            }

            if (outcome is not WriteOutcome.Done)
            {
                return first == 0
                    ? outcome
                    : new WriteOutcome.Unknown(0, 0, "It is too large for one batch, and only a part of it is known to be stored.");
            }

            first = end;
        }

        if (leftovers is not null)
        {
            _ = RemoveAsync(leftovers);
        }

        return outcome ?? new WriteOutcome.Done(default, 0, parts.Limits.Durability);
    }

    // Other owners may acknowledge long before this node's disk shows the records. A collection that is loaded meanwhile, for the first
    // time or again, may lack them.
    private Predicate<Key> KnownBy(CommitPlan plan)
    {
        var only = StateOf(plan.Changed is [var one] ? one.Cached : null);
        var all = plan.Changed.Count > 1 ? plan.Changed.ToDictionary(static each => each.Key, static each => StateOf(each.Cached)) : null;
        return record =>
            ElementKeys.TryGetCollection(record, out var key) && StateOf(cache.Find(key)) == (all?.GetValueOrDefault(key) ?? only);

        static (CachedCollection?, int) StateOf(CachedCollection? cached) => (cached, cached?.Loads ?? 0);
    }

    private static List<PlannedWrite> Next(IEnumerator<PlannedWrite> writes, int count)
    {
        var next = new List<PlannedWrite>();
        while (next.Count < count && writes.MoveNext())
        {
            next.Add(writes.Current);
        }

        return next;
    }

    private static RecordBatch BatchOf(List<PlannedWrite> writes, bool isStep, Deadline toBegin, Predicate<Key>? isKnown)
    {
        var batch = new RecordBatch(new Key[writes.Count], new ClientWrite[writes.Count], isStep, toBegin) { IsKnown = isKnown };
        for (var index = 0; index < writes.Count; index++)
        {
            (batch.Keys[index], batch.Writes[index]) = writes[index];
        }

        return batch;
    }

    // Elements that are left when this fails show no more, and are purged once the floor has passed (CollectionTidier).
    private async Unawaited RemoveAsync(IEnumerator<PlannedWrite> leftovers)
    {
        using (leftovers)
        {
            while (
                Next(leftovers, LeftoversAtOnce) is { Count: > 0 } some
                && parts.Cluster.Now is var cluster
                && cluster.Owns(Slot.Of(some[0].Key))
            )
            {
                await Task.Yield();
                var deadline = Deadline.After(parts.Limits.Timeout, parts.Time);
                var batch = BatchOf(some, isStep: false, deadline, isKnown: null);
                if (await coordinator.WriteTogetherAsync(cluster, batch, deadline) is not WriteOutcome.Done)
                {
                    return;
                }
            }
        }
    }
}
