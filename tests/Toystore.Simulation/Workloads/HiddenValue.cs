using Toystore.Commands;
using Toystore.Core.Placement;
using Toystore.Simulation.Redis;
using Toystore.Simulation.Worlds;

namespace Toystore.Simulation.Workloads;

/// <summary>Checks that <c>DEL</c> removes a value which a concurrent delete hides from Redis clients, but not from others.</summary>
internal static class HiddenValue
{
    private const string Name = $"{OrderPlan.Prefix}hidden";

    public static async Task CheckAsync(World world)
    {
        var node = world.For("hidden value").Next(world.Nodes.Count);
        if (
            await world.AskAsync(node, TryHideAsync, whenGone: false)
            && await world.AskRedisAsync(node, Words.Of("del", Name)) is Reply.Integer
            && await world.AskAsync(node, HasValueAsync, whenGone: false)
        )
        {
            world.Violations.Add(FailureKind.Resurrection, nameof(HiddenValue), $"{Name} still has a value after DEL.");
        }
    }

    private static async ValueTask<bool> TryHideAsync(IToystore store)
    {
        var value = new Value("v"u8.ToArray());
        var options = new WriteOptions { Policy = ConflictPolicy.Siblings, Sloppy = false };
        return await store.PutAsync(Name, value, options) is WriteOutcome.Done first
            && await store.PutAsync(Name, value, options with { Context = first.Context }) is WriteOutcome.Done
            && await store.DeleteAsync(Name, options with { Context = first.Context }) is WriteOutcome.Done;
    }

    private static async ValueTask<bool> HasValueAsync(IToystore store) =>
        await store.GetAsync(Name, new ReadOptions { Policy = ConflictPolicy.Siblings, Sloppy = false }) is ReadOutcome.Found;
}
