using Microsoft.Extensions.Logging;
using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Node.Cluster;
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
internal sealed class FitnessSurvey(
    CurrentCluster current,
    IStore store,
    LeaderCalls leaders,
    LeaderFitness fitness,
    NodeLimits limits,
    TimeProvider time,
    MemberReports memberReports,
    KnownSlots known,
    ILogger logger
) : BackgroundLoop
{
    private const int FasterBy = 3;
    private const int SurveysAloneMax = 5; // without any member that is fit to lead
    private const double WarmSeconds = 10;
    private static readonly TimeSpan BetweenSurveys = TimeSpan.FromSeconds(1);

    private readonly DiskSpeed _disk = new(store, time);
    private readonly Comeback _comeback = new(time);

    private readonly TaskCompletionSource _surveyed = new();
    private NodeId[] _successors = [];
    private Deadline _nextSurvey;
    private int _surveysAlone;
    private volatile ComebackCause _cause = ComebackCause.Start; // for other threads

    /// <summary>Completes when the node knows whether it leads after its start.</summary>
    public Task Surveyed => _surveyed.Task;

    private bool IsDiskFull => store.Writable == StoreWrite.Full;

    /// <inheritdoc/>
    protected override async Task WorkAsync()
    {
        await SurveyAsync(limits.Timeout);
        if (_successors.Length > 0)
        {
            _comeback.BeginAfterStart();
        }

        Publish();
        fitness.IsStarting = false;
        _surveyed.SetResult();
        while (true)
        {
            await Task.Delay(DiskSpeed.Interval, time, Stopping);
            _disk.Sample();
            if (_nextSurvey.HasPassed(time) && (_comeback.Cause != ComebackCause.None || _disk.IsSlow || IsDiskFull))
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
        status is { Problem: null, CannotWrite: false, Clock: not { IsCorrected: true } };

    // Two nodes that are both coming back must not leave a slot to each other.
    private static bool IsReady(NodeStatus status) => status is { UptimeSeconds: >= WarmSeconds };

    private async Task SurveyAsync(TimeSpan timeout)
    {
        var slowest = _disk.SlowestWrite;
        var reports = await memberReports.AskAsync(timeout).WaitAsync(Stopping);
        _nextSurvey = Deadline.After(BetweenSurveys, time);
        var resigned = reports.Where(static report => report.Status is { CannotVote: true, Problem: null });
        fitness.ResignedMembers = [.. resigned.Select(static report => report.Member)];

        var able = reports.FindAll(report => leaders.CanReach(report.Member) && IsAbleToLead(report.Status) && MayLeadInstead(report.Member));
        var isSlow = _disk.IsSlow;
        _successors =
        [
            .. able.Where(report => isSlow ? IsFaster(report.Status) : IsReady(report.Status)).Select(static report => report.Member),
        ];
        _surveysAlone = _successors.Length > 0 ? 0 : _surveysAlone + 1;
        if (isSlow && _successors.Length > 0 && _comeback.NoteSlowDisk())
        {
            logger.LeavesForSlowDisk(slowest.TotalSeconds);
        }

        bool IsFaster(NodeStatus status) => FasterBy * status.SlowWriteSeconds < slowest.TotalSeconds;
    }

    private bool MustWaitLonger() =>
        _comeback.Cause switch
        {
            ComebackCause.None => false,
            ComebackCause.SlowDisk when _disk.HasSlowWrite => true,
            _ => known.LacksAny || known.Missing.Lost.Count > 0 || fitness.CatchUp.IsBehind,
        };

    // A leader in a region that votes later costs every command more than a cold node does, but less than a slow disk.
    private bool MayLeadInstead(NodeId member)
    {
        var cluster = current.Now;
        var rank = Leadership.RankOfRegion(cluster, member);
        var isForDisk = _disk.IsSlow || _comeback.Cause == ComebackCause.SlowDisk;
        return isForDisk ? rank < RegionLayout.RegionsMax : rank <= Leadership.RankOfRegion(cluster, cluster.Self);
    }

    private void Publish()
    {
        var slotsLeft = _comeback.SlotsLeft;
        if (_comeback.Cause != ComebackCause.None && (slotsLeft == 0 || _surveysAlone >= SurveysAloneMax))
        {
            _comeback.End();
            logger.LeadsAgain();
        }

        _cause = _comeback.Cause;
        fitness.Deferral = _cause != ComebackCause.None && _successors.Length > 0 ? new Deferral(_successors, slotsLeft) : null;
        if (!IsDiskFull)
        {
            fitness.ResignedMembers = [];
        }
    }
}
