using Toystore.Core;
using Toystore.Core.Placement;

namespace Toystore.Node.Changes;

/// <summary>
/// The operators' interface to changes of the cluster: plans a change, has the acceptors agree on it, and reports how far the data have
/// followed. It moves no data itself.
/// </summary>
/// <param name="agreement">The part of this node that has changes agreed on.</param>
/// <param name="topology">Reports whether the acceptors can decide.</param>
/// <param name="view">Returns the members and the use of their disks; null while the node serves nothing.</param>
/// <param name="reserve">The bytes that each member's disk keeps free.</param>
/// <param name="time">The clock.</param>
internal sealed class ClusterChanges(
    TopologyAgreement agreement,
    IClusterTopology topology,
    Func<IClusterView?> view,
    long reserve,
    TimeProvider time
) : IClusterChanges
{
    // Without a majority of the acceptors an attempt would never end. Clients wait a little longer than this.
    private static readonly TimeSpan WaitTimeout = TimeSpan.FromSeconds(10);

    private readonly MovePace _pace = new(time);
    private readonly LevelChange _level = new(agreement, view, time);
    private readonly SettingChange _setting = new(agreement, new OperatorDecisions(agreement, time));

    /// <summary>
    /// Finds stored keys that keep a prefix from becoming local, and returns the reason or null. No task while the node starts.
    /// </summary>
    public Func<string, CancellationToken, Task<string?>?>? FindObjectionToLocal { get; init; }

    /// <inheritdoc/>
    public async ValueTask<ChangeReport> ChangeAsync(ChangeOrder order, CancellationToken cancellationToken = default)
    {
        if (agreement.Departure is not null || agreement.Edition is not { Topology: { } last })
        {
            return new ChangeReport(false, agreement.Departure ?? agreement.Problem ?? "The node is starting.", null, order.Changes, null);
        }

        var changes = order.Changes;
        if (changes.Any(change => change.What == "level"))
        {
            return await _level.OrderAsync(order, last, cancellationToken);
        }

        if (agreement.RefusalBeforeRaise is { } tooEarly)
        {
            return Refused(tooEarly);
        }

        if (changes.Any(change => change.What is "set" or "cache" or "uncache"))
        {
            return await _setting.OrderAsync(order, last, cancellationToken);
        }

        if (changes.Any(change => change.What == "cancel"))
        {
            // A cancel that is repeated after a lost answer would undo two changes. So a cancel is only planned: the plan lists the changes
            // that undo the last one, and the operator submits those, which are safe to repeat.
            var (back, problem) =
                changes.Count == 1 && order.PlanOnly
                    ? LastChange.Of(last)
                    : (
                        [],
                        "A cancel can only be planned, and not together with other changes. Then submit the changes that the plan lists."
                    );
            if (problem is not null)
            {
                return Refused(problem);
            }

            changes = back;
        }

        var mustForce = false;
        if (changes.Any(RegionText.Covers))
        {
            if (changes is not [var change])
            {
                return Refused("A change of regions cannot be combined with other changes. Make them one after the other.");
            }

            var now = await topology.TopologyAsync(cancellationToken);
            if (RegionGuards.Objection(order, last, now) is { } objection)
            {
                return Refused(objection);
            }

            mustForce = RegionGuards.MustForce(change, now);
        }

        switch (Judge(last, changes, order))
        {
            case ChangeOutcome.Refused(var reason):
                return Refused(reason);
            case ChangeOutcome.InAlready:
                return new ChangeReport(
                    true,
                    last.IsSettled ? "Nothing to change." : "This change is already in progress.",
                    last.Epoch.ToString(),
                    changes,
                    null
                );
            case ChangeOutcome.Made(var next):
                return await ObjectionOfKeysAsync(changes[0], cancellationToken) is { } obstacle
                    ? Refused(obstacle)
                    : await ChangeAsync(order, changes, last, next, mustForce, cancellationToken);
            case var other:
                throw new InvariantException($"an unknown outcome: {other}");
        }

        ChangeReport Refused(string reason) => new(false, reason, last.Epoch.ToString(), changes, null);
    }

    /// <inheritdoc/>
    public async ValueTask<MovesReport> MovesAsync(CancellationToken cancellationToken = default)
    {
        if (agreement.Departure is not null || agreement.Edition is not { Topology: { } now })
        {
            return new MovesReport(
                null,
                false,
                agreement.Departure ?? agreement.Problem ?? "The node is starting.",
                0,
                0,
                0,
                0,
                null,
                [],
                [],
                []
            );
        }

        var moves = new MovesLeft(now);
        _pace.Look(now.Epoch, moves.Copies);
        var asked = StatusAsync(cancellationToken);
        var report = await topology.TopologyAsync(cancellationToken);
        return ProgressReport.Of(moves, new DiskFigures(moves, await asked, reserve), report.Decides, _pace.CopiesPerSecond);
    }

    private async ValueTask<ChangeReport> ChangeAsync(
        ChangeOrder order,
        IReadOnlyList<ClusterChange> changes,
        Topology last,
        Topology next,
        bool mustForce,
        CancellationToken cancellationToken
    )
    {
        var disks = new DiskFigures(new MovesLeft(last), await StatusAsync(cancellationToken), reserve);
        var plan = PlanReport.Of(last, next, disks, _pace.CopiesPerSecond);
        plan = plan with { Risks = [.. plan.Risks, .. RegionText.Risks(changes[0], last, next)] };
        var what = ChangeText.Describe(changes);
        var summary = $"{what} {RegionText.NextSteps(changes[0], last, next) ?? Moves(plan)}";
        if (PlanReport.NoRoom(last, plan, disks) is { } full)
        {
            return new ChangeReport(false, full, last.Epoch.ToString(), changes, plan);
        }

        if (order.PlanOnly)
        {
            return new ChangeReport(true, $"{summary} Nothing has been changed yet.", last.Epoch.ToString(), changes, plan);
        }

        if (mustForce)
        {
            var forced = await agreement.ForceRemovalAsync(last, next, what, cancellationToken);
            var problem =
                forced.NotTold.Count == 0
                    ? forced.Problem
                    : $"{what} But {string.Join(", ", forced.NotTold)} did not acknowledge the forced topology. Tell them: `toystore topology force {last.Epoch}`.";
            return new ChangeReport(
                problem is null,
                problem ?? $"{summary} The topology was forced.",
                agreement.Epoch.ToString(),
                changes,
                plan
            );
        }

        using var limit = new CancellationTokenSource(WaitTimeout, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, limit.Token);
        try
        {
            var outcome = await agreement.ChangeAsync(
                what,
                edition => TopologyVerdict.Of(Judge(edition.Topology, changes, order)),
                either.Token
            );
            if (outcome is { Problem: null, Newest: { } newest } && RegionText.Covers(changes[0]))
            {
                await new OperatorDecisions(agreement, time).SpreadAsync(newest.Topology.Epoch, cancellationToken);
            }

            var epoch = (outcome.Newest?.Topology ?? last).Epoch.ToString();
            return new ChangeReport(outcome.Problem is null, outcome.Problem ?? summary, epoch, changes, plan);
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            return new ChangeReport(false, OperatorDecisions.Undecided, last.Epoch.ToString(), changes, plan);
        }
    }

    private async Task<string?> ObjectionOfKeysAsync(ClusterChange change, CancellationToken cancellationToken) =>
        change.What != "local" ? null
        : FindObjectionToLocal?.Invoke(change.Prefix!, cancellationToken) is { } search ? await search
        : "The node is starting, and cannot look for collections under the prefix. Ask another node.";

    // Runs again on a later topology if another change was decided first.
    private static ChangeOutcome Judge(Topology last, IReadOnlyList<ClusterChange> changes, ChangeOrder order)
    {
        if (changes.Count == 0)
        {
            return new ChangeOutcome.Refused("No change was given.");
        }

        var consent =
            (order.CrowdedZones ? ChangeConsent.CrowdedZones : 0)
            | (order.StoppedForGood ? ChangeConsent.StoppedForGood : 0)
            | (order.LostWrites ? ChangeConsent.LostWrites : 0);
        return ChangeText.TryRead(changes, last, out var read, out var problems)
            ? last.Change(read, consent)
            : new ChangeOutcome.Refused(problems);
    }

    private static string Moves(ChangePlan plan) =>
        plan.Copies == 0
            ? "No data has to move."
            : FormattableString.Invariant($"Slot copies to move: {plan.Copies}, about {Figures.Bytes(plan.Bytes)}.");

    private async Task<ClusterStatus?> StatusAsync(CancellationToken cancellationToken) =>
        view() is { } members ? await members.StatusAsync(cancellationToken) : null;
}
