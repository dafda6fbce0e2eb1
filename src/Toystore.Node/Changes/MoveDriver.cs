using Microsoft.Extensions.Logging;
using Toystore.Core;
using Toystore.Core.Healing;
using Toystore.Core.Placement;
using Toystore.Node.Cluster;
using Toystore.Node.Runtime;

namespace Toystore.Node.Changes;

/// <summary>
/// Asks a member for its standing: its progress with moving slots, and the members that it considers dead. Null if it does not answer. The
/// member may be this node itself.
/// </summary>
internal delegate Task<RoundsAnswer.Standing?> AskStanding(NodeId member, CancellationToken cancellationToken);

/// <summary>Changes the topology, as <see cref="TopologyAgreement.ChangeAsync"/> does.</summary>
internal delegate Task<TopologyOutcome> ChangeTopology(
    string what,
    Func<Edition, TopologyVerdict> change,
    CancellationToken cancellationToken
);

/// <summary>
/// Drives moving slots through their stages, each of which takes a new topology. While the topology is not settled, the driver asks all
/// members for their standings (progress reports), and proposes the topology that follows (<see cref="Topology.Advance"/>). It also removes
/// members that are lost for good (<see cref="LossRule"/>).
/// </summary>
/// <remarks>
/// Every node has a driver, and the first present member that can be reached does the work. There is no election: each proposal is made for
/// one topology only, and has no effect if another one came first, so two drivers at once do no harm. If nothing changes for a while, the
/// next member steps in, then the one after it: the first may be there and yet unable.
/// </remarks>
/// <param name="self">This node.</param>
/// <param name="topology">Returns the topology that this node uses.</param>
/// <param name="isThere">True if another member seems to run.</param>
/// <param name="ask">Asks a member for its standing.</param>
/// <param name="change">Changes the topology.</param>
/// <param name="absences">The times for which members have been dead.</param>
/// <param name="removeAfter">The time after which dead members count as lost; null or 0 for never.</param>
/// <param name="timing">The intervals of its work.</param>
/// <param name="time">The clock.</param>
/// <param name="logger">The log.</param>
internal sealed class MoveDriver(
    NodeId self,
    Func<Topology> topology,
    Func<NodeId, bool> isThere,
    AskStanding ask,
    ChangeTopology change,
    AbsenceTimes absences,
    TimeSpan? removeAfter,
    MoveTiming timing,
    TimeProvider time,
    ILogger logger
) : BackgroundLoop
{
    // Without a majority of the acceptors an attempt would never end, and other changes of this node wait for it.
    private static readonly TimeSpan WaitTimeout = TimeSpan.FromSeconds(5);

    private readonly HeardStandings _heard = new();
    private readonly Dictionary<NodeId, string> _removalRefusals = []; // why lost members could not be removed
    private Topology? _lastDecided;
    private Epoch _epoch;
    private long _changedAt; // when the topology last changed
    private long _askedAt; // when this node last asked the others, or had no reason to
    private bool _isDriving;
    private string? _problem;
    private Deadline _nextRemoval;

    /// <summary>Makes the driver look now: the topology is new, or there may be other work.</summary>
    public void Wake() => Wakeup.Set();

    /// <inheritdoc/>
    protected override async Task WorkAsync()
    {
        await Task.Yield();
        await absences.LoadAsync(Stopping);
        while (!Stopping.IsCancellationRequested)
        {
            var pause = await TurnAsync();
            using var timer = time.CreateTimer(static wake => ((Signal)wake!).Set(), Wakeup, pause, Timeout.InfiniteTimeSpan);
            await Wakeup.WaitAsync();
        }
    }

    // Returns the pause before the next turn.
    private async Task<TimeSpan> TurnAsync()
    {
        var current = Newest();
        if (current.Epoch != _epoch)
        {
            _epoch = current.Epoch;
            _changedAt = _askedAt = time.GetTimestamp();
        }

        await absences.LookAsync(current);
        var isMoving = !current.IsSettled || HasLeaving(current);
        var lost = LostMembers(current);
        if (!isMoving && lost.Count == 0)
        {
            _askedAt = time.GetTimestamp();
            _isDriving = false;
            return timing.Idle;
        }

        if (PlaceInLine(current) is not { } place || time.GetElapsedTime(_askedAt) < place * timing.StepIn)
        {
            return timing.Idle;
        }

        _askedAt = time.GetTimestamp();
        var reports = await AskAllAsync(current);
        if (lost.Count > 0 && await RemoveAsync(current, lost, reports))
        {
            return timing.BetweenTopologies;
        }

        return isMoving ? await AdvanceAsync(current, reports) : timing.Idle;
    }

    // Prefers the topology that this driver has just had decided, since the node starts to use it a little later.
    private Topology Newest()
    {
        var current = topology();
        return _lastDecided is { } decided && KnownTopology.IsEarlier(current.Epoch, decided.Epoch) ? decided : current;
    }

    private static bool HasLeaving(Topology current) => current.Members.ToArray().Any(static member => member.Phase == MemberPhase.Leaving);

    // The number of reachable members that come before this node; null if this node never drives.
    private int? PlaceInLine(Topology current)
    {
        var before = 0;
        foreach (var member in current.Members)
        {
            if (member.Phase != MemberPhase.Present)
            {
                continue;
            }

            if (member.Id == self)
            {
                return before;
            }

            before += isThere(member.Id) ? 1 : 0;
        }

        return null;
    }

    private async Task<Dictionary<NodeId, RoundsAnswer.Standing>> AskAllAsync(Topology current)
    {
        var members = Array.ConvertAll(current.Members.ToArray(), member => member.Id);
        var answers = await Task.WhenAll(members.Select(member => ask(member, Stopping)));
        Stopping.ThrowIfCancellationRequested();
        return members.Zip(answers).Where(each => each.Second is not null).ToDictionary(each => each.First, each => each.Second!);
    }

    private async Task<TimeSpan> AdvanceAsync(Topology current, Dictionary<NodeId, RoundsAnswer.Standing> reports)
    {
        if (!_isDriving)
        {
            _isDriving = true;
            logger.Drives(current.MovingCount, current.PendingCount);
        }

        var standings = reports.ToDictionary(each => each.Key, each => each.Value.Moves);
        var limits = MoveLimits.ForSlotsOf(standings.Values.Max(standing => (long?)standing.BytesPerSlot) ?? 0);
        if (current.Advance(_heard.FactsFor(current, standings), limits) is not { } next)
        {
            return PollInterval(current);
        }

        var steps = MoveSteps.Between(current, next);
        var age = time.GetElapsedTime(_changedAt);
        if (age < timing.BetweenTopologies)
        {
            return timing.BetweenTopologies - age;
        }

        // A new topology costs the same for one slot as for thousands, and all members receive it. So wait a while until half of the moving
        // slots can take a step, unless a member is ready to leave.
        var waitsForMoreSteps = steps.Count * 2 < current.MovingCount && steps.Gone.Count == 0 && age < timing.WaitForMoreSteps;
        if (waitsForMoreSteps)
        {
            return PollInterval(current);
        }

        // The steps hold for this topology only; if there is another one, all members are asked again.
        await DecideAsync(steps.ToString(), edition =>
            edition.Topology.Epoch == current.Epoch
                ? new TopologyVerdict.Next(next) { IsProgress = steps.Gone.Count == 0 }
                : TopologyVerdict.Settled.Instance
        );
        return _problem is null ? timing.BetweenTopologies : timing.Slow;
    }

    // The longer a move has lasted, the less it matters if its end is noticed late.
    private TimeSpan PollInterval(Topology current)
    {
        var quick = timing.Quick + TimeSpan.FromMilliseconds(current.Members.Length);
        var scaled = time.GetElapsedTime(_changedAt) / 16;
        return scaled < quick ? quick
            : scaled < timing.Slow ? scaled
            : timing.Slow;
    }

    private async Task<bool> DecideAsync(string what, Func<Edition, TopologyVerdict> verdict)
    {
        using var limit = new CancellationTokenSource(WaitTimeout, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(Stopping, limit.Token);
        TopologyOutcome outcome;
        try
        {
            outcome = await change(what, verdict, either.Token);
        }
        catch (OperationCanceledException) when (!Stopping.IsCancellationRequested)
        {
            outcome = new TopologyOutcome(null, "the acceptors did not agree in time; `toystore topology show` lists who is down");
        }

        if (outcome.Problem is { } problem && problem != _problem)
        {
            logger.NotDecided(problem);
        }

        _problem = outcome.Problem;
        _lastDecided = outcome.Newest?.Topology ?? _lastDecided;
        return outcome.Problem is null;
    }

    private List<NodeId> LostMembers(Topology current) =>
        removeAfter is { Ticks: > 0 } after && _nextRemoval.HasPassed(time)
            ? [.. current.Members.ToArray().Select(static member => member.Id).Where(id => LossRule.IsLost(absences.Of(id), after))]
            : [];

    // Removes one member at a time: the others may have to restore its copies before the next one can go. True if there is a new topology.
    private async Task<bool> RemoveAsync(Topology current, List<NodeId> lost, Dictionary<NodeId, RoundsAnswer.Standing> reports)
    {
        var after = removeAfter!.Value;
        _nextRemoval = Deadline.After(timing.BetweenRemovals, time);
        foreach (var member in lost)
        {
            var agreeing = LossRule.Agreeing(member, reports.Values, after);
            if (agreeing * 2 <= current.Members.Length || !LossRule.IsRegionUp(current, member, reports.ContainsKey))
            {
                continue;
            }

            var reason = JudgeRemoval(current, member) is TopologyVerdict.Refuse(var refusal)
                ? refusal
                : LossRule.MayTakeWrites(current, member, reports.ContainsKey);
            if (reason is not null)
            {
                if (_removalRefusals.GetValueOrDefault(member) != reason)
                {
                    _removalRefusals[member] = reason;
                    logger.NotRemoved(member, absences.Of(member).Total.TotalHours, reason);
                }

                continue;
            }

            var what = FormattableString.Invariant(
                $"{member} is removed, as lost for good: {agreeing} of {current.Members.Length} members have held it dead for {after.TotalHours:0.##} h."
            );
            if (await DecideAsync(what, edition => JudgeRemoval(edition.Topology, member)))
            {
                _removalRefusals.Remove(member);
                logger.Removed(member, agreeing, current.Members.Length, after.TotalHours);
                return true;
            }
        }

        return false;
    }

    private static TopologyVerdict JudgeRemoval(Topology current, NodeId member) =>
        TopologyVerdict.Of(current.Change([new TopologyChange.Remove(member)]));
}
