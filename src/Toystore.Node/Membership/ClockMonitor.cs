using System.Diagnostics.Metrics;
using Microsoft.Extensions.Logging;
using Toystore.Core;
using Toystore.Core.Clocks;
using Toystore.Core.Versions;
using Toystore.Node.Cluster;
using Toystore.Node.Peers;
using Toystore.Node.Peers.Messages;
using Toystore.Node.Runtime;

namespace Toystore.Node.Membership;

/// <summary>
/// Detects that this node's wall clock is wrong, by comparing it with the other members' clocks (docs/protocols/clocks.md).
/// </summary>
internal sealed class ClockMonitor : IBackgroundJob
{
    /// <summary>
    /// The time between two comparisons of a trusted clock. It is multiplied by the number of members in tens, rounded up.
    /// </summary>
    public static readonly TimeSpan UsualInterval = TimeSpan.FromSeconds(10);

    private static readonly TimeSpan IntervalInDoubt = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan AnswerTimeout = TimeSpan.FromSeconds(1);

    private readonly ClusterClock _clock;
    private readonly CurrentCluster _cluster;
    private readonly IPeers _peers;
    private readonly TimeSpan? _interval;
    private readonly ILogger _log;
    private readonly ITimer _afterJump;
    private readonly ITimer _next;
    private readonly Lock _lock = new(); // guards _next, the fields below, and the answers of a comparison
    private readonly HashSet<NodeId> _agreeing = []; // members whose greetings showed a clock that agrees with this one
    private readonly HashSet<NodeId> _compared = []; // members that have answered a comparison
    private readonly TaskCompletionSource _firstVerdict = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private bool _seeksFirstVerdict;
    private bool _hasWarned;
    private volatile bool _isStopped;

    /// <summary>Creates a monitor. <paramref name="interval"/>: null to compare only a clock that is in doubt.</summary>
    public ClockMonitor(ClusterClock clock, CurrentCluster cluster, IPeers peers, TimeSpan? interval, ILogger log)
    {
        _clock = clock;
        _cluster = cluster;
        _peers = peers;
        _interval = interval;
        _log = log;
        _afterJump = NewTimer();
        _next = NewTimer();
        clock.Jumped = () => _afterJump.Change(TimeSpan.Zero, Timeout.InfiniteTimeSpan);
        clock.Members = () => _isStopped ? 1 : Members;

        ITimer NewTimer() => clock.CreateTimer(state => _ = CompareAsync(), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
    }

    private int Members => _cluster.Now.Topology.Members.Length;

    /// <summary>Returns a node's report on its clock.</summary>
    public static ClockStatus StatusOf(ClusterClock clock)
    {
        var (systemTime, trust) = clock.Read();
        var isDisputed = trust.Dispute != TimeSpan.Zero && trust.Correction == TimeSpan.Zero;
        return new ClockStatus(systemTime, (isDisputed ? trust.Dispute : trust.Skew).TotalSeconds)
        {
            IsConfirmed = trust.IsConfirmed,
            IsCorrected = trust.Correction != TimeSpan.Zero,
            IsDisputed = isDisputed,
        };
    }

    /// <summary>Publishes the metric of the skew.</summary>
    public void Publish(Meter meter) =>
        meter.CreateObservableGauge(
            "toystore.clock.skew",
            () => StatusOf(_clock).SkewSeconds,
            "s",
            "Time by which the system clock is ahead of the majority of the members; negative if it is behind."
        );

    /// <inheritdoc/>
    public void Start()
    {
        lock (_lock)
        {
            Schedule(_clock.Read().Trust);
        }
    }

    /// <summary>
    /// Checks the clock reading in a member's greeting. Returns false if it puts this node's clock in doubt, and a comparison does not
    /// settle that.
    /// </summary>
    /// <remarks>The reading is of a hybrid clock, and of unknown age, so it cannot prove that a clock is wrong.</remarks>
    public async Task<bool> HearAsync(NodeId from, HybridTime reading)
    {
        switch (Judge(from, reading))
        {
            case Greeting.Counts:
                return true;
            case Greeting.LacksMajority:
                await AwaitFirstVerdictAsync();
                break;
            case Greeting.RaisesDoubt:
                await CompareAsync();
                break;
            default:
                throw new InvariantException("a greeting has one of three verdicts");
        }

        return _clock.State != ClockState.Checking;
    }

    /// <inheritdoc/>
    public ValueTask DisposeAsync()
    {
        lock (_lock)
        {
            _isStopped = true;
            _afterJump.Dispose();
            _next.Dispose();
            _firstVerdict.TrySetResult();
        }

        return default;
    }

    private Greeting Judge(NodeId from, HybridTime reading)
    {
        lock (_lock)
        {
            var (systemTime, trust) = _clock.Read();
            if (trust.IsConfirmed)
            {
                return Greeting.Counts;
            }

            if ((UnixTime.From(systemTime) - reading.Physical).Duration() <= trust.Limit)
            {
                _agreeing.Add(from);
                trust = _clock.Judge(now =>
                    now.State == ClockState.Trusted && _agreeing.Count >= Members / 2 ? now with { IsConfirmed = true } : now
                );
                if (trust.IsConfirmed)
                {
                    _firstVerdict.TrySetResult();
                }

                return _interval is null || _firstVerdict.Task.IsCompleted ? Greeting.Counts : Greeting.LacksMajority;
            }

            if (_compared.Contains(from))
            {
                return Greeting.Counts;
            }

            _clock.Judge(static now => now.InDoubt());
            return Greeting.RaisesDoubt;
        }
    }

    // A greeting lets this process take writes. But two clocks may be wrong in the same way, so the greeting waits until a majority agrees,
    // or all members have had time to answer (clocks.md, rule 2).
    private async Task AwaitFirstVerdictAsync()
    {
        if (!Interlocked.Exchange(ref _seeksFirstVerdict, true))
        {
            _ = CompareAsync();
        }

        await _firstVerdict.Task;
    }

    private async Task CompareAsync()
    {
        List<Answer> answers = [];
        var others = _cluster.Now.Topology.Members.ToArray().Where(member => member.Id != _cluster.Now.Self);
        await Task.WhenAll(others.Select(member => AskAsync(member.Id, answers)));
        lock (_lock)
        {
            if (_isStopped)
            {
                return;
            }

            var trust = _clock.Judge(now => Verdict(now, answers));
            _compared.UnionWith(answers.Select(static answer => answer.From));
            _firstVerdict.TrySetResult();
            Announce(trust);
            Schedule(trust);
        }
    }

    private async Task AskAsync(NodeId member, List<Answer> answers)
    {
        var sent = _clock.GetTimestamp();
        var deadline = Deadline.After(AnswerTimeout, _clock);
        var reply = await _peers.CallAsync(member, _cluster.Now.Epoch, PeerRequest.HowAreYou.Instance, deadline, CancellationToken.None);
        var arrived = _clock.GetTimestamp();

        // Late answers are dropped: after a pause of this process, the round trip is so long that the answer fits any clock.
        if (reply is not PeerReply.Status(var node) || _clock.GetElapsedTime(sent, arrived) > AnswerTimeout)
        {
            return;
        }

        lock (_lock)
        {
            if (node.Clock is { } theirs)
            {
                answers.Add(new Answer(member, theirs, sent, arrived));
            }

            // Requests are being refused, so the verdict does not wait for a silent member.
            if (_clock.State == ClockState.Checking)
            {
                _clock.Judge(now => now.ByMajority(answers.ConvertAll(SampleOf), Members) ?? now);
            }
        }
    }

    private ClockTrust Verdict(ClockTrust before, List<Answer> answers) => before.After(answers.ConvertAll(SampleOf), Members);

    private ClockSample SampleOf(Answer answer) =>
        _clock.Compare(answer.Clock.SystemTime, answer.Sent, answer.Arrived) with
        {
            Correction = TimeSpan.FromSeconds(answer.Clock.IsCorrected ? -answer.Clock.SkewSeconds : 0),
            IsConfirmed = answer.Clock.IsConfirmed,
        };

    private void Announce(ClockTrust trust)
    {
        var isWrong = trust.Correction != TimeSpan.Zero;
        if (isWrong && !_hasWarned)
        {
            _log.ClockIsWrong(Math.Round(trust.Skew.TotalSeconds, 1));
        }
        else if (!isWrong && _hasWarned)
        {
            _log.ClockIsRight();
        }

        _hasWarned = isWrong;
    }

    private void Schedule(ClockTrust trust)
    {
        var interval = trust.State == ClockState.Trusted && trust.Dispute == TimeSpan.Zero ? _interval : IntervalInDoubt;
        _next.Change((interval * Math.Ceiling(Members / 10.0)) ?? Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
    }

    private enum Greeting
    {
        Counts,
        LacksMajority,
        RaisesDoubt,
    }

    private sealed record Answer(NodeId From, ClockStatus Clock, long Sent, long Arrived);
}
