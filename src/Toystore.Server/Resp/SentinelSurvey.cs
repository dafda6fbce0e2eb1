using Toystore.Core.Placement;
using Toystore.Node;
using Toystore.Node.Operators;
using Toystore.Queues;

namespace Toystore.Server.Resp;

/// <summary>
/// A Sentinel's knowledge of the members. Only a member itself knows that it drains or cannot write, so all are asked, at most once a
/// second and only while clients are interested. Safe to call from any thread.
/// </summary>
internal sealed class SentinelSurvey(string self, ServerRole role, ToystoreNode? node, TimeProvider time)
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan WaitMax = TimeSpan.FromMilliseconds(100); // for a silent member other than the master

    private readonly Lock _lock = new(); // guards the two fields below
    private Task _survey = Task.CompletedTask;
    private long _startedAt = long.MinValue;
    private volatile Findings? _findings;

    /// <summary>True if a master is this node, and cannot write. Another master may be working with the majority.</summary>
    public bool IsKnownDown(RedisNode master) => master.Id == self && role.WriteProblem is not null;

    /// <summary>Returns the servers as a client is to see them.</summary>
    public async Task<SentinelView> ViewAsync(RespSession session)
    {
        if (role.WriteProblem is { } problem)
        {
            return new SentinelView.NoMaster(problem);
        }

        await RefreshAsync(session);
        var findings = _findings!;
        if (!findings.HasQuorum)
        {
            return new SentinelView.NoMaster("Too few members answer this node. Ask another Sentinel.");
        }

        var nodes = await role.Nodes.ForAsync(session, findings.Avoided);
        if (nodes.Count == 0)
        {
            return new SentinelView.NoMaster("No member that accepts Redis clients is up.");
        }

        // A client that asks each server for its role, as StackExchange.Redis does, would take every replica for another master.
        var replicas =
            session.ReportedRole == ReportedRole.None
                ? nodes.Skip(1).Where(each => !each.IsSuspect && findings.Replicas.Contains(each.Id))
                : [];
        return new SentinelView.Servers(nodes[0], [.. replicas], findings.Sentinels);
    }

    /// <summary>
    /// Returns the view after a new survey. When the master goes silent, this tells whether it is this node that has been cut off.
    /// </summary>
    public async Task<SentinelView> ConfirmedViewAsync(RespSession session)
    {
        if (_findings is not { IsMinority: true })
        {
            var asked = time.GetTimestamp();
            await SurveySince(asked); // may be one that began earlier
            await SurveySince(asked);
        }

        return _findings!.IsMinority
            ? new SentinelView.NoMaster("The master may still be working with the majority.")
            : await ViewAsync(session);
    }

    /// <summary>Tells members that a client is about to connect to them, and which master it was given.</summary>
    public Task ReferAsync(RespSession session, IEnumerable<RedisNode> members, RedisNode master) =>
        WaitBrieflyAsync(Task.WhenAll(members.Select(member => role.Nodes.ReferAsync(session, member, master))));

    private Task WaitBrieflyAsync(Task task) => task.IsCompleted ? task : task.EndsWithinAsync(WaitMax, time);

    private async Task RefreshAsync(RespSession session)
    {
        var survey = SurveySince(time.GetTimestamp() - (long)(Interval.TotalSeconds * time.TimestampFrequency));

        // Some clients keep the first list of Sentinels that they get, and none may be refused because of an old survey.
        if (_findings is not { HasQuorum: true } last)
        {
            await survey;
            return;
        }

        if (time.GetElapsedTime(Volatile.Read(ref _startedAt)) < WaitMax)
        {
            await WaitBrieflyAsync(survey);
        }

        // The silent member may be the master. It knows of its partition before membership does, and may have just sent this client away.
        if (!survey.IsCompleted && await role.Nodes.ForAsync(session, last.Avoided) is [var master, ..])
        {
            await Task.WhenAny(survey, node?.PingAsync(master.Id) ?? survey);
        }
    }

    // Returns the latest survey. Starts one if none is running, and the last began before a timestamp.
    private Task SurveySince(long timestamp)
    {
        lock (_lock)
        {
            if (_survey.IsCompleted && _startedAt < timestamp)
            {
                _startedAt = time.GetTimestamp();
                _survey = SurveyAsync();
            }

            return _survey;
        }
    }

    private async Task SurveyAsync()
    {
        await Task.Yield(); // leaves the lock
        var status = await role.StatusAsync();

        // A member's first report runs code that is not compiled yet, and may be too late on a busy machine.
        if (_findings is null && status.Members.Count(static member => member.Reachable) < status.W)
        {
            status = await role.StatusAsync();
        }

        var members = status.Members;
        var mode = MemberSettings.OfOldest(members, SharedSettings.Mode);
        var answers = members.Count(static member => member.Reachable);
        var byAvoided = members.ToLookup(member => IsAvoided(member.Node, mode));

        _findings = new Findings(
            HasQuorum: answers >= status.W,
            IsMinority: 2 * answers < members.Count,
            Avoided: [.. byAvoided[true].Select(static member => member.Id)],
            Replicas: [.. byAvoided[false].Select(static member => member.Id)],
            Sentinels: [.. members.Where(member => member.Id != self).Select(SentinelOf).OfType<RedisNode>()]
        );
    }

    private static bool IsAvoided(NodeStatus? member, string? usualMode) =>
        member is null or { IsDraining: true } or { CannotWrite: true }
        || (member.Settings?.GetValueOrDefault(SharedSettings.Mode) ?? usualMode) != usualMode;

    // A member that does not answer, or is still starting, keeps its last known address.
    private RedisNode? SentinelOf(MemberStatus member)
    {
        if (member.Node is null or { CannotWrite: true, Sentinel: null })
        {
            return (_findings?.Sentinels.Find(known => known.Id == member.Id) ?? AssumedSentinelOf(member)) is { } last
                ? last with
                {
                    IsSuspect = true,
                }
                : null;
        }

        return Endpoint.TryParse(member.Node.Sentinel, out var at) ? new RedisNode(member.Id, at.Host, at.Port) : null;
    }

    // A Sentinel is often first asked when a member has already failed. Clients that require a number of Sentinels must still count it.
    private RedisNode? AssumedSentinelOf(MemberStatus member) =>
        Endpoint.TryParse(member.Redis, out var redis) && redis.Port + node?.SentinelPortOffset is > 0 and <= ushort.MaxValue and int port
            ? new RedisNode(member.Id, redis.Host, port)
            : null;

    private sealed record Findings(
        bool HasQuorum,
        bool IsMinority,
        HashSet<string> Avoided,
        HashSet<string> Replicas,
        List<RedisNode> Sentinels
    );
}

/// <summary>The servers that a Sentinel shows to one client.</summary>
internal abstract record SentinelView
{
    private SentinelView() { }

    /// <summary>The client's master, the other members that it may use, and the other Sentinels.</summary>
    public sealed record Servers(RedisNode Master, IReadOnlyList<RedisNode> Replicas, IReadOnlyList<RedisNode> Sentinels) : SentinelView;

    /// <summary>No master can be named. Clients believe any Sentinel, so one that is cut off must not call them to itself.</summary>
    public sealed record NoMaster(string Reason) : SentinelView;
}
