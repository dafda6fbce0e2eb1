using System.Runtime.CompilerServices;
using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Node.Cluster;
using Toystore.Node.Peers;
using Toystore.Node.Peers.Messages;
using Toystore.Node.Runtime;
using Toystore.Tasks;

namespace Toystore.Node.Requests;

/// <summary>
/// Tells a hung leader from a busy one while calls wait for it. That takes a second, where membership takes five or more. Safe to call from
/// any thread.
/// </summary>
/// <remarks>
/// Anything that arrives from the node proves that it is alive. If nothing does, it is pinged, and after a second it is <em>silent</em>:
/// new requests go to the next owner, and so do the waiting calls that can be repeated. Ending the other calls would leave their outcome
/// unknown, so they wait until the node counts as <em>hung</em>, which still allows a failover within two seconds. Time in which this
/// process did not run hardly counts.
/// </remarks>
/// <param name="node">The node.</param>
/// <param name="cluster">The topology.</param>
/// <param name="peers">The links.</param>
/// <param name="time">The clock.</param>
/// <param name="alertOthers">Has the other members watch the node too.</param>
#pragma warning disable CA1001 // a source without a timer needs no disposing
internal sealed class LeaderWatch(NodeId node, CurrentCluster cluster, IPeers peers, TimeProvider time, Action<NodeId> alertOthers)
#pragma warning restore CA1001
{
    private static readonly TimeSpan Tick = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan UntilPing = TimeSpan.FromMilliseconds(200);
    private static readonly TimeSpan UntilAlert = TimeSpan.FromMilliseconds(400);
    private static readonly TimeSpan UntilSilent = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan UntilHung = TimeSpan.FromMilliseconds(1600);
    private static readonly TimeSpan PingTimeout = TimeSpan.FromMilliseconds(800);

    private CancellationTokenSource _silent = new(); // ends the calls that can be repeated
    private CancellationTokenSource _hung = new(); // ends the others
    private int _calls;
    private bool _isWatching;
    private bool _isPinging;
    private long _pingedAt;
    private bool _hasAnswered; // since the last tick
    private bool _hasSentRequest; // since the last tick
    private volatile bool _isSilent;
    private volatile bool _isAlerted; // true if the last call is the ping of another member, which alerts the others itself

    /// <summary>True from when the node was found silent until it answers again.</summary>
    public bool IsSilent => _isSilent;

    /// <summary>True if a ping is under way, and has been for longer than the node should need.</summary>
    public bool IsPingLate =>
        Volatile.Read(ref _isPinging) && time.GetElapsedTime(Volatile.Read(ref _pingedAt)) > UntilPing + (2 * peers.Health(node).Latency);

    /// <summary>Notes that a request has arrived from the node.</summary>
    public void NoteRequest() => Volatile.Write(ref _hasSentRequest, true);

    /// <summary>
    /// Notes that the node has not answered a quick question. It counts as busy rather than silent if it has just answered something else.
    /// </summary>
    public void NoteSilent()
    {
        var heardAt = peers.Health(node).LastHeard;
        _isSilent = heardAt == 0 || time.GetElapsedTime(heardAt) > UntilPing;
    }

    /// <summary>Pings the node in the background, unless a ping is under way.</summary>
    public void Ping()
    {
        if (!Interlocked.Exchange(ref _isPinging, true))
        {
            _ = PingAsync();
        }
    }

    /// <summary>Calls the node, and ends the call as lost if the node stops answering.</summary>
    [AsyncMethodBuilder(typeof(PooledBuilder<>))]
    public async ValueTask<PeerReply> CallAsync(Epoch epoch, PeerRequest request, Deadline deadline, bool canBeRepeated)
    {
        var givenUp = (canBeRepeated ? _silent : _hung).Token;
        _isAlerted = request is PeerRequest.ToLeader { Request: PeerRequest.Votes { Each: [] } };
        Interlocked.Increment(ref _calls);
        if (TryBeginWatching())
        {
            _ = WatchAsync();
        }

        var reply = await peers.CallAsync(node, epoch, request, deadline, givenUp);
        Interlocked.Decrement(ref _calls);
        NoteReply(reply, deadline);
        return reply is PeerReply.Lost && givenUp.IsCancellationRequested ? new PeerReply.Lost($"{node} has stopped answering.") : reply;
    }

    private static void EndCalls(ref CancellationTokenSource calls) => Interlocked.Exchange(ref calls, new()).Cancel();

    private bool TryBeginWatching() => Volatile.Read(ref _calls) > 0 && !Interlocked.Exchange(ref _isWatching, true);

    // A node that refuses connections is not silent: calls to it fail at once.
    private void NoteReply(PeerReply reply, Deadline deadline)
    {
        if (reply is not PeerReply.Lost && !(reply is PeerReply.Unreachable && deadline.HasPassed(time)))
        {
            Volatile.Write(ref _hasAnswered, true);
            _isSilent = false;
        }
    }

    private async Unawaited PingAsync()
    {
        Volatile.Write(ref _pingedAt, time.GetTimestamp());
        var deadline = Deadline.After(PingTimeout, time);
        NoteReply(await peers.CallAsync(node, cluster.Now.Epoch, PeerRequest.Probe.Instance, deadline, CancellationToken.None), deadline);
        Volatile.Write(ref _isPinging, false);
    }

    private async Unawaited WatchAsync()
    {
        var unanswered = TimeSpan.Zero; // since the last answer
        var quiet = TimeSpan.Zero; // since the last answer or request
        var hasAlerted = false;
        Volatile.Write(ref _hasAnswered, false);
        Volatile.Write(ref _hasSentRequest, false);
        do
        {
            var began = time.GetTimestamp();
            await Task.Delay(Tick, time);

            // A late tick means that this process was paused, and the answers may be waiting in its sockets.
            var passed = TimeSpan.FromTicks(Math.Clamp(time.GetElapsedTime(began).Ticks, Tick.Ticks, 2 * Tick.Ticks));
            var hasAnswered = Interlocked.Exchange(ref _hasAnswered, false) || peers.Health(node).LastHeard > began;
            var hasSentRequest = Interlocked.Exchange(ref _hasSentRequest, false);
            hasAlerted &= !hasAnswered;
            unanswered = hasAnswered ? TimeSpan.Zero : unanswered + passed;
            quiet = hasAnswered || hasSentRequest ? TimeSpan.Zero : quiet + passed;
            if (unanswered >= UntilPing)
            {
                Ping();
            }

            if (quiet >= UntilAlert && !hasAlerted && !_isAlerted)
            {
                hasAlerted = true;
                alertOthers(node);
            }

            // A node that sends requests but answers none may be cut off one way, so its requests only delay the failover.
            if (quiet >= UntilSilent || unanswered >= UntilHung)
            {
                _isSilent = true;
                EndCalls(ref _silent);
            }

            if (unanswered >= UntilHung)
            {
                unanswered = TimeSpan.Zero;
                quiet = TimeSpan.Zero;
                EndCalls(ref _hung);
            }
        } while ((unanswered >= UntilPing && !_isSilent) || !TryEndWatching()); // a short call may time out before there is a result
    }

    private bool TryEndWatching()
    {
        Interlocked.Exchange(ref _isWatching, false);
        return !TryBeginWatching();
    }
}
