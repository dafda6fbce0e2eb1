using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Core.Versions;
using Toystore.Node.Copies;
using Toystore.Storage;
using Toystore.Tests.Node.Worlds;

namespace Toystore.Tests.Node.Copies;

/// <summary>The list of records whose versions the log may lack (docs/protocols/writing-behind.md, rule 24).</summary>
public sealed class OutsideVersionsTests
{
    // Each scan would otherwise list the same first records again, and the last would never be delivered.
    [Fact]
    public void A_scan_lists_its_slot_to_the_end_even_beyond_the_limit() => TestCluster.Run(new ClusterShape(1, 1, 1, 1), static cluster =>
        {
            const int Records = 200_010;
            var node = cluster.Nodes[0];
            var mint = new DotMint(node.Id, cluster.Time, new NodeRandom(new Random(1)), TimeSpan.FromSeconds(10), node.Log);
            var outside = new OutsideVersions(node.Store, node.Engine.Floors, mint, node.Engine.Current);
            var dot = new Dot(mint.Actor, HybridTime.At(UnixTime.From(cluster.Time.GetUtcNow())));
            for (var number = 0; number < Records; number++)
            {
                outside.Note(StoreKey.Data($"{{t}}{number}"), dot, isScanned: true);
            }

            Assert.False(outside.HasOverflowed);
            outside.Note(StoreKey.Data("other"), dot, isScanned: true);
            Assert.True(outside.SlotsUpTo(default).Contains(Slot.Of("other")));
            Assert.Equal(Records, outside.List().Count);
            return Task.CompletedTask;
        });
}
