using Toystore.Core;
using Toystore.Simulation.Chances;
using Toystore.Simulation.Worlds;

namespace Toystore.Simulation.Workloads;

/// <summary>
/// The upgrade of a cluster that was founded at an old level. One member may be away, while an operator finishes the upgrade without it,
/// or cancels it. <see cref="Oracles.Levels"/> holds the cluster to what the operator has ordered and was told.
/// </summary>
internal sealed class Upgrade(World world, UpgradePlan plan, Chance chance)
{
    private static readonly TimeSpan Bound = TimeSpan.FromSeconds(60);
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(250);

    private readonly SimulatedNode _victim = world.Nodes[world.Shape.Victim];
    private bool _isAway;

    private List<SimulatedNode> Present => world.Nodes.FindAll(node => !_isAway || node != _victim);

    // A founder that was killed early has yet to be refilled. It cannot open a log in the place of a member that is away, so the
    // raise is refused. A cluster that has been raised has no such excuse.
    private bool NeedsAll =>
        Present.TrueForAll(static node => node.Engine?.Snapshot.AwaitsRaise == true)
        && Present.Exists(static node => node.Engine!.Known.LacksAny);

    /// <summary>Starts the nodes, and ends when they have founded the cluster.</summary>
    public async Task BeginAsync()
    {
        world.BeginTrouble();
        if (plan.Holdup is not (Holdup.None or Holdup.Interrupted))
        {
            KeepAway();
            world.Oracles.Levels.Awaited = _victim.Id;
            world.Oracles.Levels.MayBeLeftOut = plan.Holdup == Holdup.LeftOutByOption;
        }

        await world.StartAllAsync();
        if (plan.Holdup == Holdup.Interrupted)
        {
            await RequireAsync("has no topology", () => _victim.Engine is null ? _victim : null, world.Shape.WireDelay);
            _victim.Kill(powerLoss: chance.Hits(0.5));
            KeepAway();
        }
        else
        {
            await RequireAsync("has no topology", () => Present.Find(static node => node.Engine is null), world.Shape.WireDelay);
        }
    }

    /// <summary>Gives the operator's orders, and brings back a member that is only late.</summary>
    public Task RunAsync(Func<bool> isOver) =>
        Task.WhenAll(OperateAsync(isOver), plan.Holdup is Holdup.Interrupted or Holdup.Late ? ReturnLaterAsync() : Task.CompletedTask);

    /// <summary>Requires, once all faults have ended, that the members serve without the one that is away, and then with it.</summary>
    public async Task EndAsync()
    {
        if (_isAway)
        {
            var finishing = Task.CompletedTask;
            await RequireAsync("does not serve without the member that was left out", () => NeedsAll ? null : FinishUnlessServing(), Pause);
            await finishing;
            await ReturnAsync();

            SimulatedNode? FinishUnlessServing()
            {
                var waiting = FindWaiting();
                if (waiting is not null && plan.Holdup == Holdup.LeftOutByOperator && finishing.IsCompleted)
                {
                    finishing = OrderAsync(ClusterLevel.Newest, leavesOut: true);
                }

                return waiting;
            }
        }

        await RequireAsync("does not serve at the newest level", FindWaiting, Pause);
        world.EndTrouble();
    }

    private SimulatedNode? FindWaiting() => Present.Find(static node => !node.IsUp || node.Disk.Level < ClusterLevel.Newest);

    private async Task RequireAsync(string failure, Func<SimulatedNode?> findFailing, TimeSpan pause)
    {
        var until = world.Loop.Now + Bound.Ticks;
        while (findFailing() is { } node)
        {
            if (world.Loop.Now >= until)
            {
                var reason = node.Running is { } running ? running.Problem ?? "it gives no reason" : "it has no process";
                world.Violations.Add(
                    FailureKind.Convergence,
                    nameof(Upgrade),
                    $"After {Bound.TotalSeconds} s without faults, {node.Id} {failure}: {reason}"
                );
                return;
            }

            await world.Loop.PassAsync(pause);
        }
    }

    private void KeepAway()
    {
        _isAway = true;
        _victim.Hold();
    }

    private async Task ReturnLaterAsync()
    {
        await world.Loop.PassAsync(chance.Between(TimeSpan.Zero, world.Shape.Duration / 2));
        await ReturnAsync();
    }

    private Task ReturnAsync()
    {
        world.Trace.Note(_victim.Id.ToString(), "is no longer away");
        world.Oracles.Levels.Awaited = null;
        _isAway = false;
        _victim.Release();
        return _victim.StartAsync();
    }

    private async Task OperateAsync(Func<bool> isOver)
    {
        if (plan.Holdup != Holdup.LeftOutByOperator && chance.Hits(0.5))
        {
            return; // an operator who finishes would hide nodes that do not raise by themselves
        }

        await world.Loop.PassAsync(chance.Between(TimeSpan.Zero, world.Shape.Duration / 3));
        while (!isOver())
        {
            var leavesOut = plan.Holdup == Holdup.LeftOutByOperator && chance.Hits(0.7);
            await OrderAsync(chance.Hits(0.5) ? plan.From : ClusterLevel.Newest, leavesOut);
            await world.Loop.PassAsync(chance.Exponential(Pause));
        }
    }

    // Orders the newest level to finish the upgrade, or the old one to cancel it, through a node that still waits.
    private async Task OrderAsync(int level, bool leavesOut)
    {
        var waiting = world.Nodes.FindAll(static node => node is { IsUp: false, Running.View: not null });
        if (waiting.Count == 0 || chance.Pick(waiting) is not { Life: { } life, Running: { } running } through)
        {
            return;
        }

        var order = new ChangeOrder([new ClusterChange("level") { Level = level }])
        {
            Without = leavesOut ? [_victim.Id.ToString()] : null,
        };
        var levels = world.Oracles.Levels;
        levels.MayBeLeftOut |= leavesOut && level == ClusterLevel.Newest;
        var report = await life.RunAsync<ChangeReport?>(async () => await running.Changes.ChangeAsync(order), whenGone: null);
        var said = report?.Summary ?? "the connection broke";
        world.Trace.Note("op", $"level {level} through {through.Id}{(leavesOut ? $" without {_victim.Id}" : "")}: {said}");
        if (plan.Holdup != Holdup.LeftOutByOption && said.Contains("can still go back", StringComparison.Ordinal))
        {
            levels.Cancelled(said);
        }
    }
}
