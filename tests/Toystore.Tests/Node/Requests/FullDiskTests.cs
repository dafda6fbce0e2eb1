using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Storage;
using Toystore.Tests.Node.Collections;
using Toystore.Tests.Node.Worlds;

namespace Toystore.Tests.Node.Requests;

public sealed class FullDiskTests
{
    private static readonly ClusterShape WithCollections = new() { Level = ClusterLevel.Newest };

    [Fact]
    public void A_cluster_whose_disks_are_full_can_be_emptied() =>
        TestCluster.Run(async cluster =>
        {
            var key = cluster.KeyWhere(owners => owners[0] == 0);
            await cluster.PutAsync(0, key, "v");
            FillDisks(cluster);
            Assert.Equal(
                NotDoneReason.DiskFull,
                Assert.IsType<WriteOutcome.NotDone>(await cluster[1].PutAsync(key, TestCluster.Value("w"))).Reason
            );
            Assert.IsType<WriteOutcome.Done>(await cluster[1].DeleteAsync(key, new WriteOptions { Policy = ConflictPolicy.LastWriteWins }));
            Assert.IsType<ReadOutcome.NotFound>(await cluster[2].GetAsync(key));
        });

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    [InlineData(5)]
    public void Commands_that_only_remove_run_on_full_disks(int nodes) =>
        TestCluster.Run(WithCollections with { Members = nodes }, async cluster =>
        {
            await AskAsync(cluster, "sadd {t}set a b c; rpush {t}list a b c; hset {t}hash a 1; set {t}string v");
            FillDisks(cluster);
            Assert.Equal(
                "1; a; 1; 1; v",
                await AskAsync(cluster, "srem {t}set a; lpop {t}list; del {t}hash; expire {t}set 100; getdel {t}string")
            );
            Assert.Equal(
                "OOM; OOM; OOM; OOM; OOM",
                await AskAsync(cluster, "sadd {t}set d; lset {t}list 0 x; rpoplpush {t}list {t}other; rename {t}set {t}other; set {t}set v")
            );
            Assert.Equal("2; [b c]; 0", await AskAsync(cluster, "scard {t}set; lrange {t}list 0 -1; exists {t}hash {t}string {t}other"));
        });

    [Fact]
    public void A_pop_is_not_failed_by_a_push_in_its_round() => TestCluster.Run(WithCollections, async cluster =>
        {
            await cluster.AskAsync(0, "rpush {t} a b c");
            FillDisks(cluster);
            var asked = ((string[])["lpop {t}", "rpush {t} d", "lpop {t}", "rpush {t} e"]).Select(request => cluster.AskAsync(0, request));
            Assert.Equal(["a", "OOM", "b", "OOM"], await Task.WhenAll(asked));
        });

    [Theory]
    [InlineData(0)]
    [InlineData(2)]
    public void A_list_can_be_drained_while_one_owner_is_down_and_the_others_are_full(int position) =>
        TestCluster.Run(WithCollections, async cluster =>
        {
            var owners = cluster.OwnersOf("{t}");
            await cluster.AskAsync(0, "rpush {t} a b");
            await cluster.PassAsync(10);
            await cluster.StopAsync(owners[position]);
            await cluster.PassAsync(10);
            FillDisks(cluster);
            Assert.Equal("a", await cluster.AskAsync(owners[1], "lpop {t}"));
        });

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    [InlineData(2)]
    public void A_write_that_only_one_owner_had_room_for_does_not_keep_its_key_from_being_read_and_deleted(int position) =>
        TestCluster.Run(WithCollections, async cluster =>
        {
            var roomy = cluster.OwnersOf("k")[position];
            await cluster.PutAsync(0, "k", "old");
            await cluster.PassAsync(10);
            FillDisks(cluster, but: roomy);
            var lastWrite = new WriteOptions { Policy = ConflictPolicy.LastWriteWins };
            Assert.IsType<WriteOutcome.Unknown>(await cluster[roomy].PutAsync("k", TestCluster.Value("new"), lastWrite));
            Assert.Equal(
                ["old", "old", "old"],
                [await cluster.ReadAsync(0, "k"), await cluster.ReadAsync(1, "k"), await cluster.ReadAsync(2, "k")]
            );
            Assert.Equal("[old]", await cluster.ExecAsync(0, "get k"));
            if (position == 0)
            {
                Assert.Equal("CLUSTERDOWN", await cluster.ExecAsync(0, "getdel k"));
            }

            Assert.IsType<WriteOutcome.Done>(await cluster[1].DeleteAsync("k", lastWrite));
            Assert.IsType<ReadOutcome.NotFound>(await cluster[roomy].GetAsync("k"));
        });

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    [InlineData(2)]
    public void A_list_can_be_drained_after_pushes_that_only_one_owner_had_room_for(int position) =>
        TestCluster.Run(WithCollections, async cluster =>
        {
            await AskAsync(cluster, "rpush {t} a b c");
            FillDisks(cluster, but: cluster.OwnersOf("{t}")[position]);
            Assert.All((await AskAsync(cluster, "rpush {t} d; rpush {t} e")).Split("; "), reply =>
                Assert.Matches("^(UNKNOWN|OOM)$", reply)
            );
            Assert.Equal("[a b c]; a; b; c", await AskAsync(cluster, "lrange {t} 0 2; lpop {t}; lpop {t}; lpop {t}"));
        });

    private static async Task<string> AskAsync(TestCluster cluster, string requests)
    {
        var replies = new List<string>();
        foreach (var request in requests.Split("; "))
        {
            replies.Add(await cluster.AskAsync(replies.Count % cluster.Nodes.Count, request));
        }

        await cluster.PassAsync(10);
        return string.Join("; ", replies);
    }

    private static void FillDisks(TestCluster cluster, int but = -1)
    {
        foreach (var node in cluster.Nodes.Where((_, index) => index != but))
        {
            node.Store.Writable = StoreWrite.Full;
            node.Store.Rule = static batch =>
                batch.MakesRoom || batch.Changes[0].Key.Area == StoreArea.System ? StoreWrite.Done : StoreWrite.Full;
        }
    }
}
