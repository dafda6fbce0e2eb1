using System.Diagnostics.Metrics;
using Toystore.Core;
using Toystore.Core.Logs;
using Toystore.Node.Clients;
using Toystore.Node.Cluster;
using Toystore.Node.Copies;
using Toystore.Node.Logs;
using Toystore.Node.Running;

namespace Toystore.Node.Operators;

/// <summary>The log as this node sees it, for operators and for clients that want its leader. Safe to call from any thread.</summary>
internal sealed class LogView(
    ReplicatedLog log,
    LeaderFinder finder,
    Func<IEnumerable<LeaderFinder>> finders,
    Func<IEnumerable<Tenure>> tenures,
    OutsideVersions outside,
    CurrentCluster cluster
)
{
    /// <summary>True if the leader of any log is silent (<see cref="LeaderFinder.IsSilent"/>).</summary>
    public bool IsLeaderSilent => finders().Any(static each => each.IsSilent);

    /// <inheritdoc cref="NodeStatus.Leader"/>
    public string? OwnLeader => log.Tenure is not null && !log.IsLeading ? null : log.Leader?.Node.ToString();

    /// <summary>The main log's leader as far as this node knows without asking; null if it knows none.</summary>
    public NodeId? KnownLeader => (log.Leader ?? finder.Route?.Leader)?.Node;

    /// <summary>The committed records that each owner lacks; none unless this node leads.</summary>
    public IEnumerable<OwedWrites> Owed => tenures().SelectMany(static tenure => tenure.Owed);

    private List<NodeId> LaggingOwners => [.. tenures().SelectMany(static tenure => tenure.LaggingOwners).Distinct()];

    /// <summary>Returns the state of the log according to the members that have answered.</summary>
    public static LogStatus StatusOf(Electorate electorate, List<MemberStatus> members)
    {
        // A leader that has stepped down knows that before its followers. One that was deposed is the last to know.
        var named =
            from member in members
            where member.Node?.Leader is not null
            group member by member.Node!.Leader into followers
            where !members.Exists(member => member.Id == followers.Key && member.Node is { } node && node.Leader != member.Id)
            orderby followers.Count() descending
            select followers.Key;
        return new LogStatus(named.FirstOrDefault(), NamesOf(electorate.Voters.Members), electorate.CommitQuorum);
    }

    /// <summary>Returns the leader, or during an election perhaps the last one; null if none is found within a moment.</summary>
    public async ValueTask<NodeId?> FindLeaderAsync() =>
        cluster.Now.Electorate is null ? null : (log.Leader ?? (await finder.FindAsync())?.Leader)?.Node;

    /// <summary>Returns a node's status with its part in the log.</summary>
    public NodeStatus AddTo(NodeStatus status)
    {
        var now = cluster.Now;
        var isVoter = now.Electorate?.Voters.Members.Contains(now.Self) == true;
        var behind = Owed.GroupBy(static owed => owed.Owner.ToString(), static owed => owed.Age.TotalSeconds)
            .ToDictionary(static ages => ages.Key, static ages => ages.Max());
        if (outside.OldestAge() is { } age)
        {
            behind[now.Self.ToString()] = Math.Max(age.TotalSeconds, behind.GetValueOrDefault(now.Self.ToString()));
        }

        return status with
        {
            Leader = isVoter ? OwnLeader : null,
            LeaderLoad = log.Tenure is null ? null : Math.Round(log.Load.Share, 2),
            CannotVote = isVoter && log.Readiness != Readiness.Ready,
            SecondsBehind = behind.Count > 0 ? behind : null,
            LaggingOwners = LaggingOwners is [_, ..] owners ? NamesOf(owners) : null,
        };
    }

    /// <summary>Creates the instruments.</summary>
    public void Publish(Meter meter)
    {
        meter.CreateObservableGauge("toystore.leader.active", () => log.IsLeading ? 1L : 0, "{leader}", "1 while this node leads the log.");
        meter.CreateObservableCounter("toystore.leader.takeovers", () => log.Takeovers, "{term}", "Elections that this node has won.");
        meter.CreateObservableGauge(
            "toystore.leader.backlog",
            () => tenures().Sum(static tenure => tenure.BacklogBytes),
            "By",
            "Records that the leader keeps until enough owners have stored them."
        );
        meter.CreateObservableGauge(
            "toystore.leader.stalled",
            () => LaggingOwners is [_, ..] ? 1L : 0,
            "{leader}",
            "1 while writes wait for owners that lag."
        );
    }

    private static List<string> NamesOf(IEnumerable<NodeId> nodes) => [.. nodes.Order().Select(static node => node.ToString())];
}
