using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Core.Quorum;
using Toystore.Core.Versions;
using Toystore.Node.Cluster;
using Toystore.Node.Copies;
using Toystore.Node.Peers.Messages;
using Toystore.Node.Runtime;
using Toystore.Storage;
using Toystore.Tasks;

namespace Toystore.Node.Requests;

/// <summary>
/// Writes several records of one slot together. Each owner takes all of them or none. Where that does not make W, they go on one by one, as
/// single writes do: with new dots, to stand-ins, to the owners of a newer topology.
/// </summary>
internal sealed partial class Coordinator
{
    private static readonly WriteOptions Merging = new() { OmitsContext = true };

    // The condition is never checked: it makes the records go on to another topology only as those of a conditional write do.
    private static readonly WriteOptions Stepping = Merging with { Precondition = new Precondition.Present() };

    /// <summary>
    /// Writes records. Returns the outcome, and the dot of each as far as it is known. No outcome: nothing was stored, since the slot has
    /// changed, or a record that the writes were made of.
    /// </summary>
    public async ValueTask<(WriteOutcome? Outcome, Dot[] Dots)> WriteTogetherAsync(
        ClusterSnapshot cluster,
        RecordBatch batch,
        Deadline deadline
    )
    {
        var slot = Slot.Of(batch.Keys[0]);
        var (options, needed) = (batch.IsStep ? Stepping : Merging, OwnersNeeded.Of(cluster, slot, isStrict: batch.IsStep));
        var request = new CoordinatedWrite(
            cluster,
            batch.Keys[0],
            slot,
            null,
            false,
            options,
            needed,
            cluster.Ring.QuorumsOf(slot),
            !batch.IsStep,
            deadline
        );
        if (TooFew(cluster, slot, needed, request.Sloppy) is { } refused)
        {
            return (refused, []);
        }

        if (cluster.PositionOfSelf(slot) < 0)
        {
            return (await SpreadEachAsync(request, batch, static _ => null), []);
        }

        var local = await WriteHereAsync(request, batch);
        if (local[0].Refusal != CopyRefusal.None)
        {
            return (local[0].Refusal is CopyRefusal.Overtaken or CopyRefusal.Changed ? null : Refused(local[0], await local[0].Stored), []);
        }

        var stores = new PeerRequest.Store[local.Length];
        for (var index = 0; index < stores.Length; index++)
        {
            stores[index] = new(
                batch.Keys[index],
                local[index].Result,
                parts.Limits.Durability.ToStore(),
                TellHigher: false,
                Completes: false
            )
            {
                Newest = local[index].Newest,
            };
        }

        var answers = Send(request, new PeerRequest.StoreTogether(stores), local[0].Stored.AsTask());
        if (await AreStoredAsync(request, answers))
        {
            _ = BringMissedAsync(cluster, slot, stores, answers);
            return (
                new WriteOutcome.Done(default, needed.Most, parts.Limits.Durability),
                Array.ConvertAll(local, static write => write.Newest)
            );
        }

        var known = Array.ConvertAll(answers, static answer => answer.IsCompleted ? answer.Result : null);
        return (
            await SpreadEachAsync(request, batch, index => new FirstTry(local[index], known)),
            Array.ConvertAll(local, static write => write.Newest)
        );
    }

    private async ValueTask<LocalWrite[]> WriteHereAsync(CoordinatedWrite request, RecordBatch batch)
    {
        // The last write has the permit, so that it is taken only when nothing can refuse the batch any more.
        var (since, permit) = (request.Cluster.Topology.SinceOf(request.Slot), new WritePermit(parts.Time, batch.ToBegin));
        var writes = Array.ConvertAll(batch.Writes, write => write with { Since = since });
        writes[^1] = writes[^1] with { Permit = permit };
        var writing = parts.Replica.ApplyTogetherAsync(batch.Keys, writes, parts.Limits.Durability.ToStore(), batch.IsKnown);
        if (writing.IsCompleted)
        {
            return await writing;
        }

        var task = writing.AsTask();
        return !await Alarm.EndsBeforeAsync(task, batch.ToBegin, parts.Wheel) && permit.TryWithdraw()
            ? [LocalWrite.Refused(CopyRefusal.TooLate)]
            : await task;
    }

    // Returns the answer of each owner, by its position.
    private Task<PeerReply>[] Send(CoordinatedWrite request, PeerRequest.StoreTogether together, Task<StoreWrite> storing)
    {
        var (cluster, epoch) = (request.Cluster, request.Cluster.EpochOf(request.Slot, ClusterLevel.OfCollections));
        return Array.ConvertAll(cluster.Ring.AllOwners(request.Slot).ToArray(), owner => owner == cluster.Self ? OwnAsync()
            : cluster.IsMember(owner) ? parts.Peers.CallAsync(owner, epoch, together, request.Deadline, CancellationToken.None).AsTask()
            : Task.FromResult<PeerReply>(new PeerReply.Unreachable("it is no member any more")));

        async Task<PeerReply> OwnAsync() =>
            await storing is var stored && stored == StoreWrite.Done
                ? new PeerReply.Stored(default(HybridTime))
                : new PeerReply.Refused(stored, "");
    }

    // Waits for half of the time at most: the rest is for the records one by one.
    private async ValueTask<bool> AreStoredAsync(CoordinatedWrite request, Task<PeerReply>[] answers)
    {
        var half = Deadline.After(request.Deadline.Remaining(parts.Time) / 2, parts.Time);
        while (true)
        {
            var (holders, awaited) = (default(OwnerSet), new List<Task>());
            for (var owner = 0; owner < answers.Length; owner++)
            {
                if (!answers[owner].IsCompleted)
                {
                    awaited.Add(answers[owner]);
                }
                else if (await answers[owner] is PeerReply.Stored)
                {
                    holders.Add(owner);
                }
            }

            if (request.Needed.Missing(holders) is var missing && (missing == 0 || missing > awaited.Count))
            {
                return missing == 0;
            }

            if (!await Alarm.EndsBeforeAsync(Task.WhenAny(awaited), half, parts.Wheel))
            {
                return false;
            }
        }
    }

    private async Unawaited BringMissedAsync(ClusterSnapshot cluster, Slot slot, PeerRequest.Store[] stores, Task<PeerReply>[] answers)
    {
        for (var position = 0; position < answers.Length; position++)
        {
            if (
                await answers[position] is not PeerReply.Stored
                && cluster.Ring.AllOwners(slot)[position] is var owner
                && owner != cluster.Self
            )
            {
                Array.ForEach(stores, store => BringMissed(cluster, store, owner));
            }
        }
    }

    private async ValueTask<WriteOutcome> SpreadEachAsync(CoordinatedWrite request, RecordBatch batch, Func<int, FirstTry?> before)
    {
        const int AtOnce = 256; // links refuse some thousand calls at a time
        var failures = new List<WriteOutcome?>();
        foreach (var some in Enumerable.Range(0, batch.Keys.Length).Chunk(AtOnce))
        {
            var outcomes = await Task.WhenAll(
                some.Select(index => SpreadAsync(request with { Key = batch.Keys[index] }, batch.Writes[index], before(index)).AsTask())
            );
            failures.AddRange(outcomes.Where(static outcome => outcome is not WriteOutcome.Done));
        }

        return failures.Count == 0 ? new WriteOutcome.Done(default, request.Needed.Most, parts.Limits.Durability)
            : failures.Count == batch.Keys.Length && failures.TrueForAll(static outcome => outcome is WriteOutcome.NotDone) ? failures[0]!
            : failures.OfType<WriteOutcome.Unknown>().FirstOrDefault()
                ?? new WriteOutcome.Unknown(request.Needed.Most, 0, "Only some of its records are known to be stored.");
    }
}

/// <summary>Writes of different records of one slot.</summary>
/// <param name="Keys">The keys of the records.</param>
/// <param name="Writes">The write of each.</param>
/// <param name="IsStep">True if they depend on what was there, so that only owners count, and a strict quorum of them.</param>
/// <param name="ToBegin">The deadline after which they do not begin.</param>
internal sealed record RecordBatch(Key[] Keys, ClientWrite[] Writes, bool IsStep, Deadline ToBegin)
{
    /// <summary>The test whether the collection in this node's memory has the write of a record already; null if none has.</summary>
    public Predicate<Key>? IsKnown { get; init; }
}
