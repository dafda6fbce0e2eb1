using System.Runtime.CompilerServices;
using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Core.Versions;
using Toystore.Node.Cluster;
using Toystore.Node.Copies;
using Toystore.Node.Peers.Messages;
using Toystore.Node.Runtime;
using Toystore.Storage;
using Toystore.Tasks;

namespace Toystore.Node.Requests;

/// <summary>
/// Writes several records of one slot together. Each owner takes all of them or none. If some owner has them, but fewer than W do, they go
/// on one by one, as single writes do: with new dots, to stand-ins, to the owners of a newer topology.
/// </summary>
internal sealed partial class Coordinator
{
    private static readonly PeerReply StoredHere = new PeerReply.Stored(default(HybridTime));
    private static readonly WriteOptions Merging = new() { OmitsContext = true };

    // The condition is never checked: it makes the records go on to another topology only as those of a conditional write do.
    private static readonly WriteOptions Stepping = Merging with { Precondition = new Precondition.Present() };

    private static readonly TimeSpan FullDisksLast = TimeSpan.FromMinutes(1);

    private long _fullDisksUntil = long.MinValue;

    /// <summary>True if a batch has lately failed because the disks of other owners are full.</summary>
    public bool HasMetFullDisks =>
        Volatile.Read(ref _fullDisksUntil) is var until and not long.MinValue && parts.Time.GetTimestamp() < until;

    /// <summary>
    /// Writes records, and fills in their dots. Returns null if nothing was stored, since the slot has changed, or a record that the writes
    /// were made of.
    /// </summary>
    [AsyncMethodBuilder(typeof(PooledBuilder<>))]
    public async ValueTask<WriteOutcome?> WriteTogetherAsync(ClusterSnapshot cluster, RecordBatch batch, Deadline deadline)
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
            return refused;
        }

        if (cluster.PositionOfSelf(slot) < 0)
        {
            return await SpreadEachAsync(request, batch, [], []);
        }

        var local = await WriteHereAsync(request, batch);
        if (local[0].Refusal != CopyRefusal.None)
        {
            return local[0].Refusal is CopyRefusal.Overtaken or CopyRefusal.Changed ? null : Refused(local[0], await local[0].Stored);
        }

        for (var index = 0; index < local.Length; index++)
        {
            batch.Dots[index] = local[index].Newest;
        }

        // Half of the time is left for the records one by one.
        var answers = Send(request, batch, local);
        if (!answers.AreEnough.IsCompleted)
        {
            parts.Wheel.Schedule(answers, Deadline.After(deadline.Remaining(parts.Time) / 2, parts.Time));
            await answers.AreEnough;
            parts.Wheel.Cancel(answers);
        }

        if (await answers.AreEnough)
        {
            return new WriteOutcome.Done(default, needed.Most, parts.Limits.Durability);
        }

        // A disk that is nearly full takes some single records and refuses others. Exchanges bring the rest only if an owner has them all.
        var own = local[0].Stored.AsTask();
        var stored = await Alarm.EndsBeforeAsync(own, deadline, parts.Wheel) ? await own : StoreWrite.Failed;
        var replies = answers.SoFar();
        if (Array.Exists(replies, static reply => reply is PeerReply.Refused { Reason: StoreWrite.Full }))
        {
            Volatile.Write(ref _fullDisksUntil, Deadline.After(FullDisksLast, parts.Time).Timestamp);
        }

        return stored == StoreWrite.Done || Array.Exists(replies, static reply => reply is PeerReply.Stored)
                ? await SpreadEachAsync(request, batch, local, replies)
            : stored != StoreWrite.Failed && Array.TrueForAll(replies, HasRefused)
                ? Refused(LocalWrite.Refused(CopyRefusal.NotWritable, stored), stored)
            : new WriteOutcome.Unknown(
                needed.Most,
                0,
                "The disk of its first owner has not taken it, and no other owner is known to have."
            );
    }

    private static bool HasRefused(PeerReply? reply) =>
        reply is PeerReply.Refused { Reason: not StoreWrite.Failed } or PeerReply.Unreachable or PeerReply.Overloaded;

    private async ValueTask<LocalWrite[]> WriteHereAsync(CoordinatedWrite request, RecordBatch batch)
    {
        // The last write has the permit, so that it is taken only when nothing can refuse the batch any more.
        var (since, permit) = (request.Cluster.Topology.SinceOf(request.Slot), new WritePermit(parts.Time, batch.ToBegin));
        for (var index = 0; index < batch.Writes.Length; index++)
        {
            batch.Writes[index] = batch.Writes[index] with { Since = since, Permit = index == batch.Writes.Length - 1 ? permit : null };
        }

        var writing = parts.Replica.ApplyTogetherAsync(batch.Keys, batch.Writes, parts.Limits.Durability.ToStore(), batch.IsKnown);
        if (writing.IsCompleted)
        {
            return await writing;
        }

        var task = writing.AsTask();
        return !await Alarm.EndsBeforeAsync(task, batch.ToBegin, parts.Wheel) && permit.TryWithdraw()
            ? [LocalWrite.Refused(CopyRefusal.TooLate)]
            : await task;
    }

    private OwnerAnswers Send(CoordinatedWrite request, RecordBatch batch, LocalWrite[] local)
    {
        var owners = request.Cluster.Ring.AllOwners(request.Slot);
        var (answers, together) = (new OwnerAnswers(request.Needed, owners.Length), default(PeerRequest.StoreTogether));
        for (var position = 0; position < owners.Length; position++)
        {
            _ =
                owners[position] == request.Cluster.Self
                    ? FollowOwnAsync(answers, position, local[0].Stored)
                    : CallAsync(request, together ??= ToStore(batch, local), answers, position);
        }

        return answers;
    }

    private PeerRequest.StoreTogether ToStore(RecordBatch batch, LocalWrite[] local)
    {
        var (stores, durability) = (new PeerRequest.Store[local.Length], parts.Limits.Durability.ToStore());
        for (var index = 0; index < stores.Length; index++)
        {
            stores[index] = new(batch.Keys[index], local[index].Result, durability, TellHigher: false, Completes: false)
            {
                Newest = local[index].Newest,
            };
        }

        return new PeerRequest.StoreTogether(stores);
    }

    private static async Unawaited FollowOwnAsync(OwnerAnswers answers, int position, ValueTask<StoreWrite> storing) =>
        answers.Add(position, await storing is var stored && stored == StoreWrite.Done ? StoredHere : new PeerReply.Refused(stored, ""));

    // An owner that misses a batch which is done gets its records later. If the batch is not done, each record sees to that itself.
    private async Unawaited CallAsync(CoordinatedWrite request, PeerRequest.StoreTogether together, OwnerAnswers answers, int position)
    {
        var (cluster, owner) = (request.Cluster, request.Cluster.Ring.AllOwners(request.Slot)[position]);
        var epoch = cluster.EpochOf(request.Slot, ClusterLevel.OfCollections);
        var reply = cluster.IsMember(owner)
            ? await parts.Peers.CallAsync(owner, epoch, together, request.Deadline, CancellationToken.None)
            : new PeerReply.Unreachable("it is no member any more");
        answers.Add(position, reply);
        if (reply is not PeerReply.Stored && await answers.AreEnough)
        {
            foreach (var store in together.Each)
            {
                BringMissed(cluster, store, owner);
            }
        }
    }

    // `local` and `answers` are those of the try as one batch; empty if there was none.
    private async ValueTask<WriteOutcome> SpreadEachAsync(
        CoordinatedWrite request,
        RecordBatch batch,
        LocalWrite[] local,
        PeerReply?[] answers
    )
    {
        const int AtOnce = 256; // links refuse some thousand calls at a time
        var failures = new List<WriteOutcome?>();
        foreach (var some in Enumerable.Range(0, batch.Keys.Length).Chunk(AtOnce))
        {
            var outcomes = await Task.WhenAll(
                some.Select(index =>
                    SpreadAsync(
                            request with
                            {
                                Key = batch.Keys[index],
                            },
                            batch.Writes[index] with
                            {
                                Since = 0,
                                Permit = null,
                            },
                            local.Length > 0 ? new FirstTry(local[index], answers) : null,
                            dot => batch.Dots[index] = dot
                        )
                        .AsTask()
                )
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
/// <param name="Writes">The write of each. The coordinator completes them in place.</param>
/// <param name="IsStep">True if they depend on what was there, so that only owners count, and a strict quorum of them.</param>
/// <param name="ToBegin">The deadline after which they do not begin.</param>
internal sealed record RecordBatch(Key[] Keys, ClientWrite[] Writes, bool IsStep, Deadline ToBegin)
{
    /// <summary>The dot that each write has got last; <c>default</c> while it has none.</summary>
    public Dot[] Dots { get; } = new Dot[Keys.Length];

    /// <summary>The test whether the collection in this node's memory has the write of a record already; null if none has.</summary>
    public Predicate<Key>? IsKnown { get; init; }
}
