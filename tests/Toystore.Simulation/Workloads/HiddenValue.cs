using Toystore.Commands;
using Toystore.Core.Placement;
using Toystore.Node;
using Toystore.Node.Jobs;
using Toystore.Simulation.Worlds;

namespace Toystore.Simulation.Workloads;

/// <summary>Checks that <c>DEL</c> removes a value which a concurrent delete hides from Redis clients, but not from others.</summary>
internal static class HiddenValue
{
    private const string Name = $"{OrderPlan.Prefix}hidden";

    public static async Task CheckAsync(World world)
    {
        var node = world.For("hidden value").Next(world.Nodes.Count);
        if (await world.AskNodeAsync(node, engine => SurvivesAsync(engine, new RedisSession(world, node)), whenGone: false))
        {
            world.Violations.Add(FailureKind.Resurrection, nameof(HiddenValue), $"{Name} still has a value after DEL.");
        }
    }

    private static async ValueTask<bool> SurvivesAsync(NodeEngine engine, RedisSession session)
    {
        var value = new Value("v"u8.ToArray());
        var options = new WriteOptions { Policy = ConflictPolicy.Siblings, Sloppy = false };
        return await engine.Store.PutAsync(Name, value, options) is WriteOutcome.Done first
            && await engine.Store.PutAsync(Name, value, options with { Context = first.Context }) is WriteOutcome.Done
            && await engine.Store.DeleteAsync(Name, options with { Context = first.Context }) is WriteOutcome.Done
            && await session.RunAsync(engine, new Job([Words.Of("del", Name).Kept()])) is Reply.Integer
            && await engine.Store.GetAsync(Name, new ReadOptions { Policy = ConflictPolicy.Siblings, Sloppy = false }) is ReadOutcome.Found;
    }
}
