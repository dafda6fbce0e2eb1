using System.Collections.Concurrent;
using Toystore.Core;
using Toystore.Node.Peers.Messages;
using Toystore.Node.Requests;
using Toystore.Node.Runtime;

namespace Toystore.Node.Voting;

/// <summary>
/// Asks the reachable members for their status. A member that answers late keeps its last report for a few seconds, so that one slow answer
/// moves no leadership.
/// </summary>
internal sealed class MemberReports(CoordinationParts parts)
{
    private static readonly TimeSpan AgeMax = TimeSpan.FromSeconds(3);

    private readonly ConcurrentDictionary<NodeId, (NodeStatus Status, long At)> _latest = new();

    /// <summary>Returns the latest reports, once all members have answered or the timeout has passed.</summary>
    public async Task<List<MemberReport>> AskAsync(TimeSpan timeout)
    {
        var began = parts.Time.GetTimestamp();
        var members = parts.Leaders.Others().FindAll(parts.Leaders.CanReach);
        await Alarm.EndsBeforeAsync(Task.WhenAll(members.Select(AskAsync)), Deadline.After(timeout, parts.Time), parts.Wheel);
        var reports = new List<MemberReport>();
        foreach (var member in members)
        {
            if (_latest.TryGetValue(member, out var latest) && parts.Time.GetElapsedTime(latest.At, began) < AgeMax)
            {
                reports.Add(new MemberReport(member, latest.Status));
            }
        }

        return reports;
    }

    private async Task AskAsync(NodeId member)
    {
        var deadline = Deadline.After(parts.Limits.Timeout, parts.Time);
        var request = PeerRequest.HowAreYou.Instance;
        if (
            await parts.Peers.CallAsync(member, parts.Cluster.Now.Epoch, request, deadline, CancellationToken.None)
            is PeerReply.Status reply
        )
        {
            _latest[member] = (reply.Node, parts.Time.GetTimestamp());
        }
    }
}

/// <summary>A member's account of itself.</summary>
internal sealed record MemberReport(NodeId Member, NodeStatus Status);
