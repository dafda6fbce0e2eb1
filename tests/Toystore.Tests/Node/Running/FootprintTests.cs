using Toystore.Commands;
using Toystore.Node.Running;
using Toystore.Tests.Node.Collections;
using Toystore.Tests.Node.Worlds;

namespace Toystore.Tests.Node.Running;

/// <summary>The footprints of operations that node 1 sends to the leader.</summary>
public sealed class FootprintTests
{
    [Fact]
    public void A_footprint_has_the_undeclared_keys_of_a_script_in_any_slot() =>
        Run(async cluster =>
        {
            const string Script = "redis.call('get', 'a') redis.call('set', 'b', 1) redis.call('del', 'absent')";
            var footprint = await RunAsync(cluster, Words.Of("eval", Script, 1, cluster.KeyOf(1, 2, 3)));
            Assert.True(footprint.IsKnown);
            Assert.Equal("a", Assert.Single(footprint.Read).ToString());
            Assert.Equal("b", Assert.Single(footprint.Changed).Key.ToString());
        });

    [Fact]
    public void A_sole_write_has_the_digests_that_reads_find_before_and_after_it() =>
        Run(async cluster =>
        {
            var key = cluster.KeyOf(1, 2, 3);
            var feed = cluster.Nodes[1].Engine.Feed;
            await cluster.AskAsync(4, $"sadd {key} x");
            var before = await feed.ReadAsync(key);
            var footprint = await RunAsync(cluster, Words.Of("sadd", key, "y"));
            Assert.Equal(new SoleWrite(before!.Digest, (await feed.ReadAsync(key))!.Digest), footprint.Changed[key]);
        });

    [Fact]
    public void A_write_has_a_sole_write_although_its_batch_has_others_of_the_key() =>
        Run(async cluster =>
        {
            var earlier = cluster.AskAsync(1, "incr k");
            var running = RunAsync(cluster, Words.Of("incr", "k"));
            await Task.WhenAll(earlier, running, cluster.AskAsync(1, "incr k"));

            var write = Assert.NotNull((await running).Changed["k"]);
            Assert.NotEqual((await cluster.Nodes[1].Engine.Feed.ReadAsync("k"))!.Digest, write.After);
        });

    private static void Run(Func<TestCluster, Task> scenario) => LogWorld.Run(LogWorld.Five, scenario);

    private static async Task<Footprint> RunAsync(TestCluster cluster, Words request)
    {
        var footprint = new Footprint();
        Assert.IsNotType<Reply.Error>(
            await cluster.Nodes[1].Engine.Commands.RunAsync(new Operation([request.Kept()]) { Footprint = footprint })
        );
        return footprint;
    }
}
