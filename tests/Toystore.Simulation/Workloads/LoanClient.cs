using Toystore.Commands;
using Toystore.Core.Placement;
using Toystore.Simulation.Chances;
using Toystore.Simulation.Redis;
using Toystore.Simulation.Worlds;

namespace Toystore.Simulation.Workloads;

/// <summary>The courses of a run under <c>order slot</c>.</summary>
internal enum LoanPlan
{
    /// <summary>The run is under <c>order all</c>.</summary>
    None,

    /// <summary>Clients and faults begin once all slots are at their homes.</summary>
    Settled,

    /// <summary>They begin at once, and so meet the first elections and loans.</summary>
    Beginning,

    /// <summary>An operator also changes <c>order</c> back and forth.</summary>
    Switching,
}

/// <summary>Keeps slots moving between the logs under any workload: it recalls those in use, and may change <c>order</c>.</summary>
internal sealed class LoanClient(World world, Chance chance)
{
    private static readonly TimeSpan Look = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan SettlingMax = TimeSpan.FromSeconds(20);

    private bool HasLentAll =>
        world.Nodes.Select(static node => node.Engine).Any(static engine => engine?.Log.Tenure is Node.Running.Tenure { HeldSlots: 0 });

    /// <summary>Waits until the set logs have their slots, if the plan says so, and the cluster is to have any.</summary>
    public async Task BeginAsync()
    {
        if (
            world.Shape is { Loans: LoanPlan.None or LoanPlan.Beginning } or { Upgrade: not null }
            || SetLogChoice.Next(world.Ring.Voters).IsEmpty
        )
        {
            return;
        }

        for (var until = world.Loop.Now + SettlingMax.Ticks; !HasLentAll; )
        {
            if (world.Loop.Now >= until)
            {
                world.Violations.Add(FailureKind.Availability, nameof(LoanClient), "Without any fault, the main log keeps some slots.");
                return;
            }

            await world.Loop.PassAsync(Look);
        }
    }

    /// <summary>Works until the faults have ended.</summary>
    public Task RunAsync(Func<bool> isOver) =>
        Task.WhenAll(
            world.Shape.Loans == LoanPlan.None ? Task.CompletedTask : RecallAsync(isOver),
            world.Shape.Loans == LoanPlan.Switching ? SwitchAsync(isOver) : Task.CompletedTask
        );

    // A script reads an absent key in the slot of a workload's key, and one elsewhere.
    private async Task RecallAsync(Func<bool> isOver)
    {
        var pause = world.Shape.Intervals.Stay * chance.Pick([0.5, 2, 8]);
        while (!isOver())
        {
            await world.Loop.PassAsync(chance.Between(TimeSpan.FromMilliseconds(5), 2 * pause));
            if (world.Oracles.History.Keys.Select(static each => each.Key).ToList() is [_, ..] keys)
            {
                var beside = $"{{{chance.Pick(keys)}}}:absent";
                var script = Words.Of("eval_ro", "return redis.call('exists', KEYS[1], KEYS[2])", 2, beside, $"absent:{chance.Next(100)}");
                await world.AskRedisAsync(chance.Next(world.Nodes.Count), script);
            }
        }
    }

    private async Task SwitchAsync(Func<bool> isOver)
    {
        for (var turn = 0; !isOver(); turn++)
        {
            await world.Loop.PassAsync(chance.Between(TimeSpan.FromMilliseconds(300), TimeSpan.FromSeconds(3)));
            var order = new ChangeOrder([new ClusterChange("set") { Setting = "order", Value = turn % 2 == 0 ? "all" : "slot" }]);
            if (!isOver() && chance.Pick(world.Nodes) is { Life: { } life, Running: { } running })
            {
                var report = await life.RunAsync<ChangeReport?>(async () => await running.Changes.ChangeAsync(order), whenGone: null);
                world.Trace.Note("op", $"order {order.Changes[0].Value}: {report?.Summary ?? "the connection broke"}");
            }
        }
    }
}
