using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Core.Versions;
using Toystore.Node.Peers.Messages;
using Toystore.Storage;
using Toystore.Tests.Node.Worlds;

namespace Toystore.Tests.Node.Healing;

/// <summary>Large records of which an owner can read the head, but not the values.</summary>
public sealed class DamagedBodyTests
{
    private const double Minute = 60_000;
    private static readonly Key K = "key";
    private static readonly string Large = new('x', 20 << 10);

    [Theory]
    [InlineData(1, 1)]
    [InlineData(1, 2)]
    [InlineData(2, 1)]
    [InlineData(2, 2)]
    public void A_value_that_rots_at_one_owner_is_given_back_by_the_others(int writes, int reads) =>
        TestCluster.Run(new ClusterShape(R: reads, W: writes), async cluster =>
        {
            await StoreAsync(cluster);
            await cluster.Nodes[1].Store.CorruptAsync(K);
            Assert.Equal(Large, await cluster.ReadAsync(1, K));
            await RequireWholeAsync(cluster);
        });

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public void A_value_that_rots_unread_is_given_back_once_the_scrubber_has_found_it(int writes) =>
        TestCluster.Run(Scrubbed(writes), async cluster =>
        {
            await StoreAsync(cluster);
            await cluster.Nodes[1].Store.CorruptAsync(K);
            await RequireWholeAsync(cluster);
        });

    [Fact]
    public void A_value_that_rots_at_one_owner_is_given_back_by_exchanges_if_reads_of_the_others_fail() =>
        TestCluster.Run(Scrubbed(writes: 2), async cluster =>
        {
            await StoreAsync(cluster);
            await cluster.Nodes[1].Store.CorruptAsync(K);
            foreach (var other in new[] { 0, 2 })
            {
                cluster.Link(1, other).Rule = static request => request is PeerRequest.ReadContainer ? Passage.Overload : Passage.Deliver;
            }

            await RequireWholeAsync(cluster);
        });

    [Fact]
    public void A_value_that_rots_where_nobody_else_has_it_does_not_keep_its_slot_unknown() =>
        TestCluster.Run(new ClusterShape(W: 1), async cluster =>
        {
            await StoreAsync(cluster);
            await cluster.Nodes[1].Store.CorruptAsync(K);
            foreach (var other in new[] { 0, 2 })
            {
                cluster.Crash(other);
                await cluster.Nodes[other].Store.Kept.DropSlotAsync(StoreKey.Data(K).Place, default);
            }

            await cluster.StartAsync(0);
            await cluster.StartAsync(2);
            await cluster.PassAsync(10 * Minute);
            Assert.All(cluster.Nodes, node => Assert.Equal(0, node.Engine.Known.LackingCount));
            Assert.Equal(3, (await cluster.Nodes[0].Engine.View.RepairAsync()).PairsEqual);
        });

    private static ClusterShape Scrubbed(int writes) =>
        new(W: writes) { Set = static options => options.ScrubPause = TimeSpan.FromMinutes(1) };

    // At all owners, and older than the floors.
    private static async Task StoreAsync(TestCluster cluster)
    {
        await cluster.PutAsync(0, K, Large);
        await cluster.PassAsync(1000);
        var written = HybridTime.At(UnixTime.From(cluster.Time.GetUtcNow()));
        await cluster.PassAsync(10 * Minute);
        Assert.All(cluster.Nodes, node => Assert.True(node.Engine.Floors[Slot.Of(K)] > written));
    }

    private static async Task RequireWholeAsync(TestCluster cluster)
    {
        await cluster.PassAsync(10 * Minute);
        for (var node = 0; node < cluster.Nodes.Count; node++)
        {
            var place = StoreKey.Data(K);
            Assert.True(
                RecordFormat.TryDecode(
                    place,
                    (await cluster.Nodes[node].Store.Kept.GetAsync(place, default)).Bytes,
                    out var held,
                    out var flags
                ),
                $"node {node} holds the record"
            );
            Assert.Equal((Large.Length, RecordFlags.None), (Assert.Single(held.Siblings.ToArray()).Value.Length, flags));
            Assert.Equal(Large, await cluster.ReadAsync(node, K));
            Assert.Equal(0, cluster.Nodes[node].Engine.Known.LackingCount);
        }
    }
}
