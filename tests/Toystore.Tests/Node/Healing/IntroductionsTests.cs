using Toystore.Core.Agreement;
using Toystore.Core.Placement;
using Toystore.Node.Copies;
using Toystore.Storage;
using Toystore.Tests.Core.Placement;
using Toystore.Tests.Node.Worlds;

namespace Toystore.Tests.Node.Healing;

/// <summary>Starts that are interrupted, or that find no other member.</summary>
public sealed class IntroductionsTests
{
    [Fact]
    public void A_wiped_node_serves_again_even_if_the_first_attempt_to_record_the_loss_fails() =>
        TestCluster.Run(async cluster =>
        {
            // The first node has told the others no tide yet, so only the change of disks reveals the loss.
            cluster.Crash(0);
            cluster.Isolate(0);
            await cluster.StartWithAsync(0, disk: null);
            var introductions = cluster.Nodes[0].Engine.Introductions;
            var notes = 0;
            introductions.FoundOlder = _ => new ValueTask<bool>(++notes > 1);
            cluster.Heal();
            await cluster.PassAsync(30_000);
            Assert.True(notes > 1);
            Assert.True(introductions.MayServe);
        });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_founder_that_is_killed_before_noting_the_founding_has_lost_nothing_and_is_new_unless_it_has_written(bool hasWritten) =>
        TestCluster.Run(new ClusterShape { Seams = static seams => seams with { Disk = new DiskId(1UL << 32) } }, async cluster =>
        {
            if (hasWritten)
            {
                await cluster.PutAsync(2, "key", "v", w: 3);
            }

            await cluster.PassAsync(10);
            cluster.Crash(2);
            await cluster.Nodes[2].Store.Kept.WriteAsync(new StoreBatch().Delete(KnownSlots.Place), Durability.Fsync, default);
            await cluster.StartAsync(2);
            var introductions = cluster.Nodes[2].Engine.Introductions;
            Assert.False(introductions.HasFoundOlderDisk);
            Assert.Equal(!hasWritten, introductions.Hello.Disk.IsNew);
        });

    [Fact]
    public void A_restarted_node_takes_writes_once_its_only_peer_is_removed() =>
        TestCluster.Run(new ClusterShape(Members: 2), async cluster =>
        {
            await cluster.PassAsync(3000);
            cluster.Crash(0);
            cluster.Crash(1);
            await cluster.StartAsync(0);
            var engine = cluster.Nodes[0].Engine;
            Assert.False(engine.Marks.TakesNew);
            engine.Follow(
                engine.Snapshot.Topology.After(
                    ChangeConsent.StoppedForGood | ChangeConsent.LostWrites,
                    new TopologyChange.Remove(cluster.Nodes[1].Id)
                )
            );
            await cluster.PassAsync(3000);
            Assert.True(engine.Marks.TakesNew);
        });
}
