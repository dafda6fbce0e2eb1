using Toystore.Commands;
using Toystore.Core;
using Toystore.Node.Clients;
using Toystore.Node.Cluster;
using Toystore.Node.Peers;
using Toystore.Node.Peers.Messages;
using Toystore.Node.Quorum;
using Toystore.Node.Running;
using Toystore.Node.Runtime;

namespace Toystore.Node.Backup;

/// <summary>
/// Takes a <em>cut</em>: snapshots at all members that show one point of the log (docs/protocols/backup.md). Operations go on meanwhile;
/// only their records wait at the leader, and new quorum writes at their nodes. With set logs, all writes wait.
/// </summary>
internal sealed class CutTaker(
    CurrentCluster current,
    IPeers peers,
    HeldCuts own,
    LogCalls log,
    NodeLimits limits,
    NodeRandom random,
    TimerWheel wheel,
    TimeProvider time
)
{
    /// <summary>Takes a cut. If the log is out of reach, its snapshots may lack any of the log's last writes, and say so.</summary>
    /// <exception cref="BackupException">The leader or the topology has changed meanwhile, or a step took too long.</exception>
    public async Task<BackupCut> TakeAsync()
    {
        var cluster = current.Now;
        var id = (long)(random.Next() | 1);
        var asked = cluster.MembersOf(cluster.Voters, cluster.Local);
        var writers = cluster.MembersOf(cluster.Whole);
        try
        {
            // A hint is dropped only once owners have it. So in this order, a write that is being delivered is in one of the snapshots.
            var members = await AskAsync(cluster, asked, new PeerRequest.OfCut(id, CutStep.TakeHints, default));
            await RunAsync(RecordCommands.Flush(FlushScope.All)); // leaves little for the pause
            var gated = await AskAsync(cluster, writers, new PeerRequest.OfCut(id, CutStep.CloseGate, default));
            var positions = await RunAsync(RecordCommands.Pause(id)) as Reply.Bulk;
            members = await AskAsync(cluster, members, new PeerRequest.OfCut(id, CutStep.TakeCopies, positions?.Bytes ?? default));
            var opening = AskAsync(cluster, gated, new PeerRequest.OfCut(id, CutStep.OpenGate, default));
            var hasLasted = positions is null || await RunAsync(RecordCommands.Resume(id)) is Reply.Simple;
            hasLasted &= (await opening).Count == gated.Count;
            return hasLasted && current.Now.Epoch == cluster.Epoch && members.Contains(cluster.Self)
                ? new BackupCut(id, [.. members.Select(static member => $"{member}")])
                : throw Interrupted("The leader or the topology has changed, or a node was too slow.");
        }
        catch (BackupException)
        {
            // With set logs, writes wait for the end of the pause.
            if (!cluster.Topology.Settings.SetLogs.IsEmpty)
            {
                await log.RunAsync(RecordCommands.Resume(id));
            }

            await AskAsync(cluster, writers, new PeerRequest.OfCut(id, CutStep.Drop, default));
            throw;
        }
    }

    /// <summary>Has the members of a cut keep or drop their snapshots.</summary>
    public Task TellAsync(BackupCut cut, CutStep step)
    {
        var cluster = current.Now;
        var members = cluster.MembersOf(cluster.Whole).Where(member => cut.Members.Contains($"{member}"));
        return AskAsync(cluster, [.. members], new PeerRequest.OfCut(cut.Id, step, default));
    }

    private static BackupException Interrupted(string reason) =>
        new($"The backup could not take its snapshots. {reason}") { IsTransient = true };

    // Returns null if the log is out of reach.
    private async Task<Reply?> RunAsync(Operation operation) =>
        await log.RunAsync(operation) switch
        {
            Reply.Error { Cause: ErrorCause.Unavailable } => null,
            Reply.Error error => throw Interrupted(error.Detail),
            var reply => reply,
        };

    // Returns the members that have taken the step in time.
    private async Task<List<NodeId>> AskAsync(ClusterSnapshot cluster, List<NodeId> members, PeerRequest.OfCut request)
    {
        var deadline = Deadline.After(limits.Timeout, time);
        var outcomes = await Task.WhenAll(members.Select(member => HasTakenAsync(cluster, member, request, deadline)));
        return [.. members.Where((_, index) => outcomes[index])];
    }

    private async Task<bool> HasTakenAsync(ClusterSnapshot cluster, NodeId member, PeerRequest.OfCut request, Deadline deadline)
    {
        if (member != cluster.Self)
        {
            return peers.Health(member).IsCountedOn
                && await peers.CallAsync(member, cluster.Epoch, request, deadline, CancellationToken.None) is PeerReply.Here;
        }

        var answering = own.AnswerAsync(cluster.Epoch, request).AsTask();
        return await Alarm.EndsBeforeAsync(answering, deadline, wheel) && await answering is PeerReply.Here;
    }
}
