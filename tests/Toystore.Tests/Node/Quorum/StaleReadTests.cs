using System.Diagnostics.Metrics;
using Toystore.Node.Running;
using Toystore.Tests.Node.Collections;
using Toystore.Tests.Node.Worlds;

namespace Toystore.Tests.Node.Quorum;

/// <summary>Five nodes, N = 3, R = 2, with stale reads. One owner of the slot <c>{t}</c> and one other node are cut off.</summary>
public sealed class StaleReadTests
{
    private static readonly ClusterShape Five = new(Members: 5) { Set = static options => options.StaleReads = true };

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    [InlineData(2)]
    public void One_owner_answers_through_every_node_of_its_side_and_the_answer_is_marked_stale(int owner) =>
        TestCluster.Run(Five, async cluster =>
        {
            foreach (var node in await FillAndCutAsync(cluster, owner))
            {
                var value = await cluster[node].GetAsync("{t}string");
                Assert.Equal(("v", true), (TestCluster.Text(value), value.MayBeStale));
                Assert.True(await cluster[node].GetAsync("{t}set") is ReadOutcome.Invalid { IsCollection: true, MayBeStale: true });
                Assert.True(await cluster[node].GetElementsAsync("{t}set") is ElementReadOutcome.Page { Count: 1, MayBeStale: true });
                Assert.Equal("[x]", await AskAsync(cluster, node, "smembers {t}set"));
                Assert.Equal("v", await AskAsync(cluster, node, "get {t}string"));
            }
        });

    [Fact]
    public void An_answer_with_a_quorum_is_not_marked() => TestCluster.Run(Five, async cluster =>
        {
            var side = await FillAndCutAsync(cluster);
            foreach (var node in Enumerable.Range(0, 5).Except(side))
            {
                Assert.True(await cluster[node].GetAsync("{t}string") is ReadOutcome.Found { MayBeStale: false });
                Assert.True(await cluster[node].GetElementsAsync("{t}set") is ElementReadOutcome.Page { MayBeStale: false });
            }
        });

    [Fact]
    public void Reads_without_a_quorum_fail_unless_stale_reads_are_enabled() => TestCluster.Run(Five with { Set = null }, async cluster =>
        {
            foreach (var node in await FillAndCutAsync(cluster))
            {
                Assert.IsType<ReadOutcome.Unavailable>(await cluster[node].GetAsync("{t}string"));
                Assert.IsType<ElementReadOutcome.Unavailable>(await cluster[node].GetElementsAsync("{t}set"));
            }
        });

    [Fact]
    public void One_owner_never_says_that_a_key_does_not_exist() => TestCluster.Run(Five, async cluster =>
        {
            await cluster.PutAsync(0, "{t}deleted", "v", w: 3);
            await cluster[0].DeleteAsync("{t}deleted", new WriteOptions { W = 3 });
            await cluster.AskAsync(0, "sadd {t}emptied x");
            await cluster.AskAsync(0, "srem {t}emptied x");
            foreach (var node in await FillAndCutAsync(cluster))
            {
                foreach (var key in (string[])["{t}none", "{t}deleted", "{t}emptied"])
                {
                    Assert.IsType<ReadOutcome.Unavailable>(await cluster[node].GetAsync(key));
                    Assert.IsType<ElementReadOutcome.Unavailable>(await cluster[node].GetElementsAsync(key));
                }
            }
        });

    [Fact]
    public void An_owner_that_has_lost_the_record_does_not_answer() => TestCluster.Run(Five, async cluster =>
        {
            var side = await FillAndCutAsync(cluster);
            await cluster.Nodes[side[0]].Store.CorruptAsync("{t}string");
            foreach (var node in side)
            {
                Assert.IsType<ReadOutcome.Unavailable>(await cluster[node].GetAsync("{t}string"));
                Assert.Equal("CLUSTERDOWN", await AskAsync(cluster, node, "get {t}string"));
            }
        });

    [Fact]
    public void Strict_reads_and_whatever_builds_on_a_read_still_need_a_quorum() => TestCluster.Run(Five, async cluster =>
        {
            var side = await FillAndCutAsync(cluster);
            var elsewhere = cluster.KeyWhere(owners => side.All(owners.Contains));
            foreach (var node in side)
            {
                Assert.IsType<ReadOutcome.Unavailable>(await cluster[node].GetAsync("{t}string", new ReadOptions { Sloppy = false }));
                Assert.IsType<ReadOutcome.Unavailable>(await cluster[node].GetAsync("{t}string", new ReadOptions { R = 2 }));
                Assert.IsType<WriteOutcome.NotDone>(await cluster[node].UpdateAsync("{t}string", new Update.Append("w"u8.ToArray())));
                Assert.Equal("CLUSTERDOWN", await AskAsync(cluster, node, "spop {t}set"));
                Assert.Equal("CLUSTERDOWN", await cluster.ExecAsync(node, "smembers {t}set"));
                Assert.Equal("CLUSTERDOWN", await AskAsync(cluster, node, $"sunionstore {elsewhere} {{t}}set"));
                Assert.Equal("[x]", await AskAsync(cluster, node, $"sunion {elsewhere} {{t}}set"));
            }
        });

    [Fact]
    public void A_read_does_not_fail_for_an_absent_key_in_its_round() => TestCluster.Run(Five, async cluster =>
        {
            var node = (await FillAndCutAsync(cluster))[1];
            string[] requests = ["scard {t}set", "scard {t}none", "scard {t}set", "sadd {t}new x", "scard {t}set"];
            Assert.Equal(["1", "CLUSTERDOWN", "1", "1", "1"], await Task.WhenAll(requests.Select(each => AskAsync(cluster, node, each))));
        });

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    [InlineData(2)]
    public void Silent_owners_do_not_use_up_the_timeout(int owner) => TestCluster.Run(Five, async cluster =>
        {
            await cluster.PutAsync(0, "{t}string", "v", w: 3);
            var side = SideOf(cluster, owner);
            foreach (var (near, far) in side.SelectMany(near => Enumerable.Range(0, 5).Except(side).Select(far => (near, far))))
            {
                cluster.Cut(near, far, Passage.LoseRequest);
                cluster.Link(near, far).IsSilent = true;
            }

            foreach (var node in side)
            {
                var began = cluster.Time.GetTimestamp();
                Assert.Equal("v", await cluster.ReadAsync(node, "{t}string"));
                Assert.InRange(cluster.Time.GetElapsedTime(began), TimeSpan.Zero, TimeSpan.FromSeconds(2.1));
            }
        });

    [Fact]
    public void A_metric_counts_the_stale_answers()
    {
        using var meter = new Meter("test");
        TestCluster.Run(Five with { Meter = meter }, async cluster =>
        {
            await FillAndCutAsync(cluster, owner: Math.Max(0, Array.IndexOf(cluster.OwnersOf("{t}"), 0)));
            await cluster[0].GetAsync("{t}string");
            await cluster[0].GetAsync("{t}none");
            await AskAsync(cluster, 0, "smembers {t}set");
            Assert.Equal(2, MeterReading.Collect(meter).Heard["toystore.request.stale"]);
        });
    }

    private static int[] SideOf(TestCluster cluster, int owner) =>
        [cluster.OwnersOf("{t}")[owner], Enumerable.Range(0, 5).Except(cluster.OwnersOf("{t}")).First()];

    private static async Task<int[]> FillAndCutAsync(TestCluster cluster, int owner = 0)
    {
        await cluster.PutAsync(0, "{t}string", "v", w: 3);
        await cluster.AskAsync(0, "sadd {t}set x");
        await cluster.PassAsync(LogWorld.Settling);
        var side = SideOf(cluster, owner);
        cluster.Part(side);
        return side;
    }

    // As a client sends it: the node's own commands are never stale.
    private static async Task<string> AskAsync(TestCluster cluster, int node, string request) =>
        Asking.Text(await cluster.Nodes[node].Engine.Commands.RunAsync(new Operation([Asking.WordsOf(request)])));
}
