using Toystore.Core.Placement;
using Toystore.Simulation.Worlds;
using Toystore.Tests.Node.Worlds;

namespace Toystore.Tests.Node.Changes;

/// <summary>Moves between and within regions, from the operator's change to their end.</summary>
public sealed class RegionMoveTests
{
    [Fact]
    [Slow]
    public void A_new_region_gets_all_data_and_hands_its_own_back_when_it_leaves() =>
        RegionWorld.Run(new RegionPlan(3, 0) { Joiners = ["west", "west", "west"] }, async world =>
        {
            await PutAsync(world, 0, "local/old");
            await world.ChangeAsync(0, new TopologyChange.AddRegion("west"));
            await world.JoinAsync(3, 4, 5);
            await world.SettleAsync();
            world.Cut("east", "west");
            Assert.Equal("v", await ReadAsync(world, 3, "local/old"));
            await PutAsync(world, 3, "local/new");
            world.Network.Calm();
            await world.ChangeAsync(0, new TopologyChange.RemoveRegion("west", IsLost: false));
            await world.UntilAsync(() => world.Nodes[0].Engine!.Snapshot.Topology.Members.Length == 3);
            Assert.Equal("v", await ReadAsync(world, 0, "local/new"));
        });

    [Fact]
    [Slow]
    public void A_member_leaves_while_the_region_with_the_lowest_ids_is_cut_off() =>
        RegionWorld.Run(new RegionPlan(3, 4) { Voting = ["west"] }, async world =>
        {
            await PutAsync(world, 3, "k");
            await world.Loop.PassAsync(TimeSpan.FromSeconds(1));
            world.Cut("east", "west");
            var began = world.Loop.Now;
            await world.ChangeAsync(3, new TopologyChange.Leave(world.Nodes[6].Id));
            await world.UntilAsync(() => world.Nodes[3].Engine!.Snapshot.Topology.Members.Length == 6);
            Assert.InRange(TimeSpan.FromTicks(world.Loop.Now - began).TotalSeconds, 0, 45);
        });

    // The repair leaves each node waiting for an answer from east.
    [Fact]
    [Slow]
    public void A_failover_does_not_wait_for_exchanges_with_the_lost_region() =>
        RegionWorld.Run(new RegionPlan(3, 3, 1) { Voting = ["east", "west", "north"], HasWitness = true }, async world =>
        {
            await PutAsync(world, 0, "k");
            world.Cut("east", "west");
            world.Cut("east", "north");
            world.Nodes.ForEach(static node => node.Engine!.Repairs.Look(null, true));
            await world.Loop.PassAsync(TimeSpan.FromSeconds(2));
            await world.ChangeAsync(3, new TopologyChange.RemoveRegion("east", IsLost: true));
            var began = world.Loop.Now;
            await world.UntilAsync(() => world.Nodes[3].Engine!.Snapshot.Topology is { IsSettled: true, Members.Length: 4 });
            Assert.InRange(TimeSpan.FromTicks(world.Loop.Now - began).TotalSeconds, 0, 10);
            Assert.Equal("v", await ReadAsync(world, 3, "k"));
        });

    private static async Task PutAsync(World world, int node, string key) =>
        Assert.IsType<WriteOutcome.Done>(await world.AtAsync(node, engine => engine.Store.PutAsync(key, TestCluster.Value("v"))));

    private static async Task<string> ReadAsync(World world, int node, string key) =>
        TestCluster.Text(await world.AtAsync(node, engine => engine.Store.GetAsync(key)));
}
