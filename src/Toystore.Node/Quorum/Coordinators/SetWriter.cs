using Toystore.Core;
using Toystore.Core.Quorum;
using Toystore.Core.Versions;
using Toystore.Node.Cluster;
using Toystore.Node.Copies;
using Toystore.Node.Peers;
using Toystore.Node.Peers.Messages;
using Toystore.Node.Runtime;
using Toystore.Storage;
using Toystore.Tasks;

namespace Toystore.Node.Quorum;

/// <summary>
/// Stores a <see cref="WriteSet"/> at W owners, with one message to each. If too few take it, its records are retried one by one, like
/// single writes: with new dots, to stand-ins, or to the owners of a newer topology.
/// </summary>
internal sealed class SetWriter(
    CurrentCluster current,
    IPeers peers,
    Replica replica,
    Followers followers,
    Reach reach,
    StoreRefusals storeRefusals,
    WriteSpreader spreader,
    NodeLimits limits,
    TimerWheel wheel,
    TimeProvider time
)
{
    private const int RetriesAtOnce = 256; // links refuse some thousand calls at a time

    /// <summary>Stores a set, and notes the dots of its writes in it.</summary>
    public async ValueTask<WriteAttempt> WriteAsync(ClusterSnapshot cluster, WriteSet set)
    {
        var needed = OwnersNeeded.Of(cluster, set.Slot, set.Options.W);
        if (reach.TooFew(cluster, set.Slot, needed, sloppy: true) is { } refusal)
        {
            return refusal;
        }

        if (!cluster.Owns(set.Slot))
        {
            return await WriteEachAsync(cluster, set, needed, static _ => null);
        }

        // This node's copies come first, since they give the writes their dots.
        var durability = set.Options.Durability ?? limits.Durability;
        var local = await WriteHereAsync(cluster, set, durability.ToStore());
        if (local.Each[0] is { Refusal: not CopyRefusal.None } refused)
        {
            return storeRefusals.OutcomeOf(refused);
        }

        var stores = new PeerRequest.Store[local.Each.Length];
        for (var index = 0; index < stores.Length; index++)
        {
            set.Dots[index] = local.Each[index].Newest;
            stores[index] = new(set.Places[index].Key, local.Each[index].Result, durability.ToStore(), TellHigher: false, Completes: false)
            {
                Newest = set.Dots[index],
            };
        }

        PeerRequest request = stores is [var one] ? one : new PeerRequest.StoreTogether(stores);
        var own = local.FinishAsync();
        var owners = cluster.Ring.AllOwners(set.Slot).ToArray();
        var calls = Array.ConvertAll(owners, owner => owner == cluster.Self ? AsReplyAsync(own) : CallAsync(cluster, set, owner, request));
        var quorum = await DecideAsync(needed, calls, Deadline.After(set.Deadline.Remaining(time) / 2, time));
        if (quorum.State != WriteState.Done)
        {
            return await RetryAsync(cluster, set, needed, local, own, calls);
        }

        followers.Send(cluster, set.Slot, request);
        foreach (var (owner, call) in owners.Zip(calls))
        {
            if (owner != cluster.Self && cluster.IsMember(owner))
            {
                _ = BringMissedAsync(cluster, owner, stores, call, set.Deadline);
            }
        }

        return new WriteOutcome.Done(ContextOf(cluster, set, local), quorum.Stored, durability);
    }

    private async ValueTask<LocalWrites> WriteHereAsync(ClusterSnapshot cluster, WriteSet set, Durability durability)
    {
        // Only the last write carries the permit to begin, so that the permit is taken only when nothing can refuse the set any more.
        var permit = new WritePermit(time, set.BeginBy);
        var since = cluster.Topology.SinceOf(set.Slot);
        for (var index = 0; index < set.Writes.Length; index++)
        {
            set.Writes[index] = set.Writes[index] with { Since = since, Permit = index == set.Writes.Length - 1 ? permit : null };
        }

        var writing = replica.ApplyTogetherAsync(set.Places, set.Writes, durability, set.IsKnown).AsTask();
        var isLate = !writing.IsCompleted && !await Alarm.EndsBeforeAsync(writing, set.BeginBy, wheel) && permit.TryWithdraw();
        return isLate ? new LocalWrites([LocalWrite.Refused(CopyRefusal.TooLate)]) : await writing;
    }

    private static async Task<PeerReply> AsReplyAsync(Task<StoreWrite> own)
    {
        var written = await own;
        return written == StoreWrite.Done ? new PeerReply.Stored(default(HybridTime)) : new PeerReply.Refused(written, "");
    }

    private async Task<PeerReply> CallAsync(ClusterSnapshot cluster, WriteSet set, NodeId owner, PeerRequest request)
    {
        var reply = cluster.IsMember(owner)
            ? await peers.CallAsync(owner, cluster.EpochOf(set.Slot), request, set.Deadline, CancellationToken.None)
            : new PeerReply.Unreachable("it is no longer a member");
        if (reply is PeerReply.StaleEpoch(var shown) && !current.Now.HasReached(shown))
        {
            current.HeardOf(owner, shown); // even if the other owners are enough this time
        }

        return reply;
    }

    private async ValueTask<WriteQuorum> DecideAsync(OwnersNeeded needed, Task<PeerReply>[] calls, Deadline until)
    {
        while (true)
        {
            var open = Array.FindAll(calls, static call => !call.IsCompleted);
            var quorum = Fold(needed, AnswersOf(calls));
            if (quorum.State != WriteState.Pending || open.Length == 0 || !await Alarm.EndsBeforeAsync(Task.WhenAny(open), until, wheel))
            {
                return quorum;
            }
        }
    }

    // Null stands for an answer that has not arrived.
    private static PeerReply?[] AnswersOf(Task<PeerReply>[] calls) =>
        Array.ConvertAll(calls, static call => call.IsCompleted ? call.GetAwaiter().GetResult() : null);

    private static WriteQuorum Fold(OwnersNeeded needed, PeerReply?[] answers)
    {
        var quorum = needed.Begin();
        for (var owner = 0; owner < answers.Length; owner++)
        {
            switch (answers[owner])
            {
                case PeerReply.Stored:
                    quorum.AddStored(owner);
                    break;
                case PeerReply.Lost or PeerReply.Failed or PeerReply.Refused { Reason: StoreWrite.Failed }:
                    quorum.AddLost(owner);
                    break;
                case not null:
                    quorum.AddRefused(owner);
                    break;
            }
        }

        return quorum;
    }

    private async Unawaited BringMissedAsync(
        ClusterSnapshot cluster,
        NodeId owner,
        PeerRequest.Store[] stores,
        Task<PeerReply> call,
        Deadline deadline
    )
    {
        var reply = await call;
        foreach (var store in reply is PeerReply.Stored ? [] : stores)
        {
            spreader.BringMissed(cluster, owner, store, reply, deadline);
        }
    }

    private static ContextToken ContextOf(ClusterSnapshot cluster, WriteSet set, LocalWrites local) =>
        set is { Options.OmitsContext: false, Writes: [var write] } && local.Each is [var only]
            ? cluster.TokenOf(set.Slot, Presentation.SeenByWriter(only.Result, only.Newest, write.Seen, write.Covers == Coverage.All))
            : default;

    private async Task<WriteAttempt> RetryAsync(
        ClusterSnapshot cluster,
        WriteSet set,
        OwnersNeeded needed,
        LocalWrites local,
        Task<StoreWrite> own,
        Task<PeerReply>[] calls
    )
    {
        // A disk that is nearly full takes some single records and refuses others. Anti-entropy brings the rest of a set only if an owner
        // has all of it. So a set of several records first waits for this node's disk, and is retried only if some owner has stored it.
        var self = cluster.PositionOfSelf(set.Slot);
        var isOneRecord = set.Places.Length == 1;
        if (!isOneRecord)
        {
            await Alarm.EndsBeforeAsync(calls[self], set.Deadline, wheel);
        }

        var answers = AnswersOf(calls);
        var quorum = Fold(needed, answers);
        if (isOneRecord || quorum.Stored > 0)
        {
            return await WriteEachAsync(cluster, set, needed, index => new FirstTry(local.Each[index] with { Stored = new(own) }, answers));
        }

        return quorum.State == WriteState.NotDone && answers[self] is PeerReply.Refused(var reason, _)
            ? storeRefusals.Refused(LocalWrite.Refused(CopyRefusal.NotWritable, reason), reason)
            : new WriteOutcome.Unknown(needed.Most, 0, "This node's disk did not store the write, and no other owner is known to have it.");
    }

    // `firstTryOf` returns null if there was no first try, because this node is a stand-in.
    private async Task<WriteAttempt> WriteEachAsync(
        ClusterSnapshot cluster,
        WriteSet set,
        OwnersNeeded needed,
        Func<int, FirstTry?> firstTryOf
    )
    {
        var attempts = new List<WriteAttempt>();
        foreach (var some in Enumerable.Range(0, set.Places.Length).Chunk(RetriesAtOnce))
        {
            var writes = some.Select(index => spreader.WriteRecordAsync(cluster, set, index, needed, firstTryOf(index)).AsTask());
            attempts.AddRange(await Task.WhenAll(writes));
        }

        return
            attempts.Count == 1
            || attempts.TrueForAll(static each => each.Outcome is WriteOutcome.Done)
            || attempts.TrueForAll(static each => each.Outcome is WriteOutcome.NotDone)
            ? attempts[0]
            : attempts.Select(static each => each.Outcome).OfType<WriteOutcome.Unknown>().FirstOrDefault()
                ?? new WriteOutcome.Unknown(needed.Most, 0, "Only some of its records are known to be stored.");
    }
}
