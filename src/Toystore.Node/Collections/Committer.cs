using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Node.Cluster;
using Toystore.Node.Requests;
using Toystore.Tasks;

namespace Toystore.Node.Collections;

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
    public async ValueTask<WriteOutcome?> CommitAsync(ClusterSnapshot cluster, CommitPlan plan, bool isStep, Deadline deadline)
    {
        var (writes, leftovers) = (plan.Writes, plan.Leftovers.GetEnumerator());
        writes.AddRange(Next(leftovers, Math.Min(LeftoversAtOnce, RecordsMax - writes.Count)));

        // Other owners may acknowledge long before this node's disk shows the records. A collection that is loaded meanwhile lacks them.
        var written = plan.Changed.ToDictionary();
        Predicate<Key> isKnown = record =>
            ElementKeys.TryGetCollection(record, out var key) && cache.Find(key) == written.GetValueOrDefault(key);
        WriteOutcome? outcome = new WriteOutcome.Done(default, 0, parts.Limits.Durability);
        for (var first = 0; first < writes.Count; )
        {
            var (end, bytes) = (first, 0L);
            for (; end < writes.Count && end - first < RecordsMax && bytes < BytesMax; end++)
            {
                bytes += writes[end].Key.Length + (writes[end].Write.Value?.Bytes.Length ?? 0);
            }

            // The first batch must not begin once its client may have been told that its outcome is unknown.
            var until = Deadline.After(parts.Limits.TimeoutOf(bytes + (500L * (end - first))), parts.Time);
            outcome = await WriteAsync(cluster, writes[first..end], isStep, first == 0 ? deadline : until, until, isKnown);
            if (outcome is not WriteOutcome.Done)
            {
                return first == 0
                    ? outcome
                    : new WriteOutcome.Unknown(0, 0, "It is too large for one batch, and only a part of it is known to be stored.");
            }

            first = end;
        }

        _ = RemoveAsync(leftovers);
        return outcome;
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

    private async ValueTask<WriteOutcome?> WriteAsync(
        ClusterSnapshot cluster,
        List<PlannedWrite> writes,
        bool isStep,
        Deadline toBegin,
        Deadline toEnd,
        Predicate<Key>? isKnown
    )
    {
        var batch = new RecordBatch(
            [.. writes.Select(static write => write.Key)],
            [.. writes.Select(static write => write.Write)],
            isStep,
            toBegin
        )
        {
            IsKnown = isKnown,
        };
        var (outcome, dots) = await coordinator.WriteTogetherAsync(cluster, batch, toEnd);
        for (var index = 0; index < dots.Length; index++)
        {
            writes[index].Element?.Dot = dots[index];
        }

        return outcome;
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
                if (await WriteAsync(cluster, some, isStep: false, deadline, deadline, isKnown: null) is not WriteOutcome.Done)
                {
                    return;
                }
            }
        }
    }
}
