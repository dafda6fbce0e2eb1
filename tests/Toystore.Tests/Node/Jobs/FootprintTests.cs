using Toystore.Commands;
using Toystore.Node.Jobs;
using Toystore.Tests.Node.Collections;
using Toystore.Tests.Node.Voting;
using Toystore.Tests.Node.Worlds;

namespace Toystore.Tests.Node.Jobs;

/// <summary>The footprints of jobs that node 0 sends to other nodes.</summary>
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
            var feed = cluster.Nodes[0].Engine.Feed;
            await cluster.AskAsync(4, $"sadd {key} x");
            var before = await feed.ReadAsync(key);
            var footprint = await RunAsync(cluster, Words.Of("sadd", key, "y"));
            Assert.Equal(new SoleWrite(before!.Digest, (await feed.ReadAsync(key))!.Digest), footprint.Changed[key]);
        });

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_job_that_shares_its_write_with_another_has_no_sole_write(bool isFirst) =>
        Run(async cluster =>
        {
            var key = cluster.KeyOf(1, 2, 3);
            cluster.Link(0, 1).Hold();
            var ahead = cluster.AskAsync(0, $"incr {key}"); // the next jobs wait for this one, and then travel together
            await cluster.PassAsync(1);
            var earlier = isFirst ? Task.CompletedTask : cluster.AskAsync(0, $"incr {key}");
            var running = RunAsync(cluster, Words.Of("incr", key));
            var later = isFirst ? cluster.AskAsync(0, $"incr {key}") : Task.CompletedTask;
            cluster.Link(0, 1).Release();
            await Task.WhenAll(ahead, earlier, running, later);
            Assert.Null((await running).Changed[key]);
        });

    private static void Run(Func<TestCluster, Task> scenario) => TestCluster.Run(VotingWorld.Five, scenario);

    private static async Task<Footprint> RunAsync(TestCluster cluster, Words request)
    {
        var footprint = new Footprint();
        Assert.IsNotType<Reply.Error>(await cluster.Nodes[0].Engine.Commands.RunAsync(new Job([request.Kept()]) { Footprint = footprint }));
        return footprint;
    }
}
