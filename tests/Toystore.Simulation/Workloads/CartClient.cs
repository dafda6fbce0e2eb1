using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Toystore.Core;
using Toystore.Simulation.Chances;
using Toystore.Simulation.Worlds;

namespace Toystore.Simulation.Workloads;

/// <summary>An application that hosts a node and keeps shopping carts in it, with the README's update that merges.</summary>
internal sealed class CartClient(World world, string name)
{
    private static readonly JsonTypeInfo<string[]> Items = JsonSerializerOptions.Web.GetTypeInfo<string[]>();

    private readonly Random _jitter = new(name.Sum(static letter => letter));
    private int _items;

    /// <summary>Returns the key of a cart.</summary>
    public static Key KeyOf(int cart) => (Key)$"{CartPlan.Prefix}{cart}";

    /// <summary>Returns the items in all values of a cart.</summary>
    public static string[] ItemsIn(Key cart, IReadOnlyList<Value> values) =>
        new ObjectFormat<string[]>(new InMemoryToystore(), Items).FromValues(cart, values, Merge) ?? [];

    /// <summary>Adds items to any cart through any node, until the world's time has come.</summary>
    public async Task RunAsync(CartPlan plan, Chance chance, long until)
    {
        while (world.Loop.Now < until)
        {
            await world.Loop.PassAsync(chance.Exponential(plan.Pause));
            var node = chance.Next(world.Nodes.Count);
            if (world.IsUp(node))
            {
                await AddAsync(KeyOf(chance.Next(plan.Carts)), node);
            }
        }
    }

    /// <summary>Adds a new item to a cart through a node. Returns null if that was done, and otherwise the reason.</summary>
    public async Task<string?> AddAsync(Key cart, int node)
    {
        var item = $"{name}.{++_items}";
        world.Oracles.Carts.Sent(cart, item);
        world.Trace.Note(name, $"adds {item} to {cart} at {world.Nodes[node].Id}");
        var failure = await world.AskAsync(
            node,
            async store =>
            {
                try
                {
                    var update = new ObjectUpdate<string[]>(store, cart, Items, Merge, null, null, world.Nodes[node].Clock, _jitter);
                    await update.RunAsync(items => [.. items ?? [], item], CancellationToken.None);
                    return null;
                }
                catch (ToystoreException problem)
                {
                    return problem;
                }
            },
            new ToystoreException("The process has ended.", mayBeDone: true)
        );
        world.Trace.Note(name, $"is told of {item}: {failure?.Message ?? "done"}");
        world.Oracles.Carts.Ended(cart, item, failure);
        return failure?.Message;
    }

    private static string[] Merge(string[] one, string[] other) => [.. one.Union(other)];
}
