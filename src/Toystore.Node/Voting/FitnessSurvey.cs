using Microsoft.Extensions.Logging;
using Toystore.Core;
using Toystore.Node.Copies;
using Toystore.Node.Requests;
using Toystore.Node.Runtime;
using Toystore.Storage;

namespace Toystore.Node.Voting;

/// <summary>
/// Compares this node with the other members, and tells <see cref="LeaderFitness"/> whether they should lead in its place: while it is
/// cold after a start, or while its disk is slow (docs/protocols/atomic.md, "Who leads"). A node in good shape sends nothing.
/// </summary>
/// <remarks>
/// A node steps back only for members that do better. If all disks are slow, or all nodes have just started, no slot moves.
/// </remarks>
internal sealed class FitnessSurvey(CoordinationParts parts, KnownSlots known, ILogger logger) : BackgroundLoop
{
    private const int FasterBy = 3;
    private const double WarmSeconds = 10;
    private static readonly TimeSpan BetweenSurveys = TimeSpan.FromSeconds(1);

    private readonly DiskSpeed _disk = new(parts.Store, parts.Time);
    private readonly Comeback _comeback = new(parts.Time);
    private readonly MemberReports _reports = new(parts);
    private readonly TaskCompletionSource _surveyed = new();
    private NodeId[] _successors = [];
    private Deadline _nextSurvey;
    private volatile bool _hasSlowDisk;

    /// <summary>Completes when the node knows whether it leads after its start.</summary>
    public Task Surveyed => _surveyed.Task;

    /// <inheritdoc cref="NodeStatus.HasSlowDisk"/>
    public bool HasSlowDisk => _hasSlowDisk;

    private LeaderFitness Fitness => parts.Fitness;

    private bool IsDiskFull => parts.Store.Writable == StoreWrite.Full;

    /// <summary>Returns a status with what the surveys of other members need to know of this node.</summary>
    public NodeStatus AddTo(NodeStatus status) =>
        status with
        {
            SlowWriteSeconds = _disk.SlowestWrite.TotalSeconds,
            HasSlowDisk = HasSlowDisk,
            HasFullDisk = IsDiskFull,
            IsComingBack = Fitness.IsStarting || Fitness.Deferral is not null || Fitness.CatchUp.IsBehind,
            IsCutOff = parts.Leaders.Detours is not null,
        };

    /// <inheritdoc/>
    protected override async Task WorkAsync()
    {
        await SurveyAsync(parts.Limits.Timeout);
        _comeback.Postpone();
        Publish();
        Fitness.IsStarting = false;
        _surveyed.SetResult();
        while (true)
        {
            await Task.Delay(DiskSpeed.Interval, parts.Time, Stopping);
            _disk.Sample();
            if (_nextSurvey.HasPassed(parts.Time) && (_comeback.Cause != ComebackCause.None || _disk.IsSlow || IsDiskFull))
            {
                await SurveyAsync(DiskSpeed.Interval);
            }

            if (MustWaitLonger())
            {
                _comeback.Postpone();
            }

            Publish();
        }
    }

    private static bool IsAbleToLead(NodeStatus status) =>
        status is { Problem: null, CannotWrite: false, IsCutOff: false, Clock: not { IsCorrected: true } };

    private async Task SurveyAsync(TimeSpan timeout)
    {
        var slowest = _disk.SlowestWrite;
        var reports = await _reports.AskAsync(timeout).WaitAsync(Stopping);
        _nextSurvey = Deadline.After(BetweenSurveys, parts.Time);
        var cutOff = reports.Where(static report => report.Status is { IsCutOff: true, Problem: null });
        Fitness.CutOffMembers = [.. cutOff.Select(static report => report.Member)];

        var candidates = reports.FindAll(report => IsAbleToLead(report.Status) && !IsInLaterRegion(report.Member));
        var faster = candidates.FindAll(report => _disk.IsSlow && FasterBy * report.Status.SlowWriteSeconds < slowest.TotalSeconds);
        if (faster.Count > 0 && _comeback.NoteSlowDisk())
        {
            logger.LeavesForSlowDisk(slowest.TotalSeconds);
        }

        // Two nodes that are both coming back must not leave a slot to each other.
        var ready = candidates.Where(static report => report.Status is { IsComingBack: false, UptimeSeconds: >= WarmSeconds });
        _successors = [.. faster.Union(ready).Select(static report => report.Member)];
    }

    private bool MustWaitLonger() =>
        _comeback.Cause switch
        {
            ComebackCause.None => false,
            ComebackCause.SlowDisk when _disk.HasSlowWrite => true,
            _ => known.LacksAny || known.Missing.Lost.Count > 0 || Fitness.CatchUp.IsBehind,
        };

    // A leader in a region that votes later would cost every command more than a cold node does.
    private bool IsInLaterRegion(NodeId member)
    {
        var cluster = parts.Cluster.Now;
        return Leadership.RankOfRegion(cluster, member) > Leadership.RankOfRegion(cluster, cluster.Self);
    }

    private void Publish()
    {
        var slotsLeft = _successors.Length > 0 ? _comeback.SlotsLeft : 0;
        if (slotsLeft == 0)
        {
            if (Fitness.Deferral is not null)
            {
                logger.LeadsAgain();
            }

            _comeback.End();
        }

        Fitness.Deferral = slotsLeft > 0 ? new Deferral(_successors, slotsLeft) : null;
        if (!IsDiskFull)
        {
            Fitness.CutOffMembers = [];
        }

        _hasSlowDisk = _disk.IsSlow || _comeback.Cause == ComebackCause.SlowDisk;
    }
}
