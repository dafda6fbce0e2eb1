using Microsoft.Extensions.Logging;
using Toystore.Core;
using Toystore.Core.Healing;
using Toystore.Core.Placement;
using Toystore.Node.Cluster;
using Toystore.Node.Runtime;

namespace Toystore.Node.Changes;

/// <summary>Asks a member for its standing; null if it does not answer. The member may be this node itself.</summary>
internal delegate Task<RoundsAnswer.Standing?> AskStanding(NodeId member, CancellationToken cancellationToken);

/// <summary>Changes the topology, as <see cref="TopologyAgreement.ChangeAsync"/> does.</summary>
internal delegate Task<TopologyOutcome> ChangeTopology(
    string what,
    Func<Edition, TopologyVerdict> change,
    CancellationToken cancellationToken
);

/// <summary>
/// Advances moves of slots while the topology is not settled: asks all members for their standings, and proposes the topology that follows
/// (<see cref="Topology.Advance"/>). Also removes members that are lost for good (<see cref="LossRule"/>).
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
    private readonly Dictionary<NodeId, string> _kept = []; // why lost members could not be removed
    private Topology? _decided;
    private Epoch _epoch;
    private long _changed; // when the topology last changed
    private long _looked; // when this node last asked the others, or had no reason to
    private bool _drives;
    private string? _problem;
    private Deadline _removesFrom;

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
        var now = Newest();
        if (now.Epoch != _epoch)
        {
            _epoch = now.Epoch;
            _changed = _looked = time.GetTimestamp();
        }

        await absences.LookAsync(now);
        var isMoving = !now.IsSettled || HasLeaving(now);
        var lost = Lost(now);
        if (!isMoving && lost.Count == 0)
        {
            _looked = time.GetTimestamp();
            _drives = false;
            return timing.Idle;
        }

        if (PlaceInLine(now) is not { } place || time.GetElapsedTime(_looked) < place * timing.StepIn)
        {
            return timing.Idle;
        }

        _looked = time.GetTimestamp();
        var said = await AskAllAsync(now);
        if (lost.Count > 0 && await RemoveAsync(now, lost, said))
        {
            return timing.BetweenDocuments;
        }

        return isMoving ? await AdvanceAsync(now, said) : timing.Idle;
    }

    // This node may know a new topology a little before it uses it.
    private Topology Newest()
    {
        var now = topology();
        return _decided is { } decided && decided.Epoch.Lineage == now.Epoch.Lineage && decided.Epoch.Number > now.Epoch.Number
            ? decided
            : now;
    }

    private static bool HasLeaving(Topology now) => now.Members.ToArray().Any(static member => member.Phase == MemberPhase.Leaving);

    // The number of reachable members that come before this node; null if this node never drives.
    private int? PlaceInLine(Topology now)
    {
        var before = 0;
        foreach (var member in now.Members)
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

    private async Task<Dictionary<NodeId, RoundsAnswer.Standing>> AskAllAsync(Topology now)
    {
        var members = Array.ConvertAll(now.Members.ToArray(), member => member.Id);
        var answers = await Task.WhenAll(members.Select(member => ask(member, Stopping)));
        Stopping.ThrowIfCancellationRequested();
        return members.Zip(answers).Where(each => each.Second is not null).ToDictionary(each => each.First, each => each.Second!);
    }

    private async Task<TimeSpan> AdvanceAsync(Topology now, Dictionary<NodeId, RoundsAnswer.Standing> said)
    {
        if (!_drives)
        {
            _drives = true;
            logger.Drives(now.MovingCount, now.PendingCount);
        }

        var standings = said.ToDictionary(each => each.Key, each => each.Value.Moves);
        var limits = MoveLimits.ForSlotsOf(standings.Values.Max(standing => (long?)standing.BytesPerSlot) ?? 0);
        if (now.Advance(_heard.FactsFor(now, standings), limits) is not { } next)
        {
            return Pause(now);
        }

        var steps = MoveSteps.Between(now, next);
        var age = time.GetElapsedTime(_changed);
        if (age < timing.BetweenDocuments)
        {
            return timing.BetweenDocuments - age;
        }

        // A new topology costs the same for one slot as for thousands, and all members receive it.
        if (steps.Count * 2 < now.MovingCount && steps.Gone.Count == 0 && age < timing.AnswerSignal)
        {
            return Pause(now);
        }

        // The steps hold for this topology only; if there is another one, all members are asked again.
        await DecideAsync(steps.ToString(), edition =>
            edition.Topology.Epoch == now.Epoch
                ? new TopologyVerdict.Next(next) { IsProgress = steps.Gone.Count == 0 }
                : TopologyVerdict.Settled.Instance
        );
        return _problem is null ? timing.BetweenDocuments : timing.Slow;
    }

    // The longer a move has lasted, the less it matters if its end is noticed late.
    private TimeSpan Pause(Topology now)
    {
        var quick = timing.Quick + TimeSpan.FromMilliseconds(now.Members.Length);
        var part = time.GetElapsedTime(_changed) / 16;
        return part < quick ? quick
            : part < timing.Slow ? part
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
        _decided = outcome.Newest?.Topology ?? _decided;
        return outcome.Problem is null;
    }

    private List<NodeId> Lost(Topology now) =>
        removeAfter is { Ticks: > 0 } after && _removesFrom.HasPassed(time)
            ? [.. now.Members.ToArray().Select(static member => member.Id).Where(id => LossRule.IsLost(absences.Of(id), after))]
            : [];

    // Removes one member at a time: the others may have to restore its copies before the next one can go. True if there is a new topology.
    private async Task<bool> RemoveAsync(Topology now, List<NodeId> lost, Dictionary<NodeId, RoundsAnswer.Standing> said)
    {
        var after = removeAfter!.Value;
        _removesFrom = Deadline.After(timing.BetweenRemovals, time);
        foreach (var member in lost)
        {
            var agreeing = LossRule.Agreeing(member, said.Values, after);
            if (agreeing * 2 <= now.Members.Length || !LossRule.IsRegionUp(now, member, said.ContainsKey))
            {
                continue;
            }

            if (VerdictOn(now, member) is TopologyVerdict.Refuse(var reason))
            {
                if (_kept.GetValueOrDefault(member) != reason)
                {
                    _kept[member] = reason;
                    logger.NotRemoved(member, absences.Of(member).Total.TotalHours, reason);
                }

                continue;
            }

            var what = FormattableString.Invariant(
                $"{member} is removed, as lost for good: {agreeing} of {now.Members.Length} members have held it dead for {after.TotalHours:0.##} h."
            );
            if (await DecideAsync(what, edition => VerdictOn(edition.Topology, member)))
            {
                _kept.Remove(member);
                logger.Removed(member, agreeing, now.Members.Length, after.TotalHours);
                return true;
            }
        }

        return false;
    }

    private static TopologyVerdict VerdictOn(Topology now, NodeId member) =>
        TopologyVerdict.Of(now.Change([new TopologyChange.Remove(member)]));
}
