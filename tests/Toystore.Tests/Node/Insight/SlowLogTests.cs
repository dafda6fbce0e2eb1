using Toystore.Commands;
using Toystore.Core;
using Toystore.Node.Insight;
using Toystore.Node.Peers.Messages;
using Toystore.Tests.Node.Collections;
using Toystore.Tests.Node.Worlds;

namespace Toystore.Tests.Node.Insight;

/// <summary>The slow log, on a virtual clock. The client's node does not lead.</summary>
public sealed class SlowLogTests
{
    private static readonly TimeSpan Hour = TimeSpan.FromHours(1);

    private readonly Dictionary<TimeProvider, ClientActivity> _activities = [];

    private ClusterShape Shape =>
        new() { Seams = seams => seams with { Activity = _activities[seams.Time] = new ClientActivity(seams.Time) } };

    [Fact]
    public void A_slow_link_to_the_leader_counts_as_leader() => TestCluster.Run(Shape, async cluster =>
        {
            var key = await WarmKeyAsync(cluster);
            cluster.Link(2, 0).DelayOf = static request => TimeSpan.FromMilliseconds(request is PeerRequest.RunBatch ? 100 : 0);
            await AddAsync(cluster, key);
            await AssertSpentOnAsync(cluster, key, "leader");
        });

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Slow_disks_count_as_disk(bool isPlain) => TestCluster.Run(Shape, async cluster =>
        {
            var key = await WarmKeyAsync(cluster);
            if (isPlain)
            {
                key = "plain";
            }

            cluster.Nodes.ForEach(static node => node.Store.HoldWrites());
            var writing = isPlain ? ClientOf(cluster).PutAsync(key, TestCluster.Value("v")).AsTask() : AddAsync(cluster, key);
            await cluster.PassAsync(100);
            cluster.Nodes.ForEach(static node => node.Store.ReleaseWrites());
            await writing;
            await AssertSpentOnAsync(cluster, key, "disk");
        });

    [Theory]
    [InlineData(100)]
    [InlineData(3000)]
    public void Loading_a_collection_counts_as_load_over_all_attempts(int milliseconds) => TestCluster.Run(Shape, async cluster =>
        {
            var key = await WarmKeyAsync(cluster);
            await cluster.AskAsync(0, $"SADD {key} {string.Join(' ', Enumerable.Range(0, 600))}");
            await cluster.StopAsync(0);
            await cluster.StartAsync(0);
            await cluster.PassAsync(15_000);
            var slowDisk = cluster.PassAsync(milliseconds);
            cluster.Nodes.ForEach(node => node.Store.Naming = () => slowDisk);
            await AddAsync(cluster, key);
            await AssertSpentOnAsync(cluster, key, "load");
        });

    [Fact]
    public void Members_that_are_down_are_named() => TestCluster.Run(Shape, async cluster =>
        {
            cluster.Crash(2);
            var insight = cluster.Nodes[0].Engine.Insight;
            Assert.Equal("n3", Assert.Single((await insight.SlowAsync(null, Hour, 10, default)).Missing).Id);
            Assert.Equal("n3 did not answer.", Assert.Single((await insight.HotAsync(null, 10, default)).Missing).Problem);
        });

    [Fact]
    public void The_slowest_command_outlasts_a_burst_of_others_for_an_hour()
    {
        var time = new FakeTimeProvider();
        var log = new ClientActivity(time).Slow;
        foreach (var milliseconds in Enumerable.Range(10, 1000).Reverse())
        {
            var client = new RequestClient("redis", "", "", "");
            log.Add(new RequestSummary("get", ["k"]), Words.Of("get", "k"), client, began: 0, TimeSpan.FromMilliseconds(milliseconds));
        }

        Assert.Equal((128, 128 + 32), (log.Count, log.Slowest(Hour).Count));
        Assert.Equal(0, log.Slowest(Hour)[0].Number);
        time.Advance(Hour * 1.01);
        Assert.Empty(log.Slowest(Hour));
    }

    private static async Task<Key> WarmKeyAsync(TestCluster cluster)
    {
        Key key = "key";
        await cluster.AskAsync(2, $"SADD {key} first");
        await cluster.PassAsync(100);
        return key;
    }

    private static async Task AssertSpentOnAsync(TestCluster cluster, Key key, string part)
    {
        var slow = Assert.Single((await cluster.Nodes[1].Engine.Insight.SlowAsync(null, Hour, 10, default)).Commands);
        Assert.Equal((key.ToString(), "n3", "embedded"), (slow.Key, slow.Node, slow.Client.Protocol));
        Assert.Equal(part, Assert.Single(slow.MainParts()).Name);
    }

    private ObservedStore ClientOf(TestCluster cluster) => new(cluster[2], _activities[cluster.Nodes[2].Clock], cluster.Nodes[2].Clock);

    private async Task AddAsync(TestCluster cluster, Key key) =>
        Assert.IsType<ElementWriteOutcome.Done>(
            await ClientOf(cluster).AddElementsAsync(key, CollectionType.Set, [new CollectionElement("m"u8.ToArray())])
        );
}
