using System.Collections.Concurrent;
using Toystore.Core;
using Toystore.Core.Healing;
using Toystore.Core.Placement;
using Toystore.Node.Copies;
using Toystore.Node.Peers;
using Toystore.Node.Peers.Messages;
using Toystore.Node.Runtime;

namespace Toystore.Node.Healing;

/// <summary>
/// Keeps a restarted node out of a quorum with another member until that member has said what it remembers of this node's disk
/// (docs/protocols/floors.md, rule 20). Safe to call from any thread.
/// </summary>
/// <remarks>
/// Only other members can tell that a disk is an older copy, and they may be down when its node starts. The node serves anyway, and greets
/// each of them at their first contact. Reads between the two wait for that round trip. The member's requests wait before they
/// are answered, and its replies wait before they are counted together with this node's own copy.
/// <para>
/// A member may be unable to answer the greeting, because its disk hangs or the link works only one way. After a short wait, the answer of
/// any other member is then enough.
/// </para>
/// </remarks>
/// <param name="introductions">Returns the results of the greetings.</param>
/// <param name="greet">Greets a member once, and handles its answer.</param>
/// <param name="requestTimeout">The timeout of clients' requests.</param>
/// <param name="wheel">The timer for deadlines.</param>
/// <param name="time">The clock.</param>
internal sealed class OlderDiskGate(
    Func<Introductions> introductions,
    Func<NodeId, Task> greet,
    TimeSpan requestTimeout,
    TimerWheel wheel,
    TimeProvider time
)
{
    private static readonly TimeSpan GreetingTimeout = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan RetryPause = TimeSpan.FromMilliseconds(50);
    private static readonly PeerReply NotCounted = new PeerReply.Lost("this node's disk may be an older copy of itself");

    private readonly ConcurrentDictionary<NodeId, bool> _cleared = new(); // a set: the members whose calls no longer wait
    private readonly Lock _lock = new(); // guards _greetings and _deadlines
    private readonly Dictionary<NodeId, Task> _greetings = []; // the latest one for each member
    private readonly Dictionary<long, int> _deadlines = []; // counts the gated calls under way by deadline; frozen on an older disk
    private long _staleUntil = long.MinValue; // requests with a deadline up to this may have read the older disk

    private bool IsRolledBack => Volatile.Read(ref _staleUntil) != long.MinValue;

    /// <summary>Returns the other nodes, with their replies behind this gate.</summary>
    public IPeers Around(IPeers peers) => new GatedPeers(this, peers);

    /// <summary>Returns a handler whose requests are behind this gate, and whose answers say whether the disk is unverified.</summary>
    public IPeerHandler Around(IPeerHandler handler, DiskCheck check) => new GatedHandler(this, handler, check);

    /// <summary>Keeps the requests under way from reaching a quorum, since they may have counted the older disk already.</summary>
    public void NoteOlderDisk() => Volatile.Write(ref _staleUntil, Deadline.After(requestTimeout, time).Timestamp);

    // Writes need not wait: an older disk stores them as well as any other.
    private static bool ReliesOnDisk(PeerRequest request) =>
        request switch
        {
            PeerRequest.OfCut => true,
            PeerRequest.ReadContainer or PeerRequest.ReadDigest => true,
            PeerRequest.ScanKeys or PeerRequest.ScanNames or PeerRequest.ScanSlots => true,
            PeerRequest.Rounds(var message) => RoundsCodec.ReadRequest(message) is RoundsRequest.Begin,
            _ => false,
        };

    private bool IsCleared(NodeId member)
    {
        if (_cleared.ContainsKey(member))
        {
            return true;
        }

        if (introductions().MayRevealOlderDisk(member))
        {
            return false;
        }

        _cleared[member] = true;
        return true;
    }

    // True if a request may have read the older disk. All calls of a request share its deadline, so _deadlines identifies the requests
    // whose timeout is longer than the default.
    private bool IsStale(Deadline deadline)
    {
        if (!IsRolledBack)
        {
            return false;
        }

        lock (_lock)
        {
            return deadline.Timestamp <= _staleUntil || _deadlines.ContainsKey(deadline.Timestamp);
        }
    }

    private async ValueTask<PeerReply> GateReplyAsync(NodeId from, ValueTask<PeerReply> call, Deadline deadline)
    {
        Track(deadline, 1);
        var reply = await call;
        var isFailure =
            reply is PeerReply.Unreachable or PeerReply.Lost or PeerReply.Overloaded or PeerReply.StaleEpoch or PeerReply.Failed;
        var passes = isFailure || (await ClearAsync(from, deadline) && !IsStale(deadline));
        Track(deadline, -1);
        return passes ? reply : NotCounted;
    }

    private void Track(Deadline deadline, int change)
    {
        lock (_lock)
        {
            if (IsRolledBack)
            {
                return;
            }

            _deadlines.Remove(deadline.Timestamp, out var calls);
            if (calls + change > 0)
            {
                _deadlines[deadline.Timestamp] = calls + change;
            }
        }
    }

    private async ValueTask<bool> ClearAsync(NodeId member, Deadline deadline)
    {
        if (!IsCleared(member))
        {
            await Alarm.EndsBeforeAsync(JoinGreetingAsync(member, mayRepeat: true), deadline, wheel);
        }

        return IsCleared(member);
    }

    private Task JoinGreetingAsync(NodeId member, bool mayRepeat)
    {
        lock (_lock)
        {
            if (!_greetings.TryGetValue(member, out var greeting) || (greeting.IsCompleted && mayRepeat))
            {
                _greetings[member] = greeting = GreetAsync(member);
            }

            return greeting;
        }
    }

    private async Task GreetAsync(NodeId member)
    {
        await Task.Yield(); // leaves the lock
        var deadline = Deadline.After(GreetingTimeout, time);
        var attempts = GreetUntilAsync(member, deadline);
        await Alarm.EndsBeforeAsync(attempts, deadline, wheel);
        if (introductions().HasAnyAnswer)
        {
            _cleared[member] = true;
        }
        else
        {
            await attempts;
        }
    }

    // The first attempt may fail because the link has yet to reconnect.
    private async Task GreetUntilAsync(NodeId member, Deadline deadline)
    {
        while (!deadline.HasPassed(time) && !introductions().IsInDoubt)
        {
            await greet(member);
            if (IsCleared(member))
            {
                return;
            }

            await Task.Delay(RetryPause, time);
        }
    }

    private sealed class GatedPeers(OlderDiskGate gate, IPeers peers) : IPeers
    {
        public ValueTask<PeerReply> CallAsync(
            NodeId to,
            Epoch epoch,
            PeerRequest request,
            Deadline deadline,
            CancellationToken cancellationToken
        )
        {
            var passes = (gate.IsCleared(to) && !gate.IsStale(deadline)) || !ReliesOnDisk(request);
            return passes
                ? peers.CallAsync(to, epoch, request, deadline, cancellationToken)
                : gate.GateReplyAsync(to, peers.CallAsync(to, epoch, request, deadline, cancellationToken), deadline);
        }

        public PeerHealth Health(NodeId node) => peers.Health(node);

        public PeerEvidence Evidence(NodeId node) => peers.Evidence(node);

        public void HeardFrom(NodeId node) => peers.HeardFrom(node);
    }

    private sealed class GatedHandler(OlderDiskGate gate, IPeerHandler handler, DiskCheck check) : IPeerHandler
    {
        public ValueTask<PeerReply> HandleAsync(PeerCall call, CancellationToken cancellationToken)
        {
            if (gate.IsCleared(call.From))
            {
                return PassAsync(call, cancellationToken);
            }

            // A member greets all others when it starts. Greeting it back now spares its first request the wait.
            if (call.Request is PeerRequest.Rounds)
            {
                _ = gate.JoinGreetingAsync(call.From, mayRepeat: false);
            }

            return ReliesOnDisk(call.Request) ? WaitAndHandleAsync(call, cancellationToken) : handler.HandleAsync(call, cancellationToken);
        }

        private async ValueTask<PeerReply> WaitAndHandleAsync(PeerCall call, CancellationToken cancellationToken) =>
            await gate.ClearAsync(call.From, call.Deadline) ? await PassAsync(call, cancellationToken) : PeerReply.Overloaded.Instance;

        private ValueTask<PeerReply> PassAsync(in PeerCall call, CancellationToken cancellationToken) =>
            check.IsUnverified && ReliesOnDisk(call.Request)
                ? MarkUnverifiedAsync(handler.HandleAsync(call, cancellationToken))
                : handler.HandleAsync(call, cancellationToken);

        private static async ValueTask<PeerReply> MarkUnverifiedAsync(ValueTask<PeerReply> answering)
        {
            var reply = await answering;
            return reply is PeerReply.Held or PeerReply.HeldDigest or PeerReply.Keys ? reply with { IsUnverified = true } : reply;
        }
    }
}
