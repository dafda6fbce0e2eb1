using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Storage;
using Toystore.Tests.Node.Worlds;

namespace Toystore.Tests.Node.Healing;

/// <summary>Anti-entropy keeps many pages in flight over a long link, and one on a LAN.</summary>
public sealed class LongLinkRepairTests
{
    private const int Keys = 8000;

    // One page at a time takes two round trips for 64 scattered keys, so 250 for all.
    [Theory]
    [InlineData(80, 16, 50)]
    [InlineData(2, 1, int.MaxValue)]
    public void The_pages_in_flight_depend_on_the_round_trip(int roundTripMilliseconds, int pages, int roundTripsMax) =>
        TestCluster.Run(new ClusterShape(Members: 2, N: 2), async cluster =>
        {
            var node = await LoseAsync(
                cluster,
                [.. Enumerable.Range(0, Keys).Select(static index => (Key)$"k{index}")],
                roundTripMilliseconds
            );
            node.Engine.Repairs.Look(null, true);
            var roundTrips = 0;
            var inFlight = 0;
            for (; node.Store.Trees.Keys < Keys && roundTrips < 30_000; roundTrips++)
            {
                await cluster.PassAsync(roundTripMilliseconds);
                inFlight = Math.Max(inFlight, node.Engine.HealingCallsTo(cluster.Nodes[0].Id));
            }

            Assert.Equal(Keys, node.Store.Trees.Keys);
            Assert.Equal(pages, inFlight);
            Assert.InRange(roundTrips, 1, roundTripsMax);
        });

    [Fact]
    public void A_link_with_room_for_few_calls_repairs_the_last_slots_of_a_row_too() =>
        TestCluster.Run(new ClusterShape(Members: 2, N: 2), async cluster =>
        {
            var key = Enumerable
                .Range(0, 1000)
                .Select(static index => (Key)$"k{index}")
                .First(static key => Slot.Of(key).Index % 128 > 120);
            var node = await LoseAsync(cluster, [key], roundTripMilliseconds: 80);
            cluster.Link(1, 0).Rule = _ => node.Engine.HealingCallsTo(cluster.Nodes[0].Id) > 4 ? Passage.Overload : Passage.Deliver;
            node.Engine.Repairs.Look(null, true);
            await cluster.PassAsync(10_000);
            Assert.Equal(1, node.Store.Trees.Keys);
        });

    // Writes keys, and returns the second node, which has lost them without noticing. Only that node can begin exchanges.
    private static async Task<TestNode> LoseAsync(TestCluster cluster, List<Key> keys, int roundTripMilliseconds)
    {
        await cluster.PassAsync(3000);
        foreach (var key in keys)
        {
            await cluster.PutAsync(0, key, "v");
        }

        await cluster.StopAsync(1);
        var node = cluster.Nodes[1];
        foreach (var key in keys)
        {
            await node.Store.Kept.WriteAsync(new StoreBatch().Delete(StoreKey.Data(key)), Durability.Fsync, default);
        }

        cluster.Link(1, 0).Distance = TimeSpan.FromMilliseconds(roundTripMilliseconds / 2);
        cluster.Link(0, 1).Rule = static _ => Passage.Refuse;
        await cluster.StartWithAsync(1, await node.Store.CopyAsync());
        await cluster.PassAsync(2000);
        Assert.Equal(0, node.Store.Trees.Keys);
        return node;
    }
}
