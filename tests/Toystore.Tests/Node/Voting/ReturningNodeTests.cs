using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Node.Peers.Messages;
using Toystore.Tests.Node.Collections;
using Toystore.Tests.Node.Worlds;

namespace Toystore.Tests.Node.Voting;

/// <summary>Node 0 is the hub and the usual leader of a queue. It returns after many items have passed through that queue.</summary>
public sealed class ReturningNodeTests
{
    private static readonly ClusterShape Three = new();
    private static readonly TimeSpan WaitMax = TimeSpan.FromSeconds(2);

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_queue_goes_on_while_its_returning_leader_repairs_its_copy(bool usesHub) => TestCluster.Run(Three, async cluster =>
        {
            var queue = await PassItemsAsync(cluster, batches: 4);
            foreach (var other in (int[])[1, 2])
            {
                cluster.Link(other, 0).Rule = static request => request is PeerRequest.AskRoom ? Passage.Overload : Passage.Deliver;
                cluster.Link(0, other).DelayOf = static request => TimeSpan.FromSeconds(request is PeerRequest.ScanElements ? 6 : 0);
            }

            await cluster.StartAsync(0);
            for (var item = 0; item < 100; item++)
            {
                var began = cluster.Time.GetTimestamp();
                Assert.Equal("201", await cluster.AskAsync(2, $"rpush {queue} last"));
                Assert.Equal("item", await cluster.AskAsync(2, usesHub ? $"lmove {queue} elsewhere left right" : $"lpop {queue}"));
                Assert.InRange(cluster.Time.GetElapsedTime(began), TimeSpan.Zero, WaitMax);
                await cluster.PassAsync(100);
            }

            Assert.Contains(cluster.Fabric.Sent, static sent => sent.Request is PeerRequest.ScanElements);
        });

    [Fact]
    public void A_node_leads_nothing_while_it_gets_a_backlog_of_hints_and_leads_again_afterwards() =>
        TestCluster.Run(Three with { Set = static options => options.HintBytesPerSecond = 512 << 10 }, async cluster =>
        {
            await PassItemsAsync(cluster, batches: 60);
            var idle = Slot.Of(cluster.KeyWhere(static owners => owners[0] == 0, prefix: "idle"));
            await cluster.StartAsync(0);
            await cluster.PassAsync(4000);
            Assert.NotEqual(cluster.Nodes[0].Id, (await cluster.Nodes[2].Engine.Commands.FindLeaderAsync(idle))?.Node);

            await cluster.PassAsync(60_000);
            Assert.False(cluster.Nodes.Exists(static node => node.Engine.Hints.Any));
            Assert.Equal(cluster.Nodes[0].Id, (await cluster.Nodes[2].Engine.Commands.FindLeaderAsync(idle))?.Node);
        });

    private static async Task<Key> PassItemsAsync(TestCluster cluster, int batches)
    {
        var queue = cluster.KeyWhere(static owners => owners[0] == 0);
        Assert.Equal("200", await cluster.AskAsync(2, $"rpush {queue} {Items(200)}"));
        cluster.Crash(0);
        for (var batch = 0; batch < batches; batch++)
        {
            Assert.Equal("240", await cluster.AskAsync(2, $"rpush {queue} {Items(40)}"));
            await cluster.AskAsync(2, $"lpop {queue} 40");
        }

        await cluster.PassAsync(2000);
        return queue;

        static string Items(int count) => string.Join(' ', Enumerable.Repeat("item", count));
    }
}
