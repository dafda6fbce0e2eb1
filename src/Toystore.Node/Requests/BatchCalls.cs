using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Node.Peers.Messages;
using Toystore.Node.Runtime;
using Toystore.Tasks;

namespace Toystore.Node.Requests;

/// <summary>
/// Requests about many keys to other nodes; those to one node travel together. For one batch only, since late answers come after its end.
/// One waiter at a time.
/// </summary>
internal sealed class BatchCalls(CoordinationParts parts, int expected = 0) : Gathering
{
    private const long MessageBytesMax = FrameFormat.BulkBytesMin - 1024; // larger ones would travel on another lane, and be overtaken

    private readonly List<Call> _calls = new(expected);
    private readonly List<NodeId> _receivers = [];
    private int _underway;
    private volatile bool _isDue;

    /// <summary>The number of requests.</summary>
    public int Count => _calls.Count;

    /// <summary>The nodes that are asked. The fewer they are, the fewer messages.</summary>
    public ReadOnlySpan<NodeId> Receivers => CollectionsMarshal.AsSpan(_receivers);

    /// <summary>True if all requests have been answered, or will not be.</summary>
    public bool AreOver => Volatile.Read(ref _underway) == 0;

    /// <summary>Returns a request, by the number that <see cref="Add"/> returned.</summary>
    public Call this[int number] => _calls[number];

    /// <summary>Adds a request, which <see cref="Send"/> sends. Returns its number.</summary>
    public int Add(NodeId to, Epoch epoch, PeerRequest request)
    {
        if (!_receivers.Contains(to))
        {
            _receivers.Add(to);
        }

        _calls.Add(new Call(to, epoch, request));
        return _calls.Count - 1;
    }

    /// <summary>Sends all requests.</summary>
    public void Send(Deadline deadline)
    {
        for (var number = 0; number < _calls.Count; number++)
        {
            if (!_calls[number].IsSent)
            {
                Interlocked.Increment(ref _underway);
                _ = SendAsync(Together(number), deadline);
            }
        }
    }

    /// <summary>Counts something else that has to end, as the answers have to arrive.</summary>
    public void Follow(Task other)
    {
        Interlocked.Increment(ref _underway);
        _ = FollowAsync(other);
    }

    /// <summary>
    /// Completes when all answers are there, when those that are there are enough, or when the time is up. <paramref name="areEnough"/>:
    /// looks at the answers; null to wait for all.
    /// </summary>
    [AsyncMethodBuilder(typeof(PooledBuilder))]
    public async ValueTask UntilAsync(Deadline due, Func<bool>? areEnough = null)
    {
        if (AreOver || areEnough?.Invoke() == true)
        {
            return;
        }

        _isDue = false;
        parts.Wheel.Schedule(this, due);
        while (!AreOver && !_isDue && areEnough?.Invoke() != true)
        {
            await WaitAsync();
        }

        parts.Wheel.Cancel(this);
    }

    protected internal override void OnDue()
    {
        _isDue = true;
        SignalElsewhere();
    }

    // Returns the numbers of the requests that travel with the first one.
    private int[] Together(int first)
    {
        var calls = CollectionsMarshal.AsSpan(_calls);
        var (numbers, bytes) = (new List<int>(_calls.Count - first), 0L);
        for (var number = first; number < calls.Length; number++)
        {
            ref var call = ref calls[number];
            if (call.IsSent || call.To != calls[first].To)
            {
                continue;
            }

            bytes += call.Request.SizeBound;
            if (bytes > MessageBytesMax && number > first)
            {
                break; // requests to one node arrive in their order
            }

            call.IsSent = true;
            numbers.Add(number);
        }

        return [.. numbers];
    }

    private async Unawaited SendAsync(int[] numbers, Deadline deadline)
    {
        var (to, epoch) = (_calls[numbers[0]].To, _calls[numbers[0]].Epoch);
        var requests = new PeerRequest[numbers.Length];
        for (var index = 0; index < numbers.Length; index++)
        {
            var call = _calls[numbers[index]];
            requests[index] = call.Request;
            epoch = call.Epoch.Number > epoch.Number ? call.Epoch : epoch; // all are of one snapshot
        }

        var sent = parts.Time.GetTimestamp();
        var message = requests is [var only] ? only : new PeerRequest.Many(requests);
        var reply = await parts.Peers.CallAsync(to, epoch, message, deadline, CancellationToken.None);
        for (var index = 0; index < numbers.Length; index++)
        {
            CollectionsMarshal.AsSpan(_calls)[numbers[index]].Reply = reply is PeerReply.Many many
                ? (many.Each.Count == numbers.Length ? many.Each[index] : null)
                : reply;
        }

        if (_calls[numbers[0]].Reply is PeerReply.HeldDigest or PeerReply.LastWrite)
        {
            parts.Hedging.Observe(sent);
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
    internal struct Call(NodeId to, Epoch epoch, PeerRequest request)
    {
        public readonly NodeId To = to;
        public readonly Epoch Epoch = epoch;
        public readonly PeerRequest Request = request;
        public PeerReply? Reply;
        public bool IsSent;
    }
}
