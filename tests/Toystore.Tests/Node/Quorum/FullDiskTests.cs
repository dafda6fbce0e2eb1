using Toystore.Core.Placement;
using Toystore.Storage;
using Toystore.Tests.Node.Collections;
using Toystore.Tests.Node.Worlds;

namespace Toystore.Tests.Node.Quorum;

public sealed class FullDiskTests
{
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
    public void Commands_that_only_remove_run_on_full_disks(int nodes) => TestCluster.Run(new ClusterShape(nodes), async cluster =>
        {
            await AskAsync(cluster, "sadd {t}set a b c; rpush {t}list a b c; hset {t}hash a 1; set {t}string v");
            FillDisks(cluster);
            await cluster.PassAsync(1000); // until the leader has heard of it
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

    [Theory]
    [InlineData(-1)]
    [InlineData(0)]
    [InlineData(2)]
    public void A_pop_is_not_failed_by_a_push_that_comes_with_it(int roomy) =>
        TestCluster.Run(async cluster =>
        {
            await AskAsync(cluster, "rpush {t} a b c d");
            FillDisks(cluster, but: roomy < 0 ? -1 : cluster.OwnersOf("{t}")[roomy]);
            await cluster.PassAsync(1000); // until the leader has heard of it
            Assert.Equal("OOM", await AskAsync(cluster, "rpush {t} e"));
            var asked = ((string[])["lpop {t}", "rpush {t} f", "lpop {t}", "rpush {t} g", "lpop {t}"]).Select(request =>
                cluster.AskAsync(0, request)
            );

            var replies = await Task.WhenAll(asked);
            Assert.Equal(["a", "b", "c"], [replies[0], replies[2], replies[4]]);
            Assert.All([replies[1], replies[3]], static reply => Assert.Equal("OOM", reply));
        });

    [Theory]
    [InlineData(0)]
    [InlineData(2)]
    public void A_list_can_be_drained_while_one_owner_is_down_and_the_others_are_full(int position) =>
        TestCluster.Run(async cluster =>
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
    public void A_write_that_only_one_owner_has_room_for_is_refused_and_its_key_can_be_read_and_deleted(int position) =>
        TestCluster.Run(async cluster =>
        {
            var roomy = cluster.OwnersOf("k")[position];
            await cluster.PutAsync(0, "k", "old");
            await cluster.PassAsync(10);
            FillDisks(cluster, but: roomy);
            await cluster.PassAsync(1000);
            var lastWrite = new WriteOptions { Policy = ConflictPolicy.LastWriteWins };
            Assert.IsType<WriteOutcome.NotDone>(await cluster[roomy].PutAsync("k", TestCluster.Value("new"), lastWrite));
            Assert.Equal(
                ["old", "old", "old"],
                [await cluster.ReadAsync(0, "k"), await cluster.ReadAsync(1, "k"), await cluster.ReadAsync(2, "k")]
            );
            Assert.Equal("[old]", await cluster.ExecAsync(0, "get k"));
            Assert.IsType<WriteOutcome.Done>(await cluster[1].DeleteAsync("k", lastWrite));
            Assert.IsType<ReadOutcome.NotFound>(await cluster[roomy].GetAsync("k"));
        });

    // With the last two, the only owner with room has to compare its elements with those of the others.
    public static TheoryData<int> Seeds => [.. Enumerable.Range(0, 10), 31, 144];

    // A disk near its reserve flips between full and writable. It finds that out when it refuses a write, in the middle of a round.
    [Theory]
    [MemberData(nameof(Seeds))]
    public void A_list_can_be_drained_in_whatever_way_the_disks_of_its_owners_have_filled(int seed) =>
        TestCluster.Run(async cluster =>
        {
            var random = new Random(seed);
            var done = new List<string>();
            var next = 0;
            for (var turn = 0; turn < 12; turn++)
            {
                await PushAsync();
                var store = cluster.Nodes[random.Next(3)].Store;
                var state = random.Next(3);
                store.Rule = state == 0 ? static _ => StoreWrite.Done : UnlessItNeedsRoom;
                store.Writable = state == 2 ? StoreWrite.Full : StoreWrite.Done;
            }

            var roomy = random.Next(4);
            cluster.Nodes.ForEach(node =>
            {
                node.Store.Writable = StoreWrite.Done;
                node.Store.Rule = static _ => StoreWrite.Done;
            });
            FillDisks(cluster, but: roomy);
            await PushAsync();
            var popped = new List<string>();
            while (popped.Count <= next && await cluster.AskAsync(popped.Count % 3, "lpop {t}") is var item and not "nil")
            {
                popped.Add(item);
            }

            Assert.Distinct(popped);
            Assert.Equal(done, popped.Intersect(done));

            async Task PushAsync()
            {
                for (var node = 0; node < 3; node++, next++)
                {
                    if (await cluster.AskAsync(node, $"rpush {{t}} {next}") is [>= '0' and <= '9', ..])
                    {
                        done.Add($"{next}");
                    }
                }

                Assert.Matches("^[0-9]+$", await cluster.AskAsync(0, "llen {t}"));
                await cluster.PassAsync(random.Next(2) * 10);
            }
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
            node.Store.Rule = UnlessItNeedsRoom;
        }
    }

    private static StoreWrite UnlessItNeedsRoom(StoreBatch batch) =>
        batch.MakesRoom || batch.Changes[0].Key.Area == StoreArea.System ? StoreWrite.Done : StoreWrite.Full;
}
