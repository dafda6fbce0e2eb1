using Toystore.Simulation.Worlds;
using Toystore.Tests.Node.Worlds;

namespace Toystore.Tests.Node.Changes;

public sealed class JoinDuringFailoverTests
{
    private const int Joiner = 6;

    [Fact]
    public void A_node_that_waits_to_join_follows_a_forced_topology() =>
        RegionWorld.Run(new RegionPlan { Joiners = ["west"] }, async world =>
        {
            world.Nodes[..3].ForEach(static node => node.Kill(powerLoss: true));
            var joining = world.JoinAsync(Joiner);
            await world.UntilAsync(() => world.Nodes[Joiner].Running?.Agreement.Epoch.Number == 1);
            var order = new ChangeOrder([new ClusterChange("remove-region") { Region = "east", Lost = true }])
            {
                StoppedForGood = true,
                LostWrites = true,
            };

            var report = await world.AtAsync(3, async _ => await world.Nodes[3].Running!.Changes.ChangeAsync(order));

            Assert.True(report.Done, report.Summary);
            await joining;
            Assert.Equal("west", world.EngineOf(Joiner)!.Snapshot.Topology.Regions.Home);
        });
}
