using System.Collections.Concurrent;
using Toystore.Core;
using Toystore.Node.Cluster;
using Toystore.Node.Peers;
using Toystore.Node.Peers.Messages;
using Toystore.Node.Runtime;

namespace Toystore.Node.Membership;

/// <summary>Tells whether this node reaches the W members that a write needs. Safe to call from any thread.</summary>
/// <remarks>
/// Membership alone would be slow to tell: it probes one member at a time, and slows down when all of them fail. So while any member is
/// in doubt, all are pinged once a second. A healthy cluster sends nothing. The result only steers clients; requests do not depend on it.
/// With regions only the node's own region counts, which takes writes even while it is cut off (regions.md, rule 3).
/// </remarks>
internal sealed class QuorumMonitor : IDisposable
{
    private const int MissedPingsMax = 2; // one may be missed because this process was paused
    private const int ChecksPerInterval = 4; // so that the first pings follow the first doubt closely
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    private readonly CurrentCluster _cluster;
    private readonly IPeers _peers;
    private readonly TimeProvider _time;
    private readonly ConcurrentDictionary<NodeId, int> _missedPings = new();
    private readonly ITimer _timer;
    private int _checksSincePings = ChecksPerInterval;

    public QuorumMonitor(CurrentCluster cluster, IPeers peers, TimeProvider time)
    {
        _cluster = cluster;
        _peers = peers;
        _time = time;
        _timer = time.CreateTimer(_ => PingIfInDoubt(), null, Interval / ChecksPerInterval, Interval / ChecksPerInterval);
    }

    /// <summary>Returns true if a client's command is left unanswered. That is known seconds before a member becomes suspect.</summary>
    public Func<bool> IsLeaderSilent { get; init; } = static () => false;

    /// <summary>The number of members that this node reaches, including itself.</summary>
    public int Reachable => 1 + Others().Count(IsReachable);

    /// <summary>The reason why writes have no quorum at this node; null if they have one.</summary>
    public string? Problem
    {
        get
        {
            var topology = _cluster.Now.Topology;
            var members = 1 + Others().Count();
            var where = topology.Regions.IsEmpty ? "" : " that serve its region";
            var needed = topology.Quorums.ForOwners(Math.Min(topology.Quorums.Copies, members)).Writes;
            var reachable = Reachable;
            return reachable >= needed
                ? null
                : $"This node reaches {reachable} of {members} members{where}, and a write needs {needed}. Use another node, or check the network.";
        }
    }

    /// <inheritdoc/>
    public void Dispose() => _timer.Dispose();

    private IEnumerable<NodeId> Others()
    {
        var now = _cluster.Now;
        return now.MembersOf(now.Local).Where(id => id != now.Self);
    }

    private bool IsReachable(NodeId member) => _peers.Health(member).IsCountedOn && _missedPings.GetValueOrDefault(member) < MissedPingsMax;

    private bool IsInDoubt(NodeId member) =>
        _peers.Health(member).State is PeerState.Suspect or PeerState.Refusing || _missedPings.ContainsKey(member);

    private void PingIfInDoubt()
    {
        _checksSincePings = Math.Min(_checksSincePings + 1, ChecksPerInterval);
        if (_checksSincePings == ChecksPerInterval && (IsLeaderSilent() || Others().Any(IsInDoubt)))
        {
            _checksSincePings = 0;
            foreach (var member in Others())
            {
                _ = PingAsync(member);
            }
        }
    }

    private async Task PingAsync(NodeId member)
    {
        // A member that refuses connections is unreachable anyway, and must count again as soon as it is back.
        if (_peers.Health(member).State == PeerState.Refusing || await AnswersAsync(member))
        {
            _missedPings.TryRemove(member, out _);
        }
        else
        {
            _missedPings.AddOrUpdate(member, 1, static (_, missed) => Math.Min(missed + 1, MissedPingsMax));
        }
    }

    // A ping can be stuck behind a backlog of requests, so an answer to any of those requests counts too.
    private async Task<bool> AnswersAsync(NodeId member)
    {
        var lastAnswer = _peers.Health(member).LastAnswer;
        var deadline = Deadline.After(Interval, _time);
        var reply = await _peers.CallAsync(member, _cluster.Now.Epoch, PeerRequest.Probe.Instance, deadline, CancellationToken.None);
        return reply is not (PeerReply.Lost or PeerReply.Unreachable) || _peers.Health(member).LastAnswer != lastAnswer;
    }
}
