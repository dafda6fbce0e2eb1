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
            await cluster.PassAsync(3000);
            for (var index = 0; index < Keys; index++)
            {
                await cluster.PutAsync(0, $"k{index}", "v");
            }

            await cluster.StopAsync(1);
            var disk = cluster.Nodes[1].Store.Kept;
            for (var index = 0; index < Keys; index++)
            {
                await disk.WriteAsync(new StoreBatch().Delete(StoreKey.Data($"k{index}")), Durability.Fsync, default);
            }

            cluster.Link(1, 0).Distance = TimeSpan.FromMilliseconds(roundTripMilliseconds / 2);
            cluster.Link(0, 1).Rule = static _ => Passage.Refuse;
            await cluster.StartWithAsync(1, await cluster.Nodes[1].Store.CopyAsync());
            await cluster.PassAsync(2000);
            var node = cluster.Nodes[1];
            Assert.Equal(0, node.Store.Trees.Keys);
            node.Engine.Repairs.Look(null, true);
            var (roundTrips, inFlight) = (0, 0);
            for (; node.Store.Trees.Keys < Keys && roundTrips < 30_000; roundTrips++)
            {
                await cluster.PassAsync(roundTripMilliseconds);
                inFlight = Math.Max(inFlight, node.Engine.HealingCallsTo(cluster.Nodes[0].Id));
            }

            Assert.Equal(Keys, node.Store.Trees.Keys);
            Assert.Equal(pages, inFlight);
            Assert.InRange(roundTrips, 1, roundTripsMax);
        });
}
