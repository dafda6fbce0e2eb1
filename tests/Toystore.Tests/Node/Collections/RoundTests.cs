using Toystore.Core;
using Toystore.Core.Versions;
using Toystore.Node;
using Toystore.Node.Collections;
using Toystore.Node.Commands;
using Toystore.Node.Peers.Messages;
using Toystore.Storage;
using Toystore.Tests.Node.Worlds;

namespace Toystore.Tests.Node.Collections;

/// <summary>Three nodes, N = 3, R = W = 2: what commands cost, and what they find after a failure.</summary>
public sealed class RoundTests
{
    private static readonly ClusterShape Three = new() { Level = ClusterLevel.Newest };

    private static readonly StoreKey Added = StoreKey.Data(new ElementRecords("{t}").KeyOf(new Element("b"u8, default)));

    private static string Members(int count) => string.Join(' ', Enumerable.Range(0, count));

    [Fact]
    public void An_add_writes_its_element_and_the_head_whatever_the_size_of_the_set() =>
        Run(
            async (cluster, owners) =>
            {
                Assert.Equal("3000", await cluster.AskAsync(0, $"sadd {{t}} {Members(3000)}"));
                await cluster.PassAsync(10);
                cluster.Fabric.Sent.Clear();
                Assert.Equal("1", await cluster.AskAsync(owners[0], "sadd {t} new"));
                Assert.Equal(
                    [2, 2],
                    cluster.Fabric.Sent.Select(sent => sent.Request).OfType<PeerRequest.StoreTogether>().Select(store => store.Each.Length)
                );
                Assert.DoesNotContain(cluster.Fabric.Sent, sent => sent.Request is PeerRequest.ScanElements or PeerRequest.Store);
            }
        );

    [Fact]
    public void Commands_that_come_while_a_round_runs_are_one_batch_in_their_order() =>
        Run(
            async (cluster, owners) =>
            {
                cluster.Nodes[owners[0]].Store.HoldWrites();
                cluster.Nodes[owners[1]].Store.HoldWrites();
                var pushes = Enumerable.Range(0, 20).Select(item => cluster.AskAsync(owners[2], $"rpush {{t}} {item}")).ToList();
                await cluster.PassAsync(10);
                cluster.Nodes[owners[0]].Store.ReleaseWrites();
                cluster.Nodes[owners[1]].Store.ReleaseWrites();
                Assert.Equal(Enumerable.Range(1, 20).Select(length => $"{length}"), await Task.WhenAll(pushes));
                Assert.Equal(
                    [1, 19],
                    cluster.Nodes[owners[1]].Store.Asked.Select(asked => asked.Batch.Elements()).Where(count => count > 0)
                );
                Assert.Equal($"[{Members(20)}]", await cluster.AskAsync(0, "lrange {t} 0 -1"));
            }
        );

    [Fact]
    public void A_transaction_is_one_batch_at_every_owner() =>
        Run(
            async (cluster, _) =>
            {
                await cluster.AskAsync(0, "rpush {t}from job");
                await cluster.PassAsync(10);
                cluster.Nodes.ForEach(node => node.Store.Asked.Clear());
                Assert.Equal("[job 1 WRONGTYPE]", await cluster.ExecAsync(1, "rpoplpush {t}from {t}to", "incr {t}count", "sadd {t}to x"));
                await cluster.PassAsync(10);
                Assert.All(cluster.Nodes, node =>
                    Assert.Equal(
                        5,
                        Assert.Single(node.Store.Asked, asked => asked.Batch.Changes[0].Key.Area == StoreArea.Data).Batch.Changes.Length
                    )
                );
            }
        );

    [Fact]
    public void A_first_owner_that_was_away_fetches_what_it_missed_before_it_answers() =>
        Run(
            async (cluster, owners) =>
            {
                await cluster.AskAsync(0, "rpush {t} a b c");
                await cluster.PassAsync(10);
                cluster.Part(owners[0]);
                Assert.Equal(["a", "3"], [await cluster.AskAsync(owners[1], "lpop {t}"), await cluster.AskAsync(owners[2], "rpush {t} d")]);
                cluster.Heal();
                Assert.Equal("[b c d]", await cluster.AskAsync(owners[0], "lpop {t} 5"));
            }
        );

    [Fact]
    public void An_element_that_all_disks_list_is_shown_before_its_arrival_is_noted() =>
        Run(
            async (cluster, owners) =>
            {
                await MissAsync(cluster, owners);
                var batch = new StoreBatch().Put(Added, await RecordAsync(cluster, owners[1]));
                await cluster.Nodes[owners[0]].Store.Kept.WriteAsync(batch, Durability.Fsync, CancellationToken.None);
                Assert.Equal("[a b]", await cluster.AskAsync(owners[0], "smembers {t}"));
            }
        );

    [Fact]
    public void Owners_whose_disks_list_more_slowly_than_a_request_may_take_are_waited_for() =>
        Run(
            async (cluster, owners) =>
            {
                await MissAsync(cluster, owners);
                cluster.Link(owners[1], owners[0]).Rule = cluster.Link(owners[2], owners[0]).Rule = static _ => Passage.Refuse; // no hints
                cluster.Link(owners[0], owners[1]).Rule = cluster.Link(owners[0], owners[2]).Rule = static request =>
                    request is PeerRequest.Rounds ? Passage.Refuse : Passage.Deliver; // and no exchanges
                cluster.Nodes[owners[1]].Store.Naming = cluster.Nodes[owners[2]].Store.Naming = () => cluster.PassAsync(3000);
                Assert.Equal("2", await cluster.AskAsync(owners[0], "scard {t}"));
            }
        );

    [Fact]
    public void An_element_of_a_new_collection_that_had_to_get_another_dot_is_removed_for_good() =>
        Run(
            async (cluster, owners) =>
            {
                var ahead = HybridTime.At(UnixTime.From(cluster.Time.GetUtcNow()) + TimeSpan.FromMinutes(1));
                await cluster.Nodes[owners[1]].Engine.Marks.RaiseAsync(ahead);
                await cluster.Nodes[owners[2]].Engine.Marks.RaiseAsync(ahead);
                Assert.Equal("2", await cluster.AskAsync(owners[0], "sadd {t} a b"));
                Assert.Contains(cluster.Fabric.Sent, sent => sent.Request is PeerRequest.Store);
                Assert.Equal("1", await cluster.AskAsync(owners[0], "srem {t} b"));
                Assert.True(RecordFormat.TryDecode(Added, await RecordAsync(cluster, owners[0]), out var removed, out _));
                Assert.False(removed.Has(ValueKind.Element));
            }
        );

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_rounds_own_write_is_read_again_only_if_a_load_began_before_the_disk_showed_it(bool isLoaded) =>
        Run(
            async (cluster, owners) =>
            {
                await cluster.AskAsync(0, "sadd {t} a b");
                await cluster.PassAsync(10);
                cluster.Nodes[owners[0]].Store.HoldWrites();
                Assert.Equal("1", await cluster.AskAsync(owners[0], "sadd {t} c"));
                Assert.Equal("1", await cluster.AskAsync(owners[0], "srem {t} b"));
                if (isLoaded)
                {
                    cluster.Nodes[owners[0]].Store.ReleaseWrites(count: 1);
                    cluster.Part(owners[0]); // alone it finds the head between the two writes, and begins a load
                    Assert.Equal("CLUSTERDOWN", await cluster.AskAsync(owners[0], "scard {t}"));
                    cluster.Heal();
                }

                cluster.Fabric.Sent.Clear();
                cluster.Nodes[owners[0]].Store.ReleaseWrites();
                await cluster.PassAsync(2000);
                Assert.Equal("[a c]", await cluster.AskAsync(owners[0], "smembers {t}"));
                Assert.Equal(isLoaded, cluster.Fabric.Sent.Any(static sent => sent.Request.Digests().Contains(Added.Key)));
            }
        );

    [Theory]
    [InlineData(3, "{t}0")]
    [InlineData(3, "{u}")]
    [InlineData(30, "{t}20")]
    public void A_batch_with_a_key_twice_or_of_two_slots_is_refused(int count, string last) =>
        Run(
            async (cluster, _) =>
            {
                var stores = Enumerable
                    .Range(0, count)
                    .Select(static index => $"{{t}}{index}")
                    .Append(last)
                    .Select(static key => new PeerRequest.Store(key, Container.Empty, Durability.Os, TellHigher: false, Completes: false));
                var (from, soon) = (cluster.Nodes[0], Deadline.After(TimeSpan.FromSeconds(1), cluster.Time));
                var batch = new PeerRequest.StoreTogether([.. stores]);
                var reply = await from.Network.CallAsync(
                    cluster.Nodes[1].Id,
                    from.Engine.Snapshot.Epoch,
                    batch,
                    soon,
                    CancellationToken.None
                );
                Assert.Contains("different keys in one slot", Assert.IsType<PeerReply.Failed>(reply).Detail, StringComparison.Ordinal);
            }
        );

    [Fact]
    public void A_scan_shows_each_element_that_stays_once() =>
        Run(
            async (cluster, owners) =>
            {
                await cluster.AskAsync(0, $"sadd {{t}} {Members(300)}");
                var (cursor, shown) = ("0", new List<string>());
                for (var page = 0; page == 0 || cursor != "0"; page++)
                {
                    if (page == 3)
                    {
                        cluster.Part(owners[0]); // the cursor holds at the next owner, too
                    }

                    var words = (await cluster.AskAsync(owners[1], $"sscan {{t}} {cursor} count 20")).Split(
                        ['[', ']', ' '],
                        StringSplitOptions.RemoveEmptyEntries
                    );
                    cursor = words[0];
                    shown.AddRange(words[1..].Where(static member => member[0] != 'x'));
                    await cluster.ExecAsync(owners[1], $"sadd {{t}} x{page} xx{page}", $"srem {{t}} x{page - 1}");
                }

                Assert.Equal(Enumerable.Range(0, 300), shown.Select(int.Parse).Order());
            }
        );

    [Fact]
    public void A_script_that_is_run_again_for_its_keys_pops_the_same_members() =>
        Run(
            async (cluster, owners) =>
            {
                await cluster.AskAsync(0, $"sadd {{t}} {Members(3000)}");
                cluster.Fabric.Sent.Clear();
                const string Source =
                    "for _, id in ipairs(redis.call('spop', KEYS[1], 10)) do redis.call('set', '{t}' .. id, 1) end return 1";
                Assert.Equal(Reply.One, await cluster.Nodes[owners[0]].Engine.Commands.RunAsync(Words.Of("eval", Source, 1, "{t}")));
                Assert.Equal(11, cluster.Fabric.Sent.Sum(static sent => sent.Request.Digests().Count()));
            }
        );

    // Each script learns the name of its second key from its first.
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void The_unnamed_keys_of_scripts_that_run_together_are_read_together(bool isTransaction) =>
        Run(
            async (cluster, owners) =>
            {
                const int Scripts = 30;
                const string Source =
                    "local id = redis.call('incr', KEYS[1]) return redis.call('rpush', redis.call('get', '{t}job' .. id), id) * id";
                var (ids, commands) = (Enumerable.Range(1, Scripts).ToList(), cluster.Nodes[owners[0]].Engine.Commands);
                await cluster.ExecAsync(0, [.. ids.Select(id => $"set {{t}}job{id} {{t}}log{id}")]);
                cluster.Link(owners[0], owners[1]).Delay = cluster.Link(owners[0], owners[2]).Delay = static () =>
                    TimeSpan.FromMilliseconds(10);
                var (began, script) = (cluster.Time.GetTimestamp(), Words.Of("eval", Source, 1, "{t}").Kept());
                var reply = isTransaction
                    ? await commands.RunAsync(new Job([.. ids.Select(_ => script)]) { IsTransaction = true })
                    : new Reply.Array(await Task.WhenAll(ids.ConvertAll(_ => commands.RunAsync(script).AsTask())));
                Assert.Equal($"[{string.Join(' ', ids)}]", Asking.Text(reply));
                Assert.InRange(cluster.Time.GetElapsedTime(began).TotalMilliseconds, 10, 10 * Scripts);
                Assert.Equal("[30 [30]]", await cluster.ExecAsync(0, "get {t}", "lrange {t}log30 0 -1"));
            }
        );

    [Fact]
    public void A_script_that_finds_keys_for_ever_is_ended_in_time_for_the_next_command() =>
        Run(
            async (cluster, owners) =>
            {
                cluster.Link(owners[0], owners[1]).Delay = cluster.Link(owners[0], owners[2]).Delay = static () =>
                    TimeSpan.FromMilliseconds(50);
                const string Source = "for i = 1, 1e9 do redis.call('get', '{t}' .. i) end";
                var script = cluster.Nodes[owners[0]].Engine.Commands.RunAsync(Words.Of("eval", Source, 1, "{t}"));
                Assert.Equal("1", await cluster.AskAsync(owners[0], "sadd {t} a"));
                Assert.Contains("KEYS", Assert.IsType<Reply.Error>(await script).Text, StringComparison.Ordinal);
            }
        );

    [Fact]
    public void A_script_that_has_met_a_key_of_another_slot_does_not_run_again_after_later_commands() =>
        Run(
            async (cluster, owners) =>
            {
                const string Source =
                    "if redis.call('exists', KEYS[1]) == 0 then redis.call('get', 'other') end redis.call('del', KEYS[1])";
                var script = cluster.Nodes[owners[0]].Engine.Commands.RunAsync(Words.Of("eval", Source, 1, "{t}"));
                Assert.Equal("1", await cluster.AskAsync(owners[0], "sadd {t} a"));
                Assert.Equal(Errors.CrossSlot, await script);
                Assert.Equal("[a]", await cluster.AskAsync(0, "smembers {t}"));
            }
        );

    [Fact]
    public void Nothing_is_popped_for_a_reply_that_does_not_pass_between_nodes() =>
        TestCluster.Run(new ClusterShape(Members: 2, N: 1, R: 1, W: 1) { Level = ClusterLevel.Newest }, async cluster =>
        {
            var other = cluster.Nodes[1 - cluster.OwnersOf("{t}")[0]].Engine.Commands;
            var item = new byte[15 << 20];
            for (var count = 1; count <= 7; count++)
            {
                Assert.Equal(Reply.Of(count), await other.RunAsync(Words.Of("rpush", "{t}", item)));
            }

            Assert.Equal(JobCodec.TooLarge, await other.RunAsync(Words.Of("lpop", "{t}", 7)));
            var first = other.RunAsync(Words.Of("llen", "{t}")); // the pops wait for it, and are one batch
            var pops = await Task.WhenAll(Enumerable.Range(0, 7).Select(_ => other.RunAsync(Words.Of("lpop", "{t}")).AsTask()).ToList());
            Assert.Equal(Reply.Of(7), await first);
            Assert.All(pops, pop => Assert.IsType<Reply.Bulk>(pop));
        });

    [Fact]
    public void Of_two_moves_of_a_member_to_other_slots_one_gets_it() =>
        Run(
            async (cluster, _) =>
            {
                await cluster.AskAsync(0, "sadd a m");
                var moves = await Task.WhenAll(cluster.AskAsync(0, "smove a b m"), cluster.AskAsync(1, "smove a c m"));
                Assert.Equal(["0", "1"], moves.Order(StringComparer.Ordinal));
                Assert.Equal(moves, (string[])[await cluster.AskAsync(2, "scard b"), await cluster.AskAsync(2, "scard c")]);
            }
        );

    [Fact]
    public void A_move_to_a_key_of_another_type_and_slot_leaves_its_source_alone() =>
        Run(
            async (cluster, _) =>
            {
                await cluster.ExecAsync(0, "rpush a 1", "pexpireat a 4102444800000");
                await cluster.AskAsync(0, "sadd b 1");
                Assert.Equal("WRONGTYPE", await cluster.AskAsync(0, "lmove a b left left"));
                Assert.Equal("4102444800000", await cluster.AskAsync(0, "pexpiretime a"));
            }
        );

    [Theory]
    [InlineData("sort {t}")]
    [InlineData("bitfield {t}s get u8 0")]
    [InlineData("georadius {t}g 0 0 1 km")]
    public void A_command_that_could_write_and_only_reads_needs_the_quorum_of_a_read(string request) =>
        Run(
            async (cluster, owners) =>
            {
                await cluster.AskAsync(0, "rpush {t} 1");
                cluster.Part(owners[0]);
                Assert.Equal("CLUSTERDOWN", await cluster.AskAsync(owners[0], request));
            }
        );

    [Fact]
    public void A_damaged_element_is_read_from_the_other_owners() =>
        Run(
            async (cluster, owners) =>
            {
                await cluster.AskAsync(0, "hset {t} a 1 b 2");
                await cluster.StopAsync(owners[0]);
                await cluster.StartAsync(owners[0]);
                await cluster.Nodes[owners[0]].Store.CorruptAsync(new ElementRecords("{t}").KeyOf(new Element("a"u8, default)));
                await cluster.PassAsync(10);
                Assert.Equal("[a=1 b=2]", await cluster.AskAsync(owners[0], "hgetall {t}"));
            }
        );

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_large_collection_is_loaded_by_a_scan_of_its_slot_unless_a_block_is_damaged(bool isDamaged) =>
        Run(
            async (cluster, owners) =>
            {
                await cluster.AskAsync(0, $"sadd {{t}} b {Members(7000)}");
                await cluster.AskAsync(0, "sadd {t}other x y");
                await cluster.StopAsync(owners[0]);
                await cluster.StartAsync(owners[0]);
                await cluster.PassAsync(10);
                var (store, listings) = (cluster.Nodes[owners[0]].Store, 0);
                store.Naming = () => Task.FromResult(listings++);
                if (isDamaged)
                {
                    store.SpoilBlockOf(Added.Key);
                }

                Assert.Equal("7001", await cluster.AskAsync(owners[0], "scard {t}"));
                Assert.Equal(isDamaged, listings > 1);
            }
        );

    [Fact]
    public void A_write_that_no_disk_takes_leaves_nothing_in_memory_either() =>
        Run(
            async (cluster, _) =>
            {
                await cluster.AskAsync(0, "sadd {t} a");
                cluster.Nodes.ForEach(node => node.Store.Rule = static _ => StoreWrite.Full);
                Assert.Equal("OOM", await cluster.AskAsync(1, "sadd {t} b"));
                Assert.Equal("[a]", await cluster.AskAsync(2, "smembers {t}"));
            }
        );

    [Fact]
    public void The_next_owner_runs_the_commands_while_the_disk_of_the_first_is_full() =>
        Run(
            async (cluster, owners) =>
            {
                await cluster.AskAsync(0, "rpush {t} a b");
                (cluster.Nodes[owners[0]].Store.Writable, cluster.Nodes[owners[0]].Store.Rule) = (StoreWrite.Full, static _ =>
                    StoreWrite.Full
                );
                Assert.Equal(
                    ["a", "[b]"],
                    [await cluster.AskAsync(owners[0], "lpop {t}"), await cluster.AskAsync(owners[0], "lrange {t} 0 -1")]
                );
            }
        );

    [Theory]
    [InlineData("del")]
    [InlineData("expire")]
    [InlineData("plain delete")]
    public void Nothing_of_a_collection_is_left_on_any_disk_once_the_floor_has_passed_its_end(string end) =>
        Run(
            async (cluster, _) =>
            {
                await cluster.AskAsync(0, $"sadd {{t}} {Members(1200)}");
                if (end == "plain delete")
                {
                    Assert.IsType<WriteOutcome.Done>(await cluster[1].DeleteAsync("{t}"));
                }
                else
                {
                    Assert.Equal("1", await cluster.AskAsync(1, end == "del" ? "del {t}" : "expire {t} 1"));
                }

                await cluster.PassAsync(600_000);
                Assert.Equal((0, 0, 0), (await cluster.RecordsAsync(0), await cluster.RecordsAsync(1), await cluster.RecordsAsync(2)));
            }
        );

    [Fact]
    public void A_collection_begins_empty_where_one_was_deleted_by_its_key_alone() =>
        Run(
            async (cluster, _) =>
            {
                await cluster.AskAsync(0, "sadd {t} a b");
                Assert.IsType<WriteOutcome.Done>(await cluster[1].DeleteAsync("{t}"));
                Assert.Equal("1", await cluster.AskAsync(2, "sadd {t} b"));
                await cluster.PassAsync(600_000);
                Assert.Equal(("[b]", 2), (await cluster.AskAsync(0, "smembers {t}"), await cluster.RecordsAsync(0)));
            }
        );

    [Fact]
    public void No_client_reads_or_writes_the_record_of_an_element() =>
        Run(
            async (cluster, _) =>
            {
                await cluster.AskAsync(0, "sadd {t} a");
                var record = new ElementRecords("{t}").KeyOf(new Element("a"u8, default));
                Assert.IsType<ReadOutcome.Invalid>(await cluster[0].GetAsync(record));
                Assert.IsType<WriteOutcome.Invalid>(await cluster[0].DeleteAsync(record));
                Assert.Equal(Errors.ReservedKey, await cluster.Nodes[0].Engine.Commands.RunAsync(Words.Of("del", record)));
                Assert.Equal("[a]", await cluster.AskAsync(0, "smembers {t}"));
            }
        );

    [Fact]
    public void A_cluster_whose_upgrade_is_not_finished_says_so() =>
        TestCluster.Run(Three with { Level = ClusterLevel.OfReplacing }, async cluster =>
        {
            var refused = Assert.IsType<Reply.Error>(await cluster.Nodes[0].Engine.Commands.RunAsync(Asking.WordsOf("sadd s a")));
            Assert.Contains("toystore cluster upgrade --finish", refused.Text, StringComparison.Ordinal);
            Assert.Equal(0, await cluster.RecordsAsync(0));
        });

    // The first owner has the set in memory, and misses its second member.
    private static async Task MissAsync(TestCluster cluster, int[] owners)
    {
        await cluster.AskAsync(0, "sadd {t} a");
        await cluster.PassAsync(10);
        cluster.Part(owners[0]);
        Assert.Equal("1", await cluster.AskAsync(owners[1], "sadd {t} b"));
        cluster.Heal();
    }

    private static async Task<ReadOnlyMemory<byte>> RecordAsync(TestCluster cluster, int node) =>
        (await cluster.Nodes[node].Store.Kept.GetAsync(Added, CancellationToken.None)).Bytes;

    private static void Run(Func<TestCluster, int[], Task> scenario) =>
        TestCluster.Run(Three, cluster => scenario(cluster, cluster.OwnersOf("{t}")));
}
