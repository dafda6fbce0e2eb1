using Toystore.Core.Placement;
using Toystore.Node.Peers.Messages;
using Toystore.Tests.Node.Worlds;
using static Toystore.Tests.Node.Collections.ThreeOwners;

namespace Toystore.Tests.Node.Collections;

/// <summary>The cost of removing the records of a collection that a plain write has replaced.</summary>
public sealed class ReplacedElementsTests
{
    [Fact]
    public void An_owner_that_leaves_after_it_has_got_the_write_causes_no_tombstones() =>
        Run(
            async (cluster, owners) =>
            {
                await cluster.AskAsync(owners[0], $"sadd {{t}} b {Members(40)}");
                await cluster.PassAsync(100);
                await ReplaceAsync(cluster, owners[0]);
                await cluster.PassAsync(3000);
                var before = (await RecordAsync(cluster, owners[0])).ToArray();
                Assert.NotEmpty(before);

                cluster.Part(owners[2]);
                await cluster.PassAsync(20_000);
                Assert.Equal(before, (await RecordAsync(cluster, owners[0])).ToArray());
            }
        );

    [Fact]
    public void A_removal_that_keeps_failing_is_tried_less_and_less_often() =>
        Run(
            async (cluster, owners) =>
            {
                await cluster.AskAsync(owners[0], $"sadd {{t}} {Members(40)}");
                await cluster.PassAsync(100);
                cluster.Part(owners[2]);
                await ReplaceAsync(cluster, owners[0]);
                var reads = 0;
                cluster.Link(owners[0], owners[1]).Rule = request =>
                {
                    reads += request is PeerRequest.ReadContainer or PeerRequest.ReadDigest ? 1 : 0;
                    return Passage.Refuse;
                };
                await cluster.PassAsync(300_000);
                Assert.InRange(reads, 3, 40); // the tidier looks 150 times
            }
        );

    // With a W of its own, the write goes to the copies.
    private static async Task ReplaceAsync(TestCluster cluster, int node) =>
        Assert.IsType<WriteOutcome.Done>(
            await cluster[node].PutAsync("{t}", TestCluster.Value("v"), new WriteOptions { W = 1, Policy = ConflictPolicy.LastWriteWins })
        );
}
