using Toystore.Core;
using Toystore.Simulation.Histories;
using Toystore.Simulation.Workloads;
using Toystore.Simulation.Worlds;
using Toystore.Tests.Node.Worlds;

namespace Toystore.Tests.Simulation.Oracles;

/// <summary>The oracles' judgement of forged answers in a cluster with two regions.</summary>
public sealed class RegionOracleTests
{
    private const int InEast = 0;
    private const int InWest = 3;

    [Theory]
    [InlineData("global", InWest, true)]
    [InlineData("local/key", InEast, true)]
    [InlineData("local/key", InWest, false)]
    public void A_read_must_show_the_writes_of_its_own_group(string key, int node, bool isLost) =>
        RegionWorld.Run(new RegionPlan(), async world =>
        {
            await WriteInEastAsync(world, key);

            await FindNothingAsync(world, node, key);

            Assert.Equal(isLost ? FailureKind.LostWrite : null, world.Violations.First?.Kind);
        });

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_wiped_region_may_lose_only_undelivered_writes(bool isDelivered) => RegionWorld.Run(new RegionPlan(), async world =>
        {
            await WriteInEastAsync(world, "local/key");
            await world.Loop.PassAsync(TimeSpan.FromSeconds(isDelivered ? 1 : 0));
            world.Oracles.History.NoteDelivered();
            foreach (var node in world.Nodes[..InWest])
            {
                node.Kill(powerLoss: true);
                node.Wipe();
            }

            await FindNothingAsync(world, InEast, "local/key");

            Assert.Equal(isDelivered ? FailureKind.LostWrite : null, world.Violations.First?.Kind);
        });

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_region_that_is_removed_as_lost_may_lose_only_undelivered_writes(bool isDelivered) =>
        RegionWorld.Run(new RegionPlan { Voting = ["west"] }, async world =>
        {
            await WriteInEastAsync(world, "local/key");
            await world.Loop.PassAsync(TimeSpan.FromSeconds(isDelivered ? 1 : 0));
            world.Oracles.History.NoteDelivered();
            world.Nodes[..InWest].ForEach(static node => node.Kill(powerLoss: true));
            var order = new ChangeOrder([new ClusterChange("remove-region") { Region = "east", Lost = true }])
            {
                StoppedForGood = true,
                LostWrites = true,
            };
            await world.AtAsync(InWest, async _ => await world.Nodes[InWest].Running!.Changes.ChangeAsync(order));
            Assert.True(world.Oracles.History.Ledger.IsRetired(InEast));

            var read = world.Oracles.History.BeginRead(client: 1, InWest, "local/key", new ReadOptions());
            read.Group = Group.All;
            world.Oracles.History.End(read, new ReadOutcome.NotFound(null));

            Assert.Equal(isDelivered ? FailureKind.LostWrite : null, world.Violations.First?.Kind);
        });

    [Theory]
    [InlineData("global", InWest, true)]
    [InlineData("local/key", InEast + 1, true)]
    [InlineData("local/key", InWest, false)]
    public void A_resumed_watch_may_show_an_older_state_only_of_a_local_key_in_another_region(string key, int node, bool isWrong) =>
        RegionWorld.Run(new RegionPlan(), async world =>
        {
            await WriteInEastAsync(world, key);
            var written = new WatchEvent.Written(key) { Values = [new Value(History.Payload("v1", 0))] };
            var watcher = new WatchClient(world, "w0", includesValues: true);
            watcher.Take(written, InEast);

            watcher.Take(new WatchEvent.Deleted(key), node);
            watcher.Take(written, node);

            Assert.Equal(isWrong ? FailureKind.Resurrection : null, world.Violations.First?.Kind);
        });

    [Fact]
    public void Only_a_global_request_may_take_as_long_as_the_way_to_another_region() =>
        RegionWorld.Run(new RegionPlan { AreHealthyWithin = true }, async world =>
        {
            await FindNothingAsync(world, InWest, "global", after: world.Regions!.Delay);
            Assert.Null(world.Violations.First);

            await FindNothingAsync(world, InWest, "local/key", after: world.Regions.Delay);
            Assert.Equal(FailureKind.Availability, world.Violations.First?.Kind);
        });

    private static async Task WriteInEastAsync(World world, Key key)
    {
        var payload = History.Payload("v1", 0);
        var write = world.Oracles.History.BeginWrite(client: 0, InEast, key, "v1", payload, new WriteOptions(), seen: null);
        world.Oracles.History.End(write, await world.AtAsync(InEast, node => node.Store.PutAsync(key, new Value(payload))));
        Assert.Equal(Told.Done, write.Told);
        Assert.Null(world.Violations.First);
    }

    private static async Task FindNothingAsync(World world, int node, Key key, TimeSpan after = default)
    {
        var read = world.Oracles.History.BeginRead(client: 1, node, key, new ReadOptions());
        await world.Loop.PassAsync(after);
        world.Oracles.History.End(read, new ReadOutcome.NotFound(null));
    }
}
