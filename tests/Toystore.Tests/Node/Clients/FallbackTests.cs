using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Node.Peers.Messages;
using Toystore.Node.Running;
using Toystore.Storage;
using Toystore.Tests.Node.Collections;
using Toystore.Tests.Node.Worlds;

namespace Toystore.Tests.Node.Clients;

/// <summary>Operations merge only without the log. Nodes 1, 2 and 3 own the first key, and 4, 0 and 1 the second.</summary>
public sealed class FallbackTests
{
    [Theory]
    [InlineData(1)] // with the first owner
    [InlineData(3)] // with another owner
    [InlineData(4)] // without an owner
    public void The_smaller_side_writes_at_once_and_counts_its_fallbacks(int neighbour) =>
        Run(
            async (cluster, key, _) =>
            {
                await cluster.CallAsync(0, $"sadd {key} a");
                await cluster.CallAsync(0, $"set {{{key}}}gone v");
                await cluster.PassAsync(LogWorld.Settling);
                Assert.Equal(0, FallbacksOf(cluster));
                cluster.Part(0, neighbour);
                var began = cluster.Time.GetTimestamp();
                string[] requests =
                [
                    $"sadd {key} b",
                    $"hset {{{key}}}h f v",
                    $"del {{{key}}}gone",
                    $"mset {{{key}}}x 1 {{{key}}}y 2",
                    $"incr {{{key}}}n",
                ];
                var found = neighbour == 4 ? "0" : "1"; // only an owner has the key that is deleted
                Assert.Equal(["1", "1", found, "OK", "CLUSTERDOWN"], await Task.WhenAll(requests.Select(cluster.SessionAt(0).CallAsync)));
                Assert.InRange(cluster.Time.GetElapsedTime(began).TotalMilliseconds, 0, 50);
                Assert.Equal(4, FallbacksOf(cluster));

                Assert.Equal("1", await cluster.CallAsync(2, $"sadd {key} c"));
                cluster.Heal();
                await cluster.PassAsync(20_000);
                Assert.Equal("[[a b c] [nil 1]]", await cluster.ExecAsync(2, $"smembers {key}", $"mget {{{key}}}gone {{{key}}}x"));
            }
        );

    [Fact]
    public void Commands_across_slots_run_in_steps_without_the_log() =>
        Run(
            async (cluster, key, other) =>
            {
                await cluster.CallAsync(0, $"mset {key} 0 {other} 0");
                await cluster.PassAsync(LogWorld.Settling);
                cluster.Part(1, 4);
                Assert.Equal("OK", await cluster.CallAsync(4, $"mset {key} 1 {other} 2"));
                Assert.Equal("1", await cluster.CallAsync(4, $"copy {other} {key} replace"));
                Assert.Equal("[2 2]", await cluster.CallAsync(4, $"mget {key} {other}"));
                Assert.Equal("CLUSTERDOWN", await cluster.CallAsync(4, $"rename {key} {other}"));
                Assert.Equal("2", await cluster.CallAsync(4, $"del {key} {other}"));
                Assert.Equal("1", await cluster.CallAsync(4, $"rpush {other} a"));
                Assert.Equal("CLUSTERDOWN", await cluster.CallAsync(4, $"lmpop 2 {other} {key} left"));
            }
        );

    [Fact]
    public void A_leader_that_is_cut_off_from_two_owners_causes_no_fallback() =>
        Run(
            async (cluster, key, _) =>
            {
                await cluster.CallAsync(4, $"sadd {key} a");
                await cluster.PassAsync(1000);
                cluster.Cut(0, 2);
                cluster.Cut(0, 3);
                Assert.Equal(("1", 0L), (await cluster.CallAsync(4, $"srem {key} a"), FallbacksOf(cluster)));
            }
        );

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public void Writes_go_on_while_one_owner_is_down_and_another_is_full(int full) =>
        Run(
            async (cluster, key, other) =>
            {
                await cluster.CallAsync(4, $"sadd {key} a");
                await cluster.PassAsync(1000);
                cluster.Part(3);
                cluster.Nodes[full].Store.Rule = static batch => batch.MakesRoom ? StoreWrite.Done : StoreWrite.Full;
                cluster.Nodes[full].Store.Writable = StoreWrite.Full;
                foreach (var member in (string[])["b", "c", "d"])
                {
                    Assert.Equal("1", await cluster.CallAsync(4, $"sadd {key} {member}"));
                }

                Assert.Equal("OK", await cluster.CallAsync(4, $"mset {{{key}}}x 1 {other} 2"));
                Assert.Equal("1", await cluster.CallAsync(4, $"incr {{{key}}}n"));
            }
        );

    [Fact]
    public void Voters_that_are_busy_cause_no_fallback() =>
        Run(
            async (cluster, key, _) =>
            {
                cluster.Refuse(static (request, _) => request is PeerRequest.RunBatch);
                Assert.Equal(("TRYAGAIN", 0L), (await cluster.CallAsync(4, $"sadd {key} a"), FallbacksOf(cluster)));
            }
        );

    [Fact]
    public void A_fallback_whose_reply_is_lost_is_not_run_again() =>
        Run(
            async (cluster, key, _) =>
            {
                cluster.Part(0, 1);
                cluster.Link(0, 1).Rule = static request => request is PeerRequest.Merge ? Passage.BreakAfter : Passage.Deliver;
                Assert.Equal("UNKNOWN", await cluster.CallAsync(0, $"rpush {key} a"));
                cluster.Heal();
                await cluster.PassAsync(20_000);
                Assert.Equal("[a]", await cluster.CallAsync(0, $"lrange {key} 0 -1"));
            }
        );

    [Theory]
    [InlineData(1)]
    [InlineData(4)]
    public void A_cluster_that_refuses_gives_Redis_clients_no_fallbacks_and_no_stale_reads(int neighbour) =>
        RunWith(WithoutMajority.Refuse, async (cluster, key, other) =>
        {
            await cluster.CallAsync(0, $"sadd {key} a");
            await cluster.PassAsync(LogWorld.Settling);
            cluster.Part(0, neighbour);
            string[] requests = [$"sadd {key} b", $"smembers {key}", $"get {key}", $"set {key} v", $"del {key}", $"mset {key} 1 {other} 1"];
            Assert.All(await Task.WhenAll(requests.Select(cluster.SessionAt(0).CallAsync)), static reply =>
                Assert.Equal("CLUSTERDOWN", reply)
            );
            Assert.Equal(("CLUSTERDOWN", 0L), (await cluster.CallAsync(0, $"get {other}"), FallbacksOf(cluster)));
            Assert.IsType<ElementWriteOutcome.Done>(await cluster[0].RemoveElementsAsync(key, ["a"u8.ToArray()]));
        });

    [Fact]
    public void Until_silent_voters_are_declared_dead_a_write_ends_as_unknown_within_two_timeouts() =>
        Run(
            async (cluster, key, _) =>
            {
                await cluster.CallAsync(0, $"sadd {key} a");
                cluster.Isolate(0, Passage.LoseRequest);

                var (reply, milliseconds) = await cluster.TimeAsync(() => cluster.CallAsync(0, $"sadd {key} b"));

                Assert.Equal("UNKNOWN", reply);
                Assert.InRange(milliseconds, 0, 4100);
            }
        );

    [Fact]
    public void A_transaction_of_writes_that_merge_goes_on_in_a_partition() =>
        Run(
            async (cluster, key, other) =>
            {
                cluster.Part(1, 4);
                string[] requests = [$"sadd {key} 2", $"sadd {other} 2", "mset x 1 y 2"];
                var transaction = new Operation([.. requests.Select(Asking.WordsOf)]) { IsTransaction = true };

                Assert.Equal("[1 1 OK]", Asking.Text(await cluster.SessionAt(1).RunAsync(transaction)));
            }
        );

    [Fact]
    public void A_key_whose_records_no_disk_takes_fails_alone() => LogWorld.Run(new ClusterShape(Members: 5, N: 5), async cluster =>
        {
            var keys = Enumerable.Range(0, 12).Select(index => cluster.KeyWhere(static owners => owners[0] == 0, $"k{index}:")).ToList();
            cluster.Part(0, 1);
            cluster.Nodes.ForEach(node =>
                node.Store.Rule = batch =>
                    batch.Changes.ToArray().Any(change => change.Key.Key == keys[3]) ? StoreWrite.Full : StoreWrite.Done
            );

            var replies = await Task.WhenAll(keys.Select(key => cluster.AskAsync(0, $"sadd {key} a")));

            Assert.Equal(keys.Select(key => key == keys[3] ? "OOM" : "1"), replies);
        });

    [Theory]
    [InlineData(null, "[secret [a] nil]")]
    [InlineData("unknown", "[TRYAGAIN TRYAGAIN nil]")]
    public void A_transaction_that_is_split_runs_its_scripts_and_listings_as_its_user(string? user, string replies) =>
        LogWorld.Run(async cluster =>
        {
            await cluster.PutAsync(0, "a", "secret");
            string[] requests = ["eval_ro return(redis.call('get',KEYS[1])) 1 a", "keys *", "get b"];
            var transaction = new Operation([.. requests.Select(Asking.WordsOf)]) { IsTransaction = true, User = user };

            await cluster.SessionAt(0).RunAsync(transaction);
            Assert.Equal(replies, Asking.Text(await transaction.RunAsPipeline!()));
        });

    [Fact]
    public void A_consumer_group_delivers_every_acknowledged_entry() =>
        Run(
            async (cluster, key, _) =>
            {
                await cluster.CallAsync(1, $"xgroup create {key} g 0 mkstream");
                var acknowledged = new List<string>();
                var delivered = "";
                Action[] faults = [() => cluster.Cut(1, 2), () => cluster.Part(0, 1), () => cluster.Part(2, 4), cluster.Heal];
                foreach (var (phase, fault) in faults.Index())
                {
                    fault();
                    await Task.WhenAll(ProduceAsync(1, phase), ProduceAsync(2, phase));
                    cluster.Heal();
                    await cluster.PassAsync(20_000);
                }

                Assert.Equal(30, acknowledged.Count); // all but those of the smaller sides
                Assert.All(acknowledged, entry => Assert.Contains(entry, delivered, StringComparison.Ordinal));

                async Task ProduceAsync(int node, int phase)
                {
                    foreach (var entry in Enumerable.Range(0, 5).Select(index => $"entry{node}{phase}{index}"))
                    {
                        if (await cluster.CallAsync(node, $"xadd {key} * f {entry}") != "CLUSTERDOWN")
                        {
                            acknowledged.Add(entry);
                        }

                        var read = await cluster.CallAsync(3, $"xreadgroup group g c streams {key} >");
                        delivered += read;
                        await cluster.PassAsync(2);
                    }
                }
            }
        );

    [Fact]
    public void A_side_without_a_copy_of_a_stream_refuses_entries_that_its_groups_would_miss() =>
        Run(
            async (cluster, key, _) =>
            {
                await cluster.CallAsync(1, $"xgroup create {key} g 0 mkstream");
                cluster.Part(0, 4);
                await cluster.PassAsync(10_000);
                Assert.Equal("CLUSTERDOWN", await cluster.CallAsync(0, $"xadd {key} * f v"));
                Assert.Equal("1", await cluster.CallAsync(0, $"sadd {{{key}}}set member"));
            }
        );

    private static long FallbacksOf(TestCluster cluster) => cluster.Nodes.Sum(static node => node.Engine.Counters.Fallbacks);

    private static void Run(Func<TestCluster, Key, Key, Task> scenario) => RunWith(WithoutMajority.Merge, scenario);

    private static void RunWith(WithoutMajority setting, Func<TestCluster, Key, Key, Task> scenario) =>
        LogWorld.Run(
            LogWorld.Five with
            {
                Settings = new ClusterSettings(CommandOrder.All, setting),
                Set = static options => options.StaleReads = true,
            },
            cluster => scenario(cluster, cluster.KeyOf(1, 2, 3), cluster.KeyOf(4, 0, 1))
        );
}
