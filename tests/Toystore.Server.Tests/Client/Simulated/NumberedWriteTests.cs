using Toystore.Simulation.Scheduling;

namespace Toystore.Tests.Client.Simulated;

/// <summary>The client's side of numbered writes, on the fake cluster of <see cref="ClientPromiseTests"/>.</summary>
public sealed class NumberedWriteTests
{
    private const int Seed = 1;

    [Fact]
    public void A_write_at_a_hung_node_is_done_by_another_and_not_again_when_that_wakes()
    {
        var world = new ClientWorld(Seed, Layout.Listed);
        world.Run(async () =>
        {
            world.Cluster.Members[0].Phase = NodePhase.Hung;
            var write = await world.CallAsync(FakeCallKind.Increment);
            Assert.InRange((write.Ended - write.Began - write.ClusterTime).TotalSeconds, 0.9, 1.5);

            await WakeAsync(world);
            Assert.Equal((FakeOutcome.Done, 1), (write.Outcome, write.Runs));
        });
    }

    [Theory]
    [InlineData(NodePhase.Starting)]
    [InlineData(NodePhase.Down)]
    public void A_write_with_an_open_try_is_unknown_though_all_other_nodes_refuse_it(NodePhase others)
    {
        var world = new ClientWorld(Seed, Layout.Listed);
        world.Run(async () =>
        {
            world.Cluster.Members[0].Phase = NodePhase.Hung;
            world.Cluster.Members[1..].ForEach(node => node.Phase = others);
            var write = world.CallAsync(FakeCallKind.Increment);
            await world.PassAsync(2);
            new ClientFaults(world).Stop(world.Cluster.Members[0], NodePhase.Down);
            Assert.Equal(FakeOutcome.Unknown, (await write).Outcome);
        });
    }

    [Fact]
    public void A_write_that_a_node_would_merge_is_sent_again_without_its_number()
    {
        var world = new ClientWorld(Seed, Layout.Listed);
        world.Cluster.CutOff.Add(world.Cluster.Members[0]);
        world.Run(async () =>
        {
            var write = await world.CallAsync(FakeCallKind.Write);
            Assert.Equal((FakeOutcome.Done, 1, "n1"), (write.Outcome, write.Runs, write.Connection!.Node.Id));
        });
    }

    [Fact]
    public void A_write_with_an_open_try_is_not_merged()
    {
        var world = new ClientWorld(Seed, Layout.Listed);
        world.Cluster.CutOff.Add(world.Cluster.Members[1]);
        world.Cluster.Members[2].Phase = NodePhase.Down;
        world.Run(async () =>
        {
            world.Cluster.Members[0].Phase = NodePhase.Hung;
            var write = world.CallAsync(FakeCallKind.Write);
            await world.PassAsync(3);
            Assert.False(write.IsCompleted);

            await WakeAsync(world);
            Assert.Equal((FakeOutcome.Done, 1), ((await write).Outcome, (await write).Runs));
        });
    }

    [Fact]
    public void A_write_that_does_not_go_through_the_log_waits_for_its_first_try()
    {
        var world = new ClientWorld(Seed, Layout.Listed);
        world.Run(async () =>
        {
            world.Cluster.Members[0].Phase = NodePhase.Hung;
            var write = world.CallAsync(FakeCallKind.QuorumWrite);
            await world.PassAsync(3);
            await WakeAsync(world);
            Assert.Equal((FakeOutcome.Done, 1, 2), ((await write).Outcome, (await write).Runs, world.Cluster.Arrivals));
        });
    }

    [Theory]
    [InlineData(-1)]
    [InlineData(1)]
    public void A_client_whose_clock_is_wrong_is_refused_once(int days)
    {
        var world = new ClientWorld(Seed, Layout.Listed);
        world.Run(async () =>
        {
            world.Cluster.Receipts.Epoch = new NodeClock(world.Loop).GetUtcNow().AddDays(days).UtcTicks;
            Assert.Equal(FakeOutcome.Done, (await world.CallAsync(FakeCallKind.Increment)).Outcome);
            await world.PassAsync(100);
            Assert.Equal(FakeOutcome.Done, (await world.CallAsync(FakeCallKind.Increment)).Outcome);
            Assert.Equal(3, world.Cluster.Arrivals);
        });
    }

    [Fact]
    public void A_burst_of_writes_needs_lanes_only_for_those_that_are_sent_at_once()
    {
        var world = new ClientWorld(Seed, Layout.Name, passesUpgrades: true);
        world.Run(async () =>
        {
            var writes = await Task.WhenAll(Enumerable.Range(0, 5000).Select(_ => world.CallAsync(FakeCallKind.Increment)));
            Assert.All(writes, static write => Assert.Equal((FakeOutcome.Done, 1), (write.Outcome, write.Runs)));
            Assert.InRange(world.Cluster.Receipts.Lanes, 1, 600);
        });
    }

    private static Task WakeAsync(ClientWorld world)
    {
        world.Cluster.Members[0].Phase = NodePhase.Up;
        world.Network.Wake();
        return world.PassAsync(2);
    }
}
