using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Node.Peers.Messages;
using Toystore.Tests.Node.Collections;
using Toystore.Tests.Node.Worlds;

namespace Toystore.Tests.Node.Voting;

/// <summary>Node 0 is the hub and the usual leader of a queue. It returns after many items have passed through that queue.</summary>
public sealed class ReturningNodeTests
{
    private const int UntilWarm = 11_000;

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

    [Fact]
    public void A_restarted_node_waits_and_then_takes_its_slots_back_gradually() => TestCluster.Run(Three, async cluster =>
        {
            var keys = Enumerable.Range(0, 40).Select(index => cluster.KeyWhere(static owners => owners[0] == 0, $"k{index}-")).ToList();
            await RestartAmongWarmNodesAsync(cluster);
            var led = new List<int>();
            for (var count = 1; count <= 27; count++)
            {
                Assert.All(await Task.WhenAll(keys.Select(key => cluster.AskAsync(2, $"incr {key}"))), reply =>
                    Assert.Equal($"{count}", reply)
                );
                led.Add((await Task.WhenAll(keys.Select(cluster.LeaderOfAsync))).Count(static leader => leader == 0));
                await cluster.PassAsync(1000);
            }

            Assert.All(led[..5], static slots => Assert.Equal(0, slots));
            Assert.All(led.Zip(led[1..]), step => Assert.InRange(step.Second - step.First, 0, keys.Count / 4));
            Assert.Equal(keys.Count, led[^1]);
        });

    [Fact]
    public void A_node_with_a_new_disk_leads_nothing_until_it_is_refilled() => TestCluster.Run(Three, async cluster =>
        {
            var key = cluster.KeyOf(0, 1, 2);
            await cluster.AskAsync(0, $"incr {key}");
            await cluster.PassAsync(UntilWarm);
            cluster.Crash(0);
            cluster.Link(0, 1).Rule = cluster.Link(0, 2).Rule = static request =>
                request is PeerRequest.Votes { Kind: VoteKind.Copy } ? Passage.Overload : Passage.Deliver;
            await cluster.StartWithAsync(0, disk: null);
            await cluster.PassAsync(40_000);
            Assert.NotEqual(0, await cluster.LeaderOfAsync(key));

            cluster.Heal();
            await cluster.PassAsync(60_000);
            Assert.Equal(0, await cluster.LeaderOfAsync(key));
        });

    [Fact]
    public void A_restarted_node_leads_at_once_if_the_others_have_just_started_too() => TestCluster.Run(Three, async cluster =>
        {
            await cluster.PassAsync(UntilWarm);
            for (var node = 2; node >= 0; node--)
            {
                await cluster.StopAsync(node);
            }

            for (var node = 2; node >= 0; node--)
            {
                await cluster.StartAsync(node);
                await cluster.PassAsync(1000);
            }

            Assert.Equal(0, await cluster.LeaderOfAsync(cluster.KeyOf(0, 1, 2)));
        });

    [Fact]
    public void Conditional_writes_go_on_through_a_quick_rolling_restart() => TestCluster.Run(Three, async cluster =>
        {
            var key = cluster.KeyOf(0, 1, 2);
            await cluster.PassAsync(UntilWarm);
            for (var node = 0; node < 3; node++)
            {
                await cluster.StopAsync(node);
                await cluster.StartAsync(node);
                for (var step = 0; step < 20; step++)
                {
                    Assert.IsType<WriteOutcome.Done>(await cluster[step % 3].UpdateAsync(key, new Update.Add(1)));
                    await cluster.PassAsync(100);
                }
            }
        });

    [Fact]
    public void Late_reports_do_not_cut_the_wait_short() => TestCluster.Run(Three, async cluster =>
        {
            await RestartAmongWarmNodesAsync(cluster);
            cluster.Link(0, 1).DelayOf = cluster.Link(0, 2).DelayOf = static request =>
                TimeSpan.FromMilliseconds(request is PeerRequest.HowAreYou ? 500 : 0);
            await cluster.PassAsync(4000);
            Assert.NotEqual(0, await cluster.LeaderOfAsync(cluster.KeyOf(0, 1, 2)));
        });

    private static async Task RestartAmongWarmNodesAsync(TestCluster cluster)
    {
        await cluster.PassAsync(UntilWarm);
        await cluster.StopAsync(0);
        await cluster.StartAsync(0);
    }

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
