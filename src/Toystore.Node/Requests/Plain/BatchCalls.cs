using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Core.Quorum;
using Toystore.Node.Cluster;
using Toystore.Node.Peers;
using Toystore.Node.Peers.Messages;
using Toystore.Node.Runtime;
using Toystore.Tasks;

namespace Toystore.Node.Requests;

/// <summary>
/// A batch's requests to other nodes, grouped into messages by node. For one batch only, since late answers come after its end. One waiter
/// at a time.
/// </summary>
internal sealed class BatchCalls(BatchCallsServices services, ClusterSnapshot cluster, int expected = 0) : AnswerSignal
{
    private const long MessageBytesMax = FrameFormat.BulkBytesMin - 1024; // larger ones would travel on another lane, and be overtaken

    private static readonly PeerReply Unverified = new PeerReply.Failed("it has restarted, and counts only with one more owner");

    private readonly List<Call> _calls = new(expected);
    private readonly List<NodeId> _receivers = [];
    private int _underway;
    private volatile bool _isDue;

    /// <summary>True if the caller waits for an <see cref="ExtraOwner"/>. Otherwise unverified copies count as failures.</summary>
    public bool TakesUnverified { get; init; }

    /// <summary>The number of requests.</summary>
    public int Count => _calls.Count;

    /// <summary>The number of pending messages and tracked tasks.</summary>
    public int Underway => Volatile.Read(ref _underway);

    /// <summary>True if all requests have been answered, or will not be.</summary>
    public bool AreOver => Underway == 0;

    /// <summary>Returns a request, by the number that <see cref="Add"/> returned.</summary>
    public ref readonly Call this[int number] => ref CollectionsMarshal.AsSpan(_calls)[number];

    /// <summary>
    /// Picks an owner that is likely to answer and is not in <paramref name="asked"/>, and adds it to that set. Prefers one that
    /// <paramref name="calls"/> already go to, which saves a message. Returns false if there is none.
    /// </summary>
    public static bool TryPick(
        BatchCallsServices services,
        BatchCalls? calls,
        ReadOnlySpan<NodeId> owners,
        ref OwnerSet asked,
        out NodeId node
    )
    {
        var position = calls?.FirstReceiverAmong(owners, asked) ?? -1;
        if (position < 0)
        {
            position = services.PeerChoice.Pick(owners, asked);
            if (position < 0 || !services.Reach.IsConnected(owners[position]))
            {
                node = default;
                return false;
            }
        }

        asked.Add(position);
        node = owners[position];
        return true;
    }

    /// <summary>True if the owner asked by a request has a record with this digest, and has lost no data of the key.</summary>
    public bool Confirms(int number, ulong digest) =>
        (this[number].Reply is PeerReply.HeldDigest { Unknowing: false } held && held.Digest == digest)
        || (this[number].Reply is PeerReply.LastWrite { Unknowing: false } last && last.Digest == digest);

    /// <summary>Adds a request, which <see cref="Send"/> sends. Returns its number.</summary>
    public int Add(NodeId to, Slot slot, PeerRequest request)
    {
        if (!CollectionsMarshal.AsSpan(_receivers).Contains(to))
        {
            _receivers.Add(to);
        }

        _calls.Add(new Call(to, slot, request));
        return _calls.Count - 1;
    }

    /// <summary>Sends all requests.</summary>
    public void Send(Deadline deadline)
    {
        for (var number = 0; number < _calls.Count; number++)
        {
            if (!this[number].IsSent)
            {
                Interlocked.Increment(ref _underway);
                _ = SendAsync(number, deadline);
            }
        }
    }

    /// <summary>Adds a task to wait for along with the answers.</summary>
    public void Follow(Task other)
    {
        Interlocked.Increment(ref _underway);
        _ = FollowAsync(other);
    }

    /// <summary>
    /// Completes when all answers have arrived, when enough have, or at the deadline. <paramref name="areEnough"/>: decides whether enough
    /// have; null to wait for all.
    /// </summary>
    [AsyncMethodBuilder(typeof(PooledBuilder))]
    public async ValueTask UntilAsync(Deadline due, Func<bool>? areEnough = null)
    {
        if (AreOver || areEnough?.Invoke() == true)
        {
            return;
        }

        _isDue = false;
        services.Wheel.Schedule(this, due);
        while (!AreOver && !_isDue && areEnough?.Invoke() != true)
        {
            await WaitAsync();
        }

        services.Wheel.Cancel(this);
    }

    protected internal override void OnDue()
    {
        _isDue = true;
        SignalElsewhere();
    }

    private int FirstReceiverAmong(ReadOnlySpan<NodeId> owners, OwnerSet except)
    {
        foreach (var receiver in CollectionsMarshal.AsSpan(_receivers))
        {
            if (owners.IndexOf(receiver) is >= 0 and var position && !except.Has(position))
            {
                return position;
            }
        }

        return -1;
    }

    // Returns the requests to the same node that share a message with the first one, and the epoch that they need. Marks them as sent.
    private PeerRequest[] TakeMessage(int first, out Epoch epoch)
    {
        var calls = CollectionsMarshal.AsSpan(_calls)[first..];
        var to = calls[0].To;
        var count = 0;
        var bytes = 0L;
        foreach (ref var call in calls)
        {
            if (call.To == to)
            {
                bytes += call.Request.SizeBound;
                if (count > 0 && bytes > MessageBytesMax)
                {
                    break; // requests to one node arrive in their order
                }

                count++;
            }
        }

        var requests = new PeerRequest[count];
        var since = 0UL;
        for (int number = 0, taken = 0; taken < count; number++)
        {
            if (calls[number].To == to)
            {
                requests[taken++] = calls[number].Request;
                calls[number].IsSent = true;
                if (since < cluster.Ring.LastChange)
                {
                    since = Math.Max(since, cluster.Topology.SinceOf(calls[number].Slot));
                }
            }
        }

        epoch = cluster.NoEarlierThanLevel(cluster.Epoch with { Number = since });
        return requests;
    }

    // Gives each request of a message its answer, and learns of a newer topology from it.
    private void Distribute(int first, int count, PeerReply reply)
    {
        var calls = CollectionsMarshal.AsSpan(_calls)[first..];
        var each = (reply as PeerReply.Many)?.Each;
        for (int number = 0, given = 0; given < count; number++)
        {
            if (calls[number].To == calls[0].To)
            {
                var answer =
                    each is null ? reply
                    : each.Length == count ? each[given]
                    : null;
                calls[number].Reply = reply.IsUnverified && answer is PeerReply.OfCopy copy ? OfUnverified(calls[0].To, copy) : answer;
                given++;
                if (calls[number].Reply is PeerReply.StaleEpoch(var shown) && !services.Cluster.Now.HasReached(shown))
                {
                    services.Cluster.HeardOf(calls[0].To, shown); // even if the other owners are enough this time
                }
            }
        }
    }

    private PeerReply OfUnverified(NodeId owner, PeerReply.OfCopy copy)
    {
        services.PeerChoice.Laggards.SaidUnknowing(owner);
        return TakesUnverified ? copy with { IsUnverified = true } : Unverified;
    }

    private async Unawaited SendAsync(int first, Deadline deadline)
    {
        var requests = TakeMessage(first, out var epoch);
        var sent = services.Time.GetTimestamp();
        var message = requests is [var only] ? only : new PeerRequest.Many(requests);
        var reply = cluster.IsMember(this[first].To)
            ? await services.Peers.CallAsync(this[first].To, epoch, message, deadline, CancellationToken.None)
            : new PeerReply.Unreachable("it is no longer a member");
        Distribute(first, requests.Length, reply);
        if (this[first].Reply is PeerReply.HeldDigest or PeerReply.LastWrite)
        {
            services.Hedges.In(cluster).Observe(sent);
        }

        End();
    }

    private async Unawaited FollowAsync(Task other)
    {
        await other;
        End();
    }

    private void End()
    {
        Interlocked.Decrement(ref _underway);
        Signal();
    }

    /// <summary>A request, and its answer once that has arrived.</summary>
    internal struct Call(NodeId to, Slot slot, PeerRequest request)
    {
        public readonly NodeId To = to;
        public readonly Slot Slot = slot;
        public readonly PeerRequest Request = request;
        public PeerReply? Reply;
        public bool IsSent;
    }
}

/// <summary>The services that every <see cref="BatchCalls"/> of a node uses.</summary>
internal sealed record BatchCallsServices(
    CurrentCluster Cluster,
    IPeers Peers,
    Hedges Hedges,
    PeerChoice PeerChoice,
    Reach Reach,
    TimerWheel Wheel,
    TimeProvider Time
);
