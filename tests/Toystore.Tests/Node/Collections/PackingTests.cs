using Toystore.Core;
using Toystore.Core.Versions;
using Toystore.Node.Collections;
using Toystore.Storage;
using Toystore.Tests.Node.Worlds;
using static Toystore.Tests.Node.Collections.ThreeOwners;

namespace Toystore.Tests.Node.Collections;

/// <summary>Small collections in the record of their key. The rules are those of docs/protocols/packed.md.</summary>
public sealed class PackingTests
{
    private static readonly ClusterShape One = new(Members: 1, N: 1, R: 1, W: 1);
    private static readonly ClusterShape Three = new();
    private static readonly ClusterShape Five = new(Members: 5);
    private static readonly StoreKey Place = StoreKey.Data("{t}");
    private static readonly string Large = new('x', 2048);

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    public void A_hash_of_three_fields_with_a_kilobyte_and_an_expiry_is_one_record_until_it_is_swept(int nodes) =>
        Promptly.Run(nodes == 1 ? One : Three, async cluster =>
        {
            Assert.Equal("3", await cluster.AskAsync(0, $"hset {{t}} absexp -1 sldexp -1 data {Large[..1024]}"));
            Assert.Equal("1", await cluster.AskAsync(0, "expire {t} 10"));
            Assert.Equal($"[-1 {Large[..1024]}]", await cluster.AskAsync(0, "hmget {t} absexp data"));
            await AssertRecordsAsync(cluster, 1);
            Assert.All(cluster.Nodes, static node => Assert.Equal(0, node.Engine.CollectionBytes));
            await cluster.PassAsync(300_000);
            await AssertRecordsAsync(cluster, 0);
        });

    [Theory]
    [InlineData("sadd {t} a b; srem {t} a", 1, 1)]
    [InlineData("zadd {t} 1 a 2 b; zadd {t} 5 a", 2, 1)]
    [InlineData("rpush {t} a b; lpop {t}; rpush {t} c; lpop {t}", 1, 1)]
    [InlineData("xadd {t} 1-1 a b", 0, 2)]
    [InlineData("sadd {t} SIXTEEN", 16, 1)]
    [InlineData("sadd {t} SIXTEEN; sadd {t} a", 16, 2)]
    [InlineData("sadd {t} SIXTEEN a", 0, 18)]
    [InlineData("sadd {t} LARGE", 1, 1)]
    [InlineData("hset {t} a 1 b LARGE c 3", 2, 2)]
    [InlineData("hset {t} a 1 b LARGE; hset {t} a 2", 1, 2)]
    [InlineData("hset {t} a 1 b LARGE; hset {t} b 2 c 3", 1, 3)]
    [InlineData("hset {t} a 1 b 2; hexpire {t} 100 fields 1 b", 1, 2)]
    public void Rule_6_an_element_is_packed_if_it_fits(string writes, int packed, int records) => Promptly.Run(Three, async cluster =>
        {
            await AskAllAsync(cluster, 0, writes);
            await AssertRecordsAsync(cluster, records);
            Assert.Equal(packed, (await HeadRecordAsync(cluster, 0)).Packed.Count);
        });

    [Fact]
    public void A_hash_of_five_short_fields_is_a_small_record() => Promptly.Run(One, async cluster =>
        {
            await AskAllAsync(cluster, 0, "hset {t} name alice city berlin age 33 plan free visits 1024");
            Assert.InRange(ContainerCodec.SizeOf(await HeadRecordAsync(cluster, 0)), 1, 170);
        });

    [Fact]
    public void An_owner_stores_packed_hashes_in_as_few_batches_as_counters()
    {
        Assert.Equal(BatchesOf(static key => $"incr {key}"), BatchesOf(static key => $"hset {key} a 1 b 2"));

        static int BatchesOf(Func<string, string> write)
        {
            var batches = 0;
            Promptly.Run(Three, async cluster =>
            {
                var keys = Enumerable
                    .Range(0, 200)
                    .Select(static number => $"k{number}")
                    .Where(key => cluster.OwnersOf(key)[0] == 0)
                    .ToList();
                for (var pass = 0; pass < 2; pass++)
                {
                    cluster.Nodes[1].Store.Asked.Clear();
                    await Task.WhenAll(keys.Select(key => AskAllAsync(cluster, 0, write(key))));
                }

                batches = cluster.Nodes[1].Store.Asked.Count(static asked => asked.Batch.Changes is [{ Key.Area: StoreArea.Data }, ..]);
                Assert.InRange(batches, 1, keys.Count / 2);
            });
            return batches;
        }
    }

    [Fact]
    public void A_collection_with_records_keeps_them_until_it_is_created_again()
    {
        var limits = PackingLimits.None;
        Promptly.Run(One with { Seams = seams => seams with { Packing = limits } }, async cluster =>
        {
            await cluster.AskAsync(0, "hset {t} a 1 b 2");
            await cluster.StopAsync(0);
            limits = PackingLimits.Default;
            await cluster.StartAsync(0);
            Assert.Equal("[a=1 b=3 c=4]", await AskAllAsync(cluster, 0, "hset {t} b 3 c 4; hgetall {t}"));
            await AssertRecordsAsync(cluster, 4);
            await cluster.ExecAsync(0, "del {t}", "hset {t} a 5");
            await cluster.PassAsync(300_000);
            await AssertRecordsAsync(cluster, 1);
            Assert.Equal("[a=5]", await cluster.AskAsync(0, "hgetall {t}"));
        });
    }

    [Theory]
    [InlineData("hdel {t} a", "hset {t} e 5")]
    [InlineData("hdel {t} a c", "hset {t} a 5 c 6 e 7")]
    [InlineData("hdel {t} b", "hset {t} e 5 f LARGE g 6")]
    public void The_next_round_lists_a_hash_in_the_same_order(string removal, string write) => Promptly.Run(One, async cluster =>
        {
            await AskAllAsync(cluster, 0, "hset {t} a 1 b 2 c 3 d 4");
            var replies = await cluster.ExecAsync(0, removal, write.Replace("LARGE", Large, StringComparison.Ordinal), "hkeys {t}");
            Assert.EndsWith($" {await cluster.AskAsync(0, "hkeys {t}")}]", replies, StringComparison.Ordinal);
        });

    [Fact]
    public void A_field_keeps_its_place_when_it_is_written_again() =>
        Promptly.Run(Three, async cluster =>
            Assert.Equal("[c a b d]", await AskAllAsync(cluster, 0, "hset {t} c 1 a 1; hset {t} b 1; hset {t} d 2 c 2; hkeys {t}"))
        );

    [Theory]
    [InlineData("hdel {t} a", "hset {t} c LARGE", "hmget {t} a b", "[nil 2]")]
    [InlineData("hset {t} a LARGE", "hset {t} a new", "hstrlen {t} a", "3")]
    [InlineData("hset {t} a new", "hset {t} a LARGE", "hstrlen {t} a", "2048")]
    [InlineData("hset {t} a LARGE", "hset {t} a new", "hdel {t} a; hgetall {t}", "[b=2]")]
    [InlineData("hset {t} a new", "hset {t} a LARGE", "hdel {t} a; hgetall {t}", "[b=2]")]
    [InlineData("hset {t} a LARGE", "hset {t} a new", "hset {t} a 3; hgetall {t}", "[a=3 b=2]")]
    [InlineData("hset {t} c LARGE", "hset {t} d LARGE", "hlen {t}", "4")]
    [InlineData("hset {t} c 3", "hset {t} d 4", "hset {t} c 5 d 6; hmget {t} c d", "[5 6]")]
    public void Rule_5_packed_elements_and_records_merge_as_one_collection(string larger, string smaller, string after, string wanted) =>
        RunParted(
            async (cluster, owners, _) =>
            {
                await AskAllAsync(cluster, owners[0], larger);
                await AskAllAsync(cluster, owners[2], smaller);
                await HealAsync(cluster);
                Assert.Equal(wanted, await AskAllAsync(cluster, owners[0], after));
                await cluster.StopAsync(owners[0]);
                Assert.Equal(wanted, await cluster.AskAsync(owners[1], after.Split("; ")[^1]));
            }
        );

    [Fact]
    public void Rule_1_a_write_that_is_minted_again_gives_the_new_dot_only_to_its_own_elements() =>
        RunParted(
            async (cluster, owners, standIn) =>
            {
                var ahead = HybridTime.At(UnixTime.From(cluster.Time.GetUtcNow()) + TimeSpan.FromMinutes(1));
                await cluster.Nodes[standIn].Engine.Marks.RaiseAsync(ahead);
                await AskAllAsync(cluster, owners[0], "hdel {t} a");
                await AskAllAsync(cluster, owners[2], "hset {t} c 3");
                var record = await HeadRecordAsync(cluster, owners[2]);
                Assert.True(record is { Packed.Count: 3, Siblings: [var head] } && head.Dot.Time > ahead && record.Packed.Has(head.Dot));
                await HealAsync(cluster);
                Assert.Equal("[b=2 c=3]", await cluster.AskAsync(0, "hgetall {t}"));
            }
        );

    [Fact]
    public void Rule_7_deleted_records_do_not_show_when_the_collection_grows_again() =>
        RunParted(
            async (cluster, owners, _) =>
            {
                await AskAllAsync(cluster, owners[0], "hset {t} deleted LARGE");
                Assert.IsType<WriteOutcome.Done>(await cluster[owners[0]].DeleteAsync("{t}"));
                await AskAllAsync(cluster, owners[2], "hset {t} c LARGE");
                await HealAsync(cluster);
                Assert.Equal("[c]", await cluster.AskAsync(0, "hkeys {t}"));
            }
        );

    [Fact]
    public void Rule_8_without_a_vote_a_packed_element_is_dropped_only_after_its_record_is_stored() =>
        RunParted(
            async (cluster, owners, standIn) =>
            {
                cluster.Nodes[standIn].Store.Rule = static batch => batch.Elements() > 0 ? StoreWrite.Full : StoreWrite.Done;
                Assert.Equal("UNKNOWN", await cluster.AskAsync(owners[2], $"hset {{t}} a {Large}"));
                Assert.Equal(2, (await HeadRecordAsync(cluster, owners[2])).Packed.Count);
                cluster.Nodes[standIn].Store.Rule = static _ => StoreWrite.Done;
                Assert.Equal("0", await cluster.AskAsync(owners[2], $"hset {{t}} a {Large} b 3"));
                Assert.True(await HeadRecordAsync(cluster, owners[2]) is { Packed.Count: 1, Siblings.Length: 1 });
                await HealAsync(cluster);
                Assert.Equal($"[{Large} 3]", await cluster.AskAsync(0, "hmget {t} a b"));
            }
        );

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    public void Rule_9_only_a_write_that_adds_no_element_uses_the_reserve_of_a_full_disk(int nodes) =>
        Promptly.Run(nodes == 1 ? One : Three, async cluster =>
        {
            await AskAllAsync(cluster, 0, "rpush {t} a b");
            await FillDisksAsync(cluster);
            Assert.Equal("OOM", await cluster.AskAsync(0, "rpush {t} c"));
            Assert.Equal("[b]", await AskAllAsync(cluster, 0, "lpop {t}; expire {t} 100; lrange {t} 0 -1"));
        });

    [Theory]
    [InlineData(3, 0, 2)]
    [InlineData(15, 0, 2)]
    [InlineData(16, 2, 0)]
    [InlineData(40, 0, 2)]
    public void Rule_10_a_cart_keeps_its_items_if_one_side_extends_its_expiry_and_the_other_adds_too_late(
        int items,
        int extending,
        int adding
    ) => Promptly.Run(Five, async cluster =>
        {
            await AskAllAsync(cluster, 0, $"sadd {{t}} {Members(items)}; expire {{t}} 5");
            var (owners, _) = Part(cluster);
            await AskAllAsync(cluster, owners[extending], "expire {t} 9000");
            await cluster.PassAsync(6_000);
            Assert.Equal("[y z]", await AskAllAsync(cluster, owners[adding], "sadd {t} y; sadd {t} z; smembers {t}"));
            await cluster.PassAsync(300_000);
            await AskAllAsync(cluster, owners[adding], "srem {t} y");
            await HealAsync(cluster);
            Assert.Equal($"{items + 1}", await cluster.AskAsync(0, "scard {t}"));
        });

    [Fact]
    public void Rule_10_hidden_elements_go_with_the_first_write_after_the_floor_has_passed() => Promptly.Run(Three, async cluster =>
        {
            await AskAllAsync(cluster, 0, "sadd {t} old again; pexpire {t} 100");
            await cluster.PassAsync(200);
            await AskAllAsync(cluster, 0, "sadd {t} again");
            Assert.Equal(2, (await HeadRecordAsync(cluster, 0)).Packed.Count);
            await cluster.PassAsync(300_000);
            Assert.Equal("[again new]", await AskAllAsync(cluster, 0, "sadd {t} new; smembers {t}"));
            Assert.Equal(2, (await HeadRecordAsync(cluster, 0)).Packed.Count);
        });

    [Fact]
    public void Rule_10_a_key_that_is_written_all_the_time_drops_its_hidden_elements_too() => Promptly.Run(Three, async cluster =>
        {
            await AskAllAsync(cluster, 0, "hset {t} old 1; pexpire {t} 100");
            await cluster.PassAsync(200);
            for (var second = 0; second < 300; second++)
            {
                await AskAllAsync(cluster, 0, "hincrby {t} n 1");
                await cluster.PassAsync(1000);
                Assert.True(second > 2 || (await HeadRecordAsync(cluster, 0)).Packed.Count == 2);
            }

            Assert.Equal(1, (await HeadRecordAsync(cluster, 0)).Packed.Count);
        });

    [Fact]
    public void Rule_10_a_collection_that_is_deleted_and_created_in_one_round_keeps_nothing() => Promptly.Run(Three, async cluster =>
        {
            await AskAllAsync(cluster, 0, "sadd {t} a b");
            Assert.Equal("[1 1]", await cluster.ExecAsync(0, "del {t}", "sadd {t} c"));
            await cluster.PassAsync(10);
            Assert.Equal(1, (await HeadRecordAsync(cluster, 0)).Packed.Count);
        });

    [Fact]
    public void Rule_10_a_key_that_keeps_expiring_does_not_keep_growing() => Promptly.Run(Three, async cluster =>
        {
            for (var round = 0; round < 50; round++)
            {
                await AskAllAsync(cluster, 0, $"sadd {{t}} {round}; pexpire {{t}} 1");
            }

            Assert.InRange((await HeadRecordAsync(cluster, 0)).Packed.Count, 1, PackingLimits.Default.ElementsMax + 1);
        });

    [Theory]
    [InlineData("set {t} w", 1)]
    [InlineData("del {t}", 0)]
    public void Rule_9_packed_elements_stay_hidden_behind_a_concurrent_string_until_the_next_write(string write, int records) =>
        RunParted(
            async (cluster, owners, _) =>
            {
                await AskAllAsync(cluster, owners[2], "hset {t} c 3");
                Assert.Equal("OK", await cluster.AskAsync(owners[0], "set {t} v"));
                cluster.Heal();
                await cluster.PassAsync(300_000);
                Assert.Equal("v", await cluster.AskAsync(0, "get {t}"));
                Assert.True(await HeadRecordAsync(cluster, owners[0]) is { Packed.Count: 1, Siblings.Length: 2 });

                await AskAllAsync(cluster, owners[0], write);
                await cluster.PassAsync(300_000);
                foreach (var owner in owners)
                {
                    Assert.Equal(records, await cluster.RecordsAsync(owner));
                    Assert.True(records == 0 || await HeadRecordAsync(cluster, owner) is { Packed.Count: 0, Siblings.Length: 1 });
                }
            }
        );

    [Fact]
    public void A_stand_in_takes_a_write_whose_other_elements_are_below_its_mark() => Promptly.Run(Five, async cluster =>
        {
            await WriteLongAgoAsync(cluster);
            var (owners, _) = Part(cluster);
            Assert.Equal("1", await cluster.AskAsync(owners[2], "sadd {t} new"));
            await HealAsync(cluster);
            Assert.Equal("[new old]", await cluster.AskAsync(0, "smembers {t}"));
        });

    [Fact]
    public void An_owner_that_was_away_gets_a_write_whose_other_elements_are_below_the_mark() => Promptly.Run(Three, async cluster =>
        {
            await WriteLongAgoAsync(cluster);
            var owners = cluster.OwnersOf("{t}");
            await cluster.StopAsync(owners[2]);
            await AskAllAsync(cluster, owners[0], "sadd {t} new");
            await cluster.PassAsync(5000);
            await cluster.StartAsync(owners[2]);
            await cluster.PassAsync(20_000);
            Assert.Equal(2, (await HeadRecordAsync(cluster, owners[2])).Packed.Count);
        });

    [Fact]
    public void A_refused_write_leaves_a_collection_with_records_as_it_was() => Promptly.Run(One, async cluster =>
        {
            await AskAllAsync(cluster, 0, "hset {t} a 1 b 2 c LARGE");
            await FillDisksAsync(cluster);
            Assert.Equal("OOM", await cluster.AskAsync(0, $"hset {{t}} a 3 b {Large}"));
            Assert.Equal("[a=1 b=2]", await AskAllAsync(cluster, 0, "hdel {t} c; hgetall {t}"));
        });

    private static Task FillDisksAsync(TestCluster cluster)
    {
        foreach (var node in cluster.Nodes)
        {
            node.Store.Writable = StoreWrite.Full;
            node.Store.Rule = static batch => batch.MakesRoom ? StoreWrite.Done : StoreWrite.Full;
        }

        return cluster.PassAsync(1000);
    }

    // The delete gives the marks a reason to rise.
    private static async Task WriteLongAgoAsync(TestCluster cluster)
    {
        await AskAllAsync(cluster, 0, "sadd {t} old; sadd {t}other x; del {t}other");
        await cluster.PassAsync(300_000);
    }

    // The scenario gets the hash a=1 b=2, the owners, and the stand-in that is on the last owner's side.
    private static void RunParted(Func<TestCluster, int[], int, Task> scenario) => Promptly.Run(Five, async cluster =>
        {
            await AskAllAsync(cluster, 0, "hset {t} a 1 b 2");
            var (owners, standIn) = Part(cluster);
            await scenario(cluster, owners, standIn);
        });

    private static (int[] Owners, int StandIn) Part(TestCluster cluster)
    {
        var owners = cluster.OwnersOf("{t}");
        var standIn = Enumerable.Range(0, 5).Except(owners).First();
        cluster.Part(owners[2], standIn);
        return (owners, standIn);
    }

    private static Task HealAsync(TestCluster cluster)
    {
        cluster.Heal();
        return cluster.PassAsync(20_000);
    }

    // Runs commands that must not fail, and returns the last reply.
    private static async Task<string> AskAllAsync(TestCluster cluster, int node, string requests)
    {
        var reply = "";
        foreach (var request in requests.Replace("LARGE", Large, StringComparison.Ordinal).Split("; "))
        {
            reply = await cluster.AskAsync(node, request.Replace("SIXTEEN", Members(16), StringComparison.Ordinal));
            Assert.DoesNotMatch("^[A-Z]{3}", reply);
            await cluster.PassAsync(10);
        }

        return reply;
    }

    private static async Task AssertRecordsAsync(TestCluster cluster, int records)
    {
        await cluster.PassAsync(10);
        for (var node = 0; node < cluster.Nodes.Count; node++)
        {
            Assert.Equal(records, await cluster.RecordsAsync(node));
        }
    }

    private static async Task<Container> HeadRecordAsync(TestCluster cluster, int node)
    {
        var stored = await cluster.Nodes[node].Store.Kept.GetAsync(Place, CancellationToken.None);
        Assert.True(RecordFormat.TryDecode(Place, stored.Bytes, out var record, out _));
        return record;
    }
}
