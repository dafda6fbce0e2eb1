using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Core.Versions;
using Toystore.Node.Cluster;
using Toystore.Node.Copies;
using Toystore.Node.Peers;
using Toystore.Node.Peers.Messages;
using Toystore.Node.Runtime;
using Toystore.Storage;

namespace Toystore.Node.Quorum;

/// <summary>
/// Keeps writes for owners that missed them, after the client has its answer. The copy goes to the first reachable member that stands in
/// for the owner, so that all writes of a key meet in one hint; if there is none, this node keeps it. None of these copies counts towards
/// W. Copies beyond the limits are not kept, but noted for repair. They stay in this node's region.
/// </summary>
/// <remarks>
/// A hint costs more than the write at all owners together. So after <paramref name="promptMax"/> writes in a period, small ones are
/// buffered for a period (<see cref="BufferedHints"/>). The floors treat a buffered write as a message in flight: it is refused once its
/// dot is below the receiver's <em>mark</em>, the clock reading up to which a member refuses new writes.
/// </remarks>
internal sealed class MissedCopies(
    CurrentCluster current,
    IPeers peers,
    Replica replica,
    HintStore hintStore,
    NodeLimits limits,
    int promptMax,
    TimeProvider time
)
{
    private const int UnderwayMax = 1024;
    private const long BytesMax = 32L << 20;
    private const long BufferedBytesMax = 16L << 20; // as many again may be on their way to the disk
    private const int KeptAtOnce = 128;
    private static readonly TimeSpan Period = TimeSpan.FromMilliseconds(500);

    // Guards all fields.
    private readonly Lock _lock = new();
    private int _underway;
    private long _bytes;
    private Deadline _period;
    private int _missed; // in that period
    private BufferedHints? _buffered; // null unless FlushBufferedAsync runs

    /// <summary>The number of hints being written, and the size of the buffered ones.</summary>
    public QueueReading[] Queues
    {
        get
        {
            lock (_lock)
            {
                return
                [
                    new("shares being kept for owners", _underway, UnderwayMax),
                    new("bytes of shares that wait", _buffered?.Bytes ?? 0, BufferedBytesMax),
                ];
            }
        }
    }

    /// <summary>True if any buffered write has not been stored as a hint yet.</summary>
    public bool AnyWait => Volatile.Read(ref _buffered) is not null;

    /// <summary>Returns the records of any request to store, each as a request of its own.</summary>
    public static PeerRequest.Store[] StoresOf(PeerRequest request) =>
        request is PeerRequest.StoreTogether together ? together.Each : [(PeerRequest.Store)request];

    /// <summary>Keeps the copy that an owner was to be sent, if the owner still owns the key. Returns at once.</summary>
    public void Keep(PeerRequest.Store request, NodeId owner)
    {
        if (!IsOwed(current.Now, owner, request.Key))
        {
            return;
        }

        var bytes = request.Key.Length + (long)ContainerCodec.SizeOf(request.Container);
        bool hasRoom;
        lock (_lock)
        {
            if (_period.HasPassed(time))
            {
                _period = Deadline.After(Period, time);
                _missed = 0;
            }

            _missed++;
            if (_missed > promptMax && bytes <= RecordFormat.SmallBytesMax && TryBuffer(request, owner))
            {
                return;
            }

            hasRoom = _underway < UnderwayMax && (_underway == 0 || _bytes + bytes <= BytesMax);
            if (hasRoom)
            {
                _underway++;
                _bytes += bytes;
            }
        }

        if (hasRoom)
        {
            _ = KeepNowAsync(request, owner, bytes);
        }
        else
        {
            hintStore.Miss(owner, Slot.Of(request.Key));
        }
    }

    // An owner that was removed, or has given the slot away, is owed nothing.
    private static bool IsOwed(ClusterSnapshot cluster, NodeId owner, Key key) =>
        cluster.IsMember(owner) && cluster.Whole.Ring.IsOwner(Slot.Of(key), owner);

    // Called with the lock held.
    private bool TryBuffer(PeerRequest.Store request, NodeId owner)
    {
        if (_buffered is null)
        {
            _buffered = new BufferedHints();
            _ = FlushBufferedAsync();
        }

        return _buffered.Bytes + (2 * RecordFormat.SmallBytesMax) <= BufferedBytesMax && _buffered.TryAdd(request, owner);
    }

    private async Task FlushBufferedAsync()
    {
        await Task.Yield(); // out of the lock
        var pause = Task.Delay(Period, time);
        do
        {
            await pause;
            pause = Task.Delay(Period, time);
            foreach (var some in TakeBuffered().InOrder().Chunk(KeptAtOnce))
            {
                await Task.WhenAny(KeepTogetherAsync(some)); // an exception stays unobserved, and costs no other write its hint
                await Task.Yield(); // to the requests that share the thread
            }
        } while (!TryEndBuffering());
    }

    private BufferedHints TakeBuffered()
    {
        lock (_lock)
        {
            var taken = _buffered!;
            _buffered = new BufferedHints();
            return taken;
        }
    }

    private bool TryEndBuffering()
    {
        lock (_lock)
        {
            if (_buffered!.Bytes == 0)
            {
                _buffered = null;
            }

            return _buffered is null;
        }
    }

    private Task KeepTogetherAsync(PeerRequest.Store[] writes)
    {
        using var gathered = GatheredWrites.Begin();
        return Task.WhenAll(Array.ConvertAll(writes, write => KeepAsync(write, write.For)));
    }

    private async Task KeepNowAsync(PeerRequest.Store request, NodeId owner, long bytes)
    {
        await KeepAsync(request, owner);
        lock (_lock)
        {
            _underway--;
            _bytes -= bytes;
        }
    }

    private async Task KeepAsync(PeerRequest.Store request, NodeId owner)
    {
        var cluster = current.Now;
        request = request with { For = owner, Counts = false, Durability = Durability.Os, TellHigher = false, Completes = false };
        if (IsOwed(cluster, owner, request.Key) && !await IsKeptByAnotherAsync(cluster, request))
        {
            var arrival = new Arrival(IsForeign: true, request.Newest, Stamp: 0) { Since = cluster.Topology.SinceOf(Slot.Of(request.Key)) };
            var kept = await hintStore.KeepAsync(owner, request.Key, request.Container, request.Durability, counts: false, arrival);
            if (kept.Refusal == CopyRefusal.Stale && await ReadAgainAsync(request, replica.StampOf(Slot.Of(request.Key))) is { } again)
            {
                arrival = arrival with { Stamp = again.Stamp };
                kept = await hintStore.KeepAsync(owner, request.Key, again.Container, request.Durability, counts: false, arrival);
            }

            if (await kept.Stored != StoreWrite.Done)
            {
                hintStore.Miss(owner, Slot.Of(request.Key));
            }
        }
    }

    private async Task<bool> IsKeptByAnotherAsync(ClusterSnapshot cluster, PeerRequest.Store request)
    {
        // No read looks for a follower's hint, so it stays here unless this node is leaving.
        if (cluster.StandsIn && !cluster.For(request.Key).Ring.IsOwner(Slot.Of(request.Key), request.For))
        {
            return false;
        }

        var deadline = Deadline.After(limits.Timeout, time);
        foreach (var standIn in cluster.Local.Ring.PreferenceList(Slot.Of(request.Key)).StandIns)
        {
            if (standIn == cluster.Self || !cluster.IsNear(standIn) || !peers.Health(standIn).Is(Up.Unsuspected))
            {
                continue;
            }

            var reply = await SendAsync(standIn, request);
            if (reply is PeerReply.Stale(var stamp))
            {
                if (await ReadAgainAsync(request, stamp) is not { } again)
                {
                    return false; // the other stand-ins have about the same mark
                }

                reply = await SendAsync(standIn, again);
            }

            if (reply is PeerReply.Stored)
            {
                return true;
            }
        }

        return false;

        ValueTask<PeerReply> SendAsync(NodeId to, PeerRequest.Store store) =>
            peers.CallAsync(to, cluster.EpochOf(Slot.Of(store.Key)), store, deadline, CancellationToken.None);
    }

    // Old dots, such as those of packed elements, have to be read after the receiver's stamp is known (floors.md, rule 9). Returns null
    // if this node's copy lacks the write.
    private async ValueTask<PeerRequest.Store?> ReadAgainAsync(PeerRequest.Store request, ulong stamp)
    {
        var (held, unknowing, _) = await replica.ReadRecordAsync(request.Key, CancellationToken.None);
        var hasWrite =
            current.Now.Whole.Owns(Slot.Of(request.Key)) && !unknowing && held.Context.CoversEntriesOf(request.Container.Context);
        return hasWrite ? request with { Container = held, Stamp = stamp } : null;
    }
}
