using Toystore.Core.Placement;
using Toystore.Node;
using Toystore.Node.Changes;
using Toystore.Node.Cluster;
using Toystore.Simulation.Workloads;
using Toystore.Simulation.Worlds;

namespace Toystore.Tests.Node.Worlds;

/// <summary>Scripts a simulated cluster with regions. Unlike a <see cref="TestCluster"/>, it gossips, agrees and moves slots.</summary>
internal static class RegionWorld
{
    /// <summary>Runs a scenario once all founders are up. <paramref name="prepare"/> may change the options before they start.</summary>
    public static void Run(RegionPlan regions, Func<World, Task> scenario, Shape? shape = null, Action<World>? prepare = null)
    {
        shape ??= new Shape
        {
            CachesCollections = true,
            Work = new WorkloadPlan { WaitTimeout = TimeSpan.FromSeconds(2) },
        };
        var world = new World(1, shape.In(regions) with { Reshaping = [(ReshapeKind.Join, 1)] });
        prepare?.Invoke(world);
        world.Loop.Run(async () =>
        {
            await world.StartAllAsync();
            await world.UntilAsync(() => world.Nodes.Take(regions.Founders).All(static node => node.IsUp));
            await world.Loop.PassAsync(TimeSpan.FromSeconds(3));
            await scenario(world);
        });
    }

    /// <summary>Runs a function in the process of a node, which must be up.</summary>
    public static Task<T> AtAsync<T>(this World world, int node, Func<NodeEngine, ValueTask<T>> ask)
    {
        Assert.True(world.IsUp(node), $"{world.Nodes[node].Id} is down.");
        return world.Nodes[node].Life!.RunAsync(async () => await ask(world.Nodes[node].Engine!), whenGone: default!);
    }

    /// <summary>Silently cuts all wires between two regions, until the network is calmed.</summary>
    public static void Cut(this World world, string one, string other)
    {
        foreach (var wire in world.WiresBetween(one, other).Concat(world.WiresBetween(other, one)))
        {
            wire.IsCut = true;
        }
    }

    /// <summary>Starts joiners, and waits until they are members.</summary>
    public static async Task JoinAsync(this World world, params int[] nodes)
    {
        Array.ForEach(nodes, node => world.Nodes[node].Release());
        await Task.WhenAll(nodes.Select(node => world.Nodes[node].StartAsync()));
        await world.UntilAsync(() => nodes.All(world.IsUp));
    }

    /// <summary>Changes the topology through a node, with consent to every risk. Does not wait for moves.</summary>
    public static async Task ChangeAsync(this World world, int node, params TopologyChange[] changes)
    {
        const ChangeConsent Consent = ChangeConsent.CrowdedZones | ChangeConsent.StoppedForGood | ChangeConsent.LostWrites;
        var agreement = world.AgreementOf(node)!;
        var changing = world.AtAsync(node, async _ => await agreement.ChangeAsync("A test's change.", Apply, CancellationToken.None));
        Assert.Same(changing, await Task.WhenAny(changing, world.Loop.PassAsync(TimeSpan.FromMinutes(1))));
        Assert.Null((await changing).Problem);

        TopologyVerdict Apply(Edition edition) => TopologyVerdict.Of(edition.Topology.Change(changes, Consent));
    }

    /// <summary>Waits until no slot moves, and all running nodes have the newest topology.</summary>
    public static Task SettleAsync(this World world) =>
        world.UntilAsync(() =>
            world.Ring.Topology is { IsSettled: true } newest
            && world.Nodes.TrueForAll(node => !node.IsUp || node.Engine!.Snapshot.Epoch == newest.Epoch)
        );

    /// <summary>Waits for a condition, and fails after four minutes of virtual time.</summary>
    public static async Task UntilAsync(this World world, Func<bool> holds)
    {
        for (var until = world.Loop.Now + Reshaping.Bound.Ticks; !holds(); await world.Loop.PassAsync(TimeSpan.FromMilliseconds(100)))
        {
            Assert.True(world.Loop.Now < until, $"The wait did not end:\n{string.Join('\n', world.Trace.Last)}");
        }
    }
}
