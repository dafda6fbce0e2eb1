using System.Collections.Concurrent;
using Toystore.Core;
using Toystore.Node.Cluster;
using Toystore.Node.Peers;
using Toystore.Node.Peers.Messages;
using Toystore.Node.Requests;
using Toystore.Node.Runtime;

namespace Toystore.Node.Voting;

/// <summary>
/// Asks the reachable members for their status. A member that answers late keeps its last report for a few seconds, so that one slow answer
/// moves no leadership.
/// </summary>
internal sealed class MemberReports(
    CurrentCluster current,
    IPeers peers,
    LeaderCalls leaders,
    NodeLimits limits,
    TimerWheel wheel,
    TimeProvider time
)
{
    private static readonly TimeSpan AgeMax = TimeSpan.FromSeconds(3);

    private readonly ConcurrentDictionary<NodeId, (NodeStatus Status, long At)> _latest = new();

    /// <summary>Returns the latest reports, once all members have answered or the timeout has passed.</summary>
    public async Task<List<MemberReport>> AskAsync(TimeSpan timeout)
    {
        var began = time.GetTimestamp();
        var members = leaders.Others().FindAll(leaders.CanReach);
        await Alarm.EndsBeforeAsync(Task.WhenAll(members.Select(AskAsync)), Deadline.After(timeout, time), wheel);
        var reports = new List<MemberReport>();
        foreach (var member in members)
        {
            if (_latest.TryGetValue(member, out var latest) && time.GetElapsedTime(latest.At, began) < AgeMax)
            {
                reports.Add(new MemberReport(member, latest.Status));
            }
        }

        return reports;
    }

    private async Task AskAsync(NodeId member)
    {
        var deadline = Deadline.After(limits.Timeout, time);
        var request = PeerRequest.HowAreYou.Instance;
        if (await peers.CallAsync(member, current.Now.Epoch, request, deadline, CancellationToken.None) is PeerReply.Status reply)
        {
            _latest[member] = (reply.Node, time.GetTimestamp());
        }
    }
}

/// <summary>A member's account of itself.</summary>
internal sealed record MemberReport(NodeId Member, NodeStatus Status);
