using Toystore.Core.Placement;
using Toystore.Simulation.Worlds;
using Toystore.Tests.Node.Collections;
using Toystore.Tests.Node.Worlds;
using static Toystore.Tests.Node.Regions.Layouts;

namespace Toystore.Tests.Node.Regions;

/// <summary>Clients and copies at owners that do not vote.</summary>
public sealed class NonVoterTests
{
    [Theory]
    [InlineData(OneVotes, 4, 1)]
    [InlineData(OneVotes, 1, 4)]
    [InlineData(TwoVote, 4, 1)]
    [InlineData(ThreeVote, 4, 1)]
    public void A_push_wakes_a_blocking_pop_in_another_region(string voting, int consumer, int producer) =>
        TestCluster.Run(ShapeOf(voting), async cluster =>
        {
            await cluster.PassAsync(2000);
            var popping = PopAsync(cluster, consumer, left: new TaskCompletionSource().Task);
            await cluster.PassAsync(3000);
            Assert.False(popping.IsCompleted);
            await cluster.CallAsync(producer, "rpush jobs a");
            await cluster.PassAsync(voting == OneVotes ? 250 : 700);
            Assert.True(popping.IsCompleted);
            Assert.Equal("[jobs a]", await popping);
        });

    [Fact]
    public void No_pop_is_sent_for_an_empty_list_because_a_follower_still_has_its_last_item() =>
        TestCluster.Run(ShapeOf(OneVotes), async cluster =>
        {
            await cluster.CallAsync(0, "rpush jobs a");
            await cluster.PassAsync(2000);
            var left = new TaskCompletionSource();
            Assert.Equal("[jobs a]", await PopAsync(cluster, 4, left.Task));
            var popping = PopAsync(cluster, 4, left.Task);
            await cluster.PassAsync(5);
            left.SetResult();
            await cluster.CallAsync(0, "rpush jobs b");
            Assert.Equal(("nil", "1"), (await popping, await cluster.CallAsync(0, "llen jobs")));
        });

    [Fact]
    [Slow]
    public void Expired_fields_are_purged() => TestCluster.Run(ShapeOf(OneVotes), async cluster =>
        {
            var fields = string.Join(' ', Enumerable.Range(1, 20).Select(static field => $"{field} v"));
            await cluster.CallAsync(4, $"hset all {fields}");
            await cluster.CallAsync(4, $"hset some {fields}");
            await cluster.CallAsync(4, $"hexpire all 5 fields 20 {Twenty}");
            await cluster.CallAsync(4, "hexpire some 5 fields 2 1 2");
            await cluster.PassAsync(2000);
            Assert.Equal(21 + 21, await cluster.RecordsAsync(4));
            await cluster.PassAsync(5000);
            await cluster.CallAsync(4, "hset some 3 w");
            await cluster.PassAsync(600_000);
            Assert.Equal((19, 19), (await cluster.RecordsAsync(0), await cluster.RecordsAsync(4)));
        });

    [Fact]
    [Slow]
    public void A_member_leaves_only_when_the_other_region_has_its_writes() => RegionWorld.Run(new RegionPlan(4, 3), async world =>
        {
            string[] keys = [.. Enumerable.Range(0, 10).Select(static number => $"local/{number}")];
            world.Cut("east", "west");
            foreach (var key in keys)
            {
                Assert.IsType<WriteOutcome.Done>(await world.AtAsync(3, node => node.Store.PutAsync(key, TestCluster.Value("v"))));
            }

            await world.ChangeAsync(0, new TopologyChange.Leave(world.Nodes[3].Id));
            await world.UntilAsync(() => world.Ring.Topology.IsSettled);
            await world.Loop.PassAsync(TimeSpan.FromSeconds(20));
            Assert.Equal(7, world.Ring.Topology.Members.Length);

            world.Network.Calm();
            await world.UntilAsync(() => world.Ring.Topology.Members.Length == 6);
            await world.Loop.PassAsync(TimeSpan.FromSeconds(5)); // for the writes that other members have coordinated
            foreach (var key in keys)
            {
                Assert.Equal("v", TestCluster.Text(await world.AtAsync(5, node => node.Store.GetAsync(key))));
            }
        });

    // Sentinels and CLUSTER INFO compare the members that answer with this W.
    [Theory]
    [InlineData(3, 1, 1)]
    [InlineData(1, 3, 2)]
    public void The_status_of_a_region_has_its_own_quorum(int inEast, int inWest, int w) =>
        TestCluster.Run(ClusterShape.Of(new RegionPlan(inEast, inWest)), async cluster =>
            Assert.Equal(w, (await cluster.Nodes[3].Engine.View.StatusAsync(onlyNear: true, CancellationToken.None)).W)
        );

    private static async Task<string> PopAsync(TestCluster cluster, int node, Task left) =>
        Asking.Text(await cluster.Nodes[node].Engine.Commands.WaitAsync(Asking.WordsOf("blpop jobs 0"), left));
}
