using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Simulation.Chances;
using Toystore.Simulation.Worlds;

namespace Toystore.Simulation.Workloads;

/// <summary>An operator who raises a cluster to the level of the one order, and then sets the order of its shape.</summary>
internal sealed class LevelRaise(World world, Chance chance)
{
    /// <summary>Ends when every node uses the level and the order.</summary>
    public async Task RunAsync()
    {
        await RepeatAsync(new ClusterChange("level") { Level = ClusterLevel.OfOneOrder }, static node =>
            node.Engine is { Snapshot.HasOneOrder: true }
        );
        if (world.Shape.Settings.Order == CommandOrder.All)
        {
            await RepeatAsync(new ClusterChange("set") { Setting = "order", Value = "all" }, static node =>
                node.Engine is { Snapshot.OrdersAllSlots: true }
            );
        }
    }

    private async Task RepeatAsync(ClusterChange change, Predicate<SimulatedNode> isInForce)
    {
        var until = world.Loop.Now + Upgrades.Bound.Ticks;
        while (!world.Nodes.TrueForAll(isInForce))
        {
            if (world.Loop.Now > until)
            {
                world.Violations.Add(FailureKind.Convergence, nameof(LevelRaise), $"The change {change.What} has not reached every node.");
                return;
            }

            await world.Loop.PassAsync(TimeSpan.FromMilliseconds(100));
            if (chance.Pick(world.Nodes) is { IsUp: true, Life: { } life, Running: { } running })
            {
                var report = await life.RunAsync<ChangeReport?>(
                    async () => await running.Changes.ChangeAsync(new ChangeOrder([change])),
                    whenGone: null
                );
                world.Trace.Note("op", report?.Summary ?? "the connection broke");
            }
        }
    }
}
