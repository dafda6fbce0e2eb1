using Toystore.Core;
using Toystore.Node.Logs;
using Toystore.Node.Running;
using Toystore.Node.Runtime;
using Toystore.Tasks;

namespace Toystore.Node.Clients;

/// <summary>Knows the way from this node to the log's leader. Safe to call from any thread.</summary>
/// <remarks>
/// While batches are answered, it asks nobody. When the leader falls silent it asks all voters, each of which passes the question on. So it
/// finds a new leader, and a way round a cut link, without sending a batch twice. New batches wait meanwhile, since one that was sent to a
/// silent leader could no longer be merged.
/// </remarks>
internal sealed class LeaderFinder : IDisposable
{
    private static readonly TimeSpan Tick = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan AskAfter = TimeSpan.FromMilliseconds(150);
    private static readonly TimeSpan SilentAfter = TimeSpan.FromMilliseconds(400);
    private static readonly TimeSpan AnswerWait = TimeSpan.FromSeconds(1); // two round trips, however short the timeout of requests is
    private static readonly TimeSpan BetweenShortcuts = TimeSpan.FromSeconds(1);

    private readonly ReplicatedLog _log;
    private readonly BatchService _service;
    private readonly LeaderRank _rank;
    private readonly NodeLimits _limits;
    private readonly TimerWheel _wheel;
    private readonly TimeProvider _time;
    private readonly ITimer _timer;
    private readonly Lock _lock = new(); // guards the fields below
    private readonly Dictionary<NodeId, Task> _asking = [];
    private readonly Dictionary<NodeId, (Readiness Readiness, Deadline Until)> _said = [];
    private TaskCompletionSource? _found; // null unless somebody waits for a route
    private LeaderRoute? _route;
    private long? _unansweredSince; // the timestamp since which the route has owed an answer
    private int _tries;
    private bool _isTicking;
    private Deadline _nextShortcut;

    public LeaderFinder(ReplicatedLog log, BatchService service, LeaderRank rank, NodeLimits limits, TimerWheel wheel, TimeProvider time)
    {
        _log = log;
        _service = service;
        _rank = rank;
        _limits = limits;
        _wheel = wheel;
        _time = time;
        _timer = time.CreateTimer(_ => Watch(), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        log.LeaderChanged += FollowOwnVoter;
    }

    /// <summary>The route for new batches; null if there is none, or its leader is silent.</summary>
    public LeaderRoute? Route
    {
        get
        {
            lock (_lock)
            {
                return IsSilentFor(SilentAfter) ? null : _route;
            }
        }
    }

    /// <summary>True if this node is the leader.</summary>
    public bool LeadsHere => _log.Tenure is not null;

    /// <summary>True if a batch has gone unanswered for a while, and no leader has answered since.</summary>
    public bool IsSilent
    {
        get
        {
            lock (_lock)
            {
                return IsSilentFor(SilentAfter);
            }
        }
    }

    /// <summary>True if there is evidence that no leader can commit anything for this node. Only then may requests be merged.</summary>
    public bool IsOutOfReach
    {
        get
        {
            lock (_lock)
            {
                return Route is null && _rank.LacksQuorum(ReadinessOf);
            }
        }
    }

    /// <summary>Looks for the leader for a moment. Returns null if none has answered.</summary>
    public async ValueTask<LeaderRoute?> FindAsync()
    {
        Task found;
        lock (_lock)
        {
            _found ??= new TaskCompletionSource();
            found = _found.Task;
        }

        var until = Deadline.After(Tick, _time);
        var answers = AskAll();
        await Alarm.EndsBeforeAsync(Task.WhenAny(found, answers), until, _wheel);
        if (Route is null && !IsOutOfReach)
        {
            await Alarm.EndsBeforeAsync(found, until, _wheel);
        }
        else if (Route is null && UnheardFarVoters() is { Count: > 0 } far)
        {
            // One of them may pass batches on to the leader, and its answer takes longer than a tick.
            await Alarm.EndsBeforeAsync(Task.WhenAny(found, Task.WhenAll(far.Select(Ask))), Deadline.After(SilentAfter, _time), _wheel);
        }

        return Route;
    }

    /// <summary>Notes that a try has been sent, whose answer should come soon.</summary>
    public void BeginTry()
    {
        lock (_lock)
        {
            _tries++;
            _unansweredSince ??= _time.GetTimestamp();
            if (!_isTicking)
            {
                _isTicking = true;
                _timer.Change(Tick, Timeout.InfiniteTimeSpan);
            }
        }
    }

    /// <summary>Notes that the wait for such a try has ended.</summary>
    public void EndTry()
    {
        lock (_lock)
        {
            _tries--;
        }
    }

    /// <summary>Notes the answer to a try.</summary>
    public void Note(LeaderRoute route, BatchAnswer answer)
    {
        switch (answer)
        {
            case BatchAnswer.Ran ran:
                Offer(route.Via, route.Leader, ran.Commit);
                break;
            case BatchAnswer.Leads leads:
                Offer(route.Via, leads.Leader, leads.Commit);
                break;
            default:
                Drop(route);
                break;
        }
    }

    public void Dispose() => _timer.Dispose();

    private bool IsSilentFor(TimeSpan span) => _unansweredSince is { } since && _time.GetElapsedTime(since) >= span;

    private Readiness ReadinessOf(NodeId voter) =>
        _said.TryGetValue(voter, out var said) && !said.Until.HasPassed(_time) ? said.Readiness : Readiness.Ready;

    private List<NodeId> UnheardFarVoters()
    {
        lock (_lock)
        {
            var voters = _rank.Electorate.Voters.Members;
            return [.. voters.Where(voter => _rank.IsFar(voter) && _said.GetValueOrDefault(voter).Until.HasPassed(_time))];
        }
    }

    private void FollowOwnVoter()
    {
        if (_log.Leader is { } leader)
        {
            _ = AskAsync(leader.Node);
        }
    }

    private void Watch()
    {
        LeaderRoute? route;
        bool isQuiet;
        bool isHopeless;
        bool triesShortcut;
        lock (_lock)
        {
            _isTicking = _tries > 0 && _timer.Change(Tick, Timeout.InfiniteTimeSpan);
            if (_tries > 0)
            {
                _unansweredSince ??= _time.GetTimestamp();
            }

            route = _route;
            isQuiet = IsSilentFor(AskAfter);
            isHopeless = (IsSilentFor(SilentAfter) && IsSilentFor(2 * _limits.Timeout)) || (isQuiet && IsOutOfReach);
            triesShortcut = route is not null && route.Via != route.Leader.Node && _nextShortcut.HasPassed(_time);
            if (triesShortcut)
            {
                _nextShortcut = Deadline.After(BetweenShortcuts, _time);
            }
        }

        if (isHopeless && route is not null)
        {
            Drop(route);
        }
        else if (isQuiet)
        {
            _ = AskAll();
        }
        else if (triesShortcut)
        {
            _ = Ask(route!.Leader.Node);
        }
    }

    private Task AskAll() => Task.WhenAll(_rank.Electorate.Voters.Members.Select(Ask));

    // One question to each voter at a time, so that those to a hung one do not pile up.
    private Task Ask(NodeId voter)
    {
        var answered = new TaskCompletionSource();
        lock (_lock)
        {
            if (_asking.GetValueOrDefault(voter) is { IsCompleted: false } earlier)
            {
                return earlier;
            }

            _asking[voter] = answered.Task;
        }

        _ = AskAsync(voter, answered);
        return answered.Task;
    }

    private async Unawaited AskAsync(NodeId voter, TaskCompletionSource? answered = null)
    {
        var answer = await _service.SendAsync(voter, default, [], false, Deadline.After(AnswerWait, _time), CancellationToken.None);
        lock (_lock)
        {
            _said[voter] = answer is BatchAnswer.NoLeader(var readiness)
                ? (readiness, Deadline.After(_limits.Timeout / 4, _time))
                : default;
        }

        if (answer is BatchAnswer.Leads(var leader, var commit))
        {
            Offer(voter, leader, commit);
        }
        else
        {
            _log.NoteUnreached(voter);
        }

        answered?.SetResult();
    }

    private void Offer(NodeId via, LogLeader leader, long commit)
    {
        LeaderRoute? replaced = null;
        TaskCompletionSource? found;
        lock (_lock)
        {
            var isSameTerm = _route?.Leader == leader;
            if (_route is null || leader.Term > _route.Leader.Term || (IsSilentFor(SilentAfter) && !(isSameTerm && via == _route.Via)))
            {
                replaced = _route;
                _route = new LeaderRoute(via, leader, new CancellationTokenSource());
            }
            else if (isSameTerm && via == leader.Node && _route.Via != via)
            {
                _route = _route with { Via = via }; // the tries under way are left to the voter that passes them on
            }
            else if (!isSameTerm || via != _route.Via)
            {
                return;
            }

            _route.Commit = Math.Max(_route.Commit, commit);
            _unansweredSince = null;
            found = _found;
            _found = null;
        }

        replaced?.Ended.Cancel();
        found?.SetResult();
    }

    private void Drop(LeaderRoute route)
    {
        lock (_lock)
        {
            if (_route?.Ended != route.Ended)
            {
                return;
            }

            _route = null;
        }

        _log.NoteUnreached(route.Via);
        route.Ended.Cancel();
    }
}

/// <summary>The way to the leader.</summary>
/// <param name="Via">The node to which batches are sent: the leader, or a voter that passes them on.</param>
/// <param name="Leader">The leader.</param>
/// <param name="Ended">Cancelled when the route is given up, which ends the wait for its tries.</param>
internal sealed record LeaderRoute(NodeId Via, LogLeader Leader, CancellationTokenSource Ended)
{
    /// <summary>A length of the log that is known to be committed.</summary>
    public long Commit
    {
        get => Volatile.Read(ref field);
        set => Volatile.Write(ref field, value);
    }
}
