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
/// Stores the write sets of many slots with one write to the log, and one message to each peer. Each set succeeds or fails by itself, and
/// its listener is told as soon as that is decided. A set that has to wait for this node's disk to be read leaves the commit, and one
/// that too few owners have stored is retried alone. For one use.
/// </summary>
internal sealed partial class Commit(CommitServices services, ClusterSnapshot cluster)
{
    private readonly List<Entry> _open = []; // the sets that are undecided, and have not left

    /// <summary>Stores one set by itself.</summary>
    public static ValueTask<WriteAttempt> OfOneAsync(CommitServices services, ClusterSnapshot cluster, WriteSet set)
    {
        var commit = new Commit(services, cluster);
        var outcome = new AwaitedOutcome();
        commit.Add(set, outcome);
        commit.Run();
        return outcome.Result;
    }

    /// <summary>Adds a set, before <see cref="Run"/>.</summary>
    public void Add(WriteSet set, ICommitListener listener) =>
        _open.Add(new Entry(set, listener, OwnersNeeded.Of(cluster, set.Slot, set.Options.W)));

    /// <summary>Begins to store all sets.</summary>
    public void Run()
    {
        // This node's copies come first, since they give the writes their dots.
        using (GatheredWrites.Begin())
        {
            _open.RemoveAll(entry => !TryWriteHere(entry));
        }

        if (_open.Count > 0)
        {
            _ = ReplicateAsync();
        }
    }

    private WriteDurability DurabilityOf(WriteSet set) => set.Options.Durability ?? services.Limits.Durability;

    // Returns false if the set has ended, or left the commit.
    private bool TryWriteHere(Entry entry)
    {
        try
        {
            var set = entry.Set;
            if (services.Reach.TooFew(cluster, set.Slot, entry.Needed, sloppy: true) is { } refused)
            {
                entry.End(refused);
                return false;
            }

            if (!cluster.Owns(set.Slot))
            {
                _ = entry.EndAsync(WriteEachAsync(entry, answers: null));
                return false;
            }

            // Only the last write carries the permit to begin, so that the permit is taken only when nothing can refuse the set any more.
            var permit = new WritePermit(services.Time, set.BeginBy);
            for (var index = 0; index < set.Writes.Length; index++)
            {
                var since = cluster.Topology.SinceOf(set.Places[index].Slot);
                set.Writes[index] = set.Writes[index] with { Since = since, Permit = index == set.Writes.Length - 1 ? permit : null };
            }

            var writing = services.Replica.ApplyTogetherAsync(set.Places, set.Writes, DurabilityOf(set).ToStore(), set.IsKnown);
            if (writing.IsCompletedSuccessfully)
            {
                return TryTake(entry, writing.Result);
            }

            _ = WriteLateAsync(entry, writing.AsTask(), permit);
        }
        catch (Exception problem)
        {
            entry.Fail(problem);
        }

        return false;
    }

    private async Unawaited WriteLateAsync(Entry entry, Task<LocalWrites> writing, WritePermit permit)
    {
        try
        {
            var isLate = !await Alarm.EndsBeforeAsync(writing, entry.Set.BeginBy, services.Wheel) && permit.TryWithdraw();
            if (TryTake(entry, isLate ? new LocalWrites([LocalWrite.Refused(CopyRefusal.TooLate)]) : await writing))
            {
                var alone = new Commit(services, cluster);
                alone._open.Add(entry);
                _ = alone.ReplicateAsync();
            }
        }
        catch (Exception problem)
        {
            entry.Fail(problem);
        }
    }

    // Ends the set and returns false if this node's copies have refused it.
    private bool TryTake(Entry entry, LocalWrites local)
    {
        if (local.Each[0] is { Refusal: not CopyRefusal.None } refused)
        {
            entry.End(services.StoreRefusals.OutcomeOf(refused));
            return false;
        }

        entry.Local = local;
        for (var index = 0; index < local.Each.Length; index++)
        {
            entry.Set.Dots[index] = local.Each[index].Newest;
        }

        return true;
    }

    private async Unawaited ReplicateAsync()
    {
        try
        {
            var replication = new Replication(services.Spreader, services.BatchCallsServices, cluster, _open.Count);
            var deadline = Send(replication);

            // Each answer may decide some of the sets.
            while (true)
            {
                var underway = replication.Calls.Underway;
                var now = services.Time.GetTimestamp();
                _open.RemoveAll(entry => TryDecide(replication, entry, mayWait: underway > 0 && now < entry.RetryAt));
                if (_open.Count == 0)
                {
                    break;
                }

                var due = new Deadline(_open.Min(static entry => entry.RetryAt));
                await replication.Calls.UntilAsync(due, () => replication.Calls.Underway != underway);
            }

            await replication.BringMissedAsync(deadline);
        }
        catch (Exception problem) when (_open.Count > 0)
        {
            _open.ForEach(entry => entry.Fail(problem));
        }
    }

    // Returns the latest deadline of the sets.
    private Deadline Send(Replication replication)
    {
        var latest = long.MinValue;
        var now = services.Time.GetTimestamp();
        foreach (var entry in _open)
        {
            var set = entry.Set;
            entry.Own = entry.Local!.FinishAsync();
            entry.Sent = replication.Add(set.Slot, entry.Needed, cluster.Ring.AllOwners(set.Slot).Length > 1 ? ToStore(entry) : null);
            entry.RetryAt = now + ((set.Deadline.Timestamp - now) / 2); // half of the time is left for the retry
            latest = Math.Max(latest, set.Deadline.Timestamp);
            if (!entry.Own.IsCompleted)
            {
                replication.Calls.Follow(entry.Own);
            }
        }

        replication.Calls.Send(new Deadline(latest));
        return new Deadline(latest);
    }

    private PeerRequest ToStore(Entry entry)
    {
        var set = entry.Set;
        var local = entry.Local!.Each;
        var durability = DurabilityOf(entry.Set).ToStore();
        if (local is [{ Result: var only }] && IsPlain(only, set.Slot))
        {
            var bytes = new byte[ContainerCodec.SizeOf(only)];
            ContainerCodec.Write(only, bytes);
            return new PeerRequest.StorePlain(set.Places[0].Key, bytes, durability);
        }

        var stores = new PeerRequest.Store[local.Length];
        for (var index = 0; index < stores.Length; index++)
        {
            stores[index] = new(set.Places[index].Key, local[index].Result, durability, TellHigher: false, Completes: false)
            {
                Newest = local[index].Newest,
            };
        }

        return stores is [var one] ? one : new PeerRequest.StoreTogether(stores);
    }

    // True if the other owners can store a container as they do plain writes, without decoding it.
    private bool IsPlain(Container container, Slot slot)
    {
        foreach (var owner in cluster.Ring.AllOwners(slot))
        {
            if (!services.Reach.IsUp(cluster, owner, Up.Connected))
            {
                return false;
            }
        }

        return container is { HasOnlyStrings: true, Siblings: [{ ContentEncoding: null, Value.Length: <= WriteGroup.ValueBytesMax }] };
    }

    // Returns false if the set has to wait for more answers.
    private bool TryDecide(Replication replication, Entry entry, bool mayWait)
    {
        var quorum = replication.Fold(entry.Sent, entry.OwnOutcome);
        switch (quorum.State)
        {
            case WriteState.Pending when mayWait:
                return false;
            case WriteState.Done:
                replication.NoteDone(entry.Sent);
                if (Followers.MayExist(cluster))
                {
                    services.Followers.Send(cluster, entry.Set.Slot, ToStore(entry));
                }

                entry.End(new WriteOutcome.Done(ContextOf(entry), quorum.Stored, DurabilityOf(entry.Set)));
                return true;
            default:
                _ = entry.EndAsync(RetryAsync(replication, entry));
                return true;
        }
    }

    private ContextToken ContextOf(Entry entry) =>
        entry.Set is { Options.OmitsContext: false, Writes: [var write] } && entry.Local!.Each is [var local]
            ? cluster.TokenOf(
                entry.Set.Slot,
                Presentation.SeenByWriter(local.Result, local.Newest, write.Seen, write.Covers == Coverage.All)
            )
            : default;

    // The state of one pending write set.
    private sealed class Entry(WriteSet set, ICommitListener listener, OwnersNeeded needed)
    {
        private ICommitListener? _listener = listener; // null once it has been told

        public WriteSet Set => set;

        public OwnersNeeded Needed => needed;

        public LocalWrites? Local { get; set; } // null until this node's copies have taken the set

        public Task<StoreWrite> Own { get; set; } = null!;

        public StoreWrite? OwnOutcome => Own.IsCompleted ? Own.GetAwaiter().GetResult() : null;

        public Replicated Sent { get; set; }

        public long RetryAt { get; set; }

        public void End(WriteAttempt attempt) => Interlocked.Exchange(ref _listener, null)?.Committed(attempt);

        public void Fail(Exception problem) => Interlocked.Exchange(ref _listener, null)?.Failed(problem);

        public async Unawaited EndAsync(Task<WriteAttempt> attempt)
        {
            try
            {
                End(await attempt);
            }
            catch (Exception problem)
            {
                Fail(problem);
            }
        }
    }
}

/// <summary>The services that every <see cref="Commit"/> of a node uses.</summary>
internal sealed record CommitServices(
    Replica Replica,
    Followers Followers,
    Reach Reach,
    StoreRefusals StoreRefusals,
    WriteSpreader Spreader,
    BatchCallsServices BatchCallsServices,
    NodeLimits Limits,
    TimerWheel Wheel,
    TimeProvider Time
);
