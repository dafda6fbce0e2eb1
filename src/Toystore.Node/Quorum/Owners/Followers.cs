using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Node.Cluster;
using Toystore.Node.Copies;
using Toystore.Node.Peers;
using Toystore.Node.Peers.Messages;
using Toystore.Node.Runtime;
using Toystore.Storage;

namespace Toystore.Node.Quorum;

/// <summary>
/// Sends each write to its <em>followers</em>: the owners of its slot outside the view that served it, which may include this node
/// (docs/protocols/regions.md, rule 2). A request only adds its write to a queue. A timer empties the queue into batches for each follower,
/// and sends them without waiting for earlier ones. They travel on the bulk lane, so that requests pass them.
/// </summary>
/// <remarks>
/// Each write is sent once. If a follower does not store it, or has too much in flight already, <see cref="MissedCopies"/> keeps a hint or
/// asks for a repair. That also covers old stamps, marks and newer topologies. To the floors, a queued write is a message in flight. If
/// this process dies, anti-entropy brings the write from the group that has stored it.
/// </remarks>
internal sealed class Followers(
    CurrentCluster current,
    IPeers peers,
    Replica replica,
    HintStore hintStore,
    MissedCopies missedCopies,
    NodeLimits limits,
    TimeProvider time
)
{
    private const long QueuedBytesMax = 32L << 20;
    private const long SentBytesMax = 64L << 20; // divided among the members, so that a silent one takes nothing from the others
    private const int BatchesMax = 512; // for each follower: an eighth of the calls that its link takes
    private const int BatchBytesMax = 64 << 10;
    private static readonly TimeSpan Linger = TimeSpan.FromMilliseconds(10);

    private readonly Lock _lock = new(); // guards all fields below
    private readonly Dictionary<NodeId, List<Batch>> _sent = []; // oldest first; no list is empty
    private readonly List<Write> _queue = []; // the timer is armed or running while this has writes
    private long _queuedBytes;
    private ITimer? _timer;

    /// <summary>True if no write is queued or in flight.</summary>
    public bool AreIdle
    {
        get
        {
            lock (_lock)
            {
                return _queue.Count == 0 && _sent.Count == 0;
            }
        }
    }

    /// <summary>True if a view may have followers. Callers check this before they build a request for <see cref="Send"/>.</summary>
    public static bool MayExist(ClusterSnapshot view) => !view.Topology.Regions.IsEmpty;

    /// <summary>
    /// Queues a write that may be stored in <paramref name="view"/>. <paramref name="store"/>: a request to store records of
    /// the slot, whose memory nobody reuses. <paramref name="isKnown"/>: see <c>WriteSet.IsKnown</c>.
    /// </summary>
    public void Send(ClusterSnapshot view, Slot slot, PeerRequest store, Predicate<Key>? isKnown = null)
    {
        if (!MayExist(view))
        {
            return;
        }

        var write = new Write(view, slot, store, isKnown, store.SizeBound, time.GetTimestamp());
        if (!TryQueue(write))
        {
            foreach (var follower in FollowersOf(write, current.Now))
            {
                hintStore.Miss(follower, slot);
            }
        }
    }

    /// <summary>Returns the writes that are queued or in flight. A follower may have several entries.</summary>
    public List<OwedWrites> Owed()
    {
        Write[] queued;
        List<OwedWrites> owed;
        lock (_lock)
        {
            queued = [.. _queue];
            owed = [.. _sent.Values.SelectMany(static sent => sent).Select(batch => Owe(batch.To, batch.Writes.Count, batch.Writes[0]))];
        }

        owed.AddRange(queued.SelectMany(write => FollowersOf(write, current.Now), (write, follower) => Owe(follower, 1, write)));
        return owed;

        OwedWrites Owe(NodeId follower, int count, Write oldest) => new(follower, count, time.GetElapsedTime(oldest.Queued));
    }

    private static IEnumerable<NodeId> FollowersOf(Write write, ClusterSnapshot now)
    {
        for (var position = 0; position < now.Whole.Ring.AllOwners(write.Slot).Length; position++)
        {
            var owner = now.Whole.Ring.AllOwners(write.Slot)[position];
            if (now.IsMember(owner) && !write.View.Ring.IsOwner(write.Slot, owner))
            {
                yield return owner;
            }
        }
    }

    private bool TryQueue(Write write)
    {
        lock (_lock)
        {
            if (_queuedBytes >= QueuedBytesMax)
            {
                return false;
            }

            _queue.Add(write);
            _queuedBytes += write.Bytes;
            if (_queue.Count == 1)
            {
                Arm();
            }

            return true;
        }
    }

    // Requires the lock.
    private void Arm()
    {
        if (_timer is null)
        {
            // The timer outlives the request that needs it first, and must not inherit its span.
            using var flow = ExecutionContext.SuppressFlow();
            _timer = time.CreateTimer(_ => Flush(), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        }

        _timer.Change(Linger, Timeout.InfiniteTimeSpan);
    }

    // The writes stay in the queue until their batches have left, so that they are always counted somewhere.
    private void Flush()
    {
        Write[] writes;
        lock (_lock)
        {
            writes = [.. _queue];
        }

        var cluster = current.Now;
        foreach (var batch in BatchesOf(writes, cluster))
        {
            _ = DeliverAsync(cluster, batch);
        }

        lock (_lock)
        {
            _queue.RemoveRange(0, writes.Length);
            _queuedBytes -= writes.Sum(static write => write.Bytes);
            if (_queue.Count > 0)
            {
                Arm();
            }
        }
    }

    private static List<Batch> BatchesOf(Write[] writes, ClusterSnapshot cluster)
    {
        var batches = new List<Batch>();
        var filling = new Dictionary<NodeId, Batch>();
        foreach (var write in writes)
        {
            foreach (var follower in FollowersOf(write, cluster))
            {
                if (!filling.TryGetValue(follower, out var batch) || batch.Bytes + write.Bytes > BatchBytesMax)
                {
                    filling[follower] = batch = new Batch(follower);
                    batches.Add(batch);
                }

                batch.Writes.Add(write);
                batch.Bytes += write.Bytes;
            }
        }

        return batches;
    }

    private async Task DeliverAsync(ClusterSnapshot cluster, Batch batch)
    {
        var hasCapacity = Begin(batch, SentBytesMax / cluster.Topology.Members.Length);
        try
        {
            var missed =
                !hasCapacity ? batch.Writes
                : batch.To == cluster.Self ? await StoreHereAsync(cluster, batch)
                : await CallAsync(cluster, batch);
            foreach (var store in missed.SelectMany(static write => MissedCopies.StoresOf(write.Store)))
            {
                missedCopies.Keep(store, batch.To);
            }
        }
        finally
        {
            End(batch);
        }
    }

    // Counts a batch as in flight. Returns false if the earlier ones have used up its follower's capacity.
    private bool Begin(Batch batch, long bytesMax)
    {
        lock (_lock)
        {
            if (!_sent.TryGetValue(batch.To, out var sent))
            {
                _sent[batch.To] = sent = [];
            }

            // On a link that is too slow, more batches would only arrive after their deadlines.
            var isCongested = sent.Count > 0 && time.GetElapsedTime(sent[0].Writes[0].Queued) > limits.Timeout / 2;
            var hasCapacity = !isCongested && sent.Count < BatchesMax && sent.Sum(static earlier => earlier.Bytes) < bytesMax;
            sent.Add(batch);
            return hasCapacity;
        }
    }

    private void End(Batch batch)
    {
        lock (_lock)
        {
            _sent[batch.To].Remove(batch);
            if (_sent[batch.To].Count == 0)
            {
                _sent.Remove(batch.To);
            }
        }
    }

    // Returns the writes that the follower has not confirmed.
    private async Task<IEnumerable<Write>> CallAsync(ClusterSnapshot cluster, Batch batch)
    {
        var message = new PeerRequest.Many([.. batch.Writes.Select(static write => write.Store)]) { IsBackground = true };
        var deadline = Deadline.After(limits.TimeoutOf(batch.Bytes), time);
        var reply = await peers.CallAsync(batch.To, cluster.Epoch, message, deadline, CancellationToken.None);
        if (reply is not PeerReply.Many(var replies) || replies.Length != batch.Writes.Count)
        {
            return batch.Writes;
        }

        if (
            Array.Find(replies, static each => each is PeerReply.StaleEpoch) is PeerReply.StaleEpoch(var shown)
            && !current.Now.HasReached(shown)
        )
        {
            current.HeardOf(batch.To, shown);
        }

        return batch.Writes.Where((_, index) => replies[index] is not PeerReply.Stored);
    }

    // Returns the writes that this node's copies have not taken.
    private async Task<IEnumerable<Write>> StoreHereAsync(ClusterSnapshot cluster, Batch batch)
    {
        List<Task<bool>> merging;
        using (GatheredWrites.Begin())
        {
            merging = batch.Writes.ConvertAll(write => TryMergeAsync(write, cluster.Topology.SinceOf(write.Slot)));
        }

        var areStored = await Task.WhenAll(merging);
        return batch.Writes.Where((_, index) => !areStored[index]);
    }

    private async Task<bool> TryMergeAsync(Write write, ulong since)
    {
        var stores = MissedCopies.StoresOf(write.Store);
        var local = await replica.MergeTogetherAsync(
            Array.ConvertAll(stores, static store => StoreKey.Data(store.Key)),
            Array.ConvertAll(stores, store => new Arrived(store.Container, new(IsForeign: true, store.Newest, Stamp: 0) { Since = since })),
            stores[0].Durability,
            write.IsKnown
        );
        return await local.FinishAsync() == StoreWrite.Done;
    }

    private sealed record Write(ClusterSnapshot View, Slot Slot, PeerRequest Store, Predicate<Key>? IsKnown, long Bytes, long Queued);

    /// <summary>The writes that go to one follower in one message.</summary>
    private sealed class Batch(NodeId to)
    {
        public readonly NodeId To = to;
        public readonly List<Write> Writes = [];
        public long Bytes;
    }
}
