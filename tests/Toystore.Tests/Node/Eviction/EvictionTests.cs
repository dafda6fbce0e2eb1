using Toystore.Commands;
using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Node.Eviction;
using Toystore.Node.Peers.Messages;
using Toystore.Queues;
using Toystore.Simulation.Worlds;
using Toystore.Storage;
using Toystore.Tests.Core.Placement;
using Toystore.Tests.Node.Collections;
using Toystore.Tests.Node.Worlds;

namespace Toystore.Tests.Node.Eviction;

/// <summary>Marked caches in a cluster (docs/protocols/eviction.md). Sizes are checked against the stores, not the estimate.</summary>
public sealed class EvictionTests
{
    private const int Size = 128 << 10;
    private const int Fill = Size / 1000; // about the number of keys that fit

    private static readonly string Value = new('v', 1000);
    private static readonly CacheMark Mark = new(0, "c:", Size);
    private static readonly ClusterShape Three = new() { Settings = new(CommandOrder.All, WithoutMajority.Merge) };

    [Theory]
    [InlineData(1, "set c:# $", "get c:#")]
    [InlineData(5, "set c:# $", "get c:#")]
    [InlineData(3, "set c:{tag}# $", "get c:{tag}#")]
    [InlineData(3, "hset c:# f $", "hget c:# f")]
    [InlineData(3, "rpush c:# $ $ $", "lindex c:# 2")]
    [InlineData(3, "set c:# $", "eval return(redis.call('get','c:#')) 1 other")]
    public void A_cache_that_is_written_ten_times_over_keeps_its_size_and_the_keys_that_are_read(int members, string write, string read) =>
        Run(Three with { Members = members }, cluster => OverfillAsync(cluster, write, read));

    [Theory]
    [InlineData(5, "set c:# $", "get c:#")]
    [InlineData(3, "rpush c:# $ $ $", "lindex c:# 2")]
    [InlineData(3, "set c:# $", "eval return(redis.call('get','c:#')) 1 other")]
    public void A_cache_behind_a_log_keeps_its_size_and_the_keys_that_are_read(int members, string write, string read) =>
        Run(Three with { Members = members }, cluster => OverfillAsync(cluster, write, read));

    [Fact]
    public void A_cache_with_more_keys_than_its_pool_holds_keeps_its_size_and_the_keys_that_are_read() =>
        Run(Three with { Seams = static seams => seams with { CacheMemory = new(PoolBytes: 4000) } }, static cluster =>
            OverfillAsync(cluster)
        );

    [Fact]
    public void With_regions_one_copy_counts_and_eviction_keeps_up_with_writers_at_the_voters() =>
        Run(ClusterShape.Of(new RegionPlan()), static async cluster =>
        {
            var began = cluster.Time.GetTimestamp();
            await WriteAsync(cluster, "set c:# $", 4 * Fill);
            Assert.InRange(cluster.Time.GetElapsedTime(began).TotalSeconds, 0, 2);
            Assert.InRange(await LiveBytesAsync(cluster), 0, 1.2 * Size);
            await cluster.PassAsync(3000);
            Assert.InRange(await LiveBytesAsync(cluster), 0.75 * Size, Size);
            Assert.InRange(Assert.Single(cluster.Nodes[3].Engine.Caches.Status()!).Bytes, 0.75 * Size, Size);
        });

    [Fact]
    public void With_regions_a_read_far_from_the_voters_is_a_use() => Run(ClusterShape.Of(new RegionPlan()), static async cluster =>
        {
            await WriteAsync(cluster, "set c:first# $", 2);
            await cluster.PassAsync(2000);
            await WriteAsync(cluster, "set c:old# $", 3 * Fill / 4);
            await cluster.PassAsync(2000);
            await SendAsync(cluster, 3, "get c:first#", 0);
            await cluster.PassAsync(2000);
            await WriteAsync(cluster, "set c:new# $", Fill / 2);
            await cluster.PassAsync(3000);
            Assert.Equal(("1", "0"), (await cluster.CallAsync(0, "exists c:first0"), await cluster.CallAsync(0, "exists c:first1")));
        });

    [Fact]
    public void Clocks_that_differ_change_nothing() => Run(Three, static cluster =>
        {
            cluster.Nodes[0].Clock.Ahead = TimeSpan.FromSeconds(2);
            cluster.Nodes[1].Clock.Ahead = TimeSpan.FromSeconds(4);
            return OverfillAsync(cluster);
        });

    [Theory]
    [InlineData(Passage.Refuse, "hset c:# f $", "hget c:# f")]
    [InlineData(Passage.Refuse, "rpush c:# $ $ $", "lindex c:# 2")]
    [InlineData(Passage.LoseRequest, "set c:# $", "get c:#")]
    [Slow]
    public void Values_are_freed_while_a_node_is_down(Passage passage, string write, string read) => Run(Three, async cluster =>
        {
            await WriteAsync(cluster, "set c:old# $", Fill);
            cluster.Crash(1);
            cluster.Isolate(1, passage);
            await OverfillAsync(cluster, write, read);
        });

    [Fact]
    public void A_new_mark_and_a_restart_find_the_stored_keys_and_evict_the_oldest() => Promptly.Run(Three, static async cluster =>
        {
            await WriteAsync(cluster, "set c:old# $", 2 * Fill);
            await cluster.PassAsync(1000);
            await WriteAsync(cluster, "rpush c:new# $ $ $", 20);
            Assert.DoesNotContain(cluster.Fabric.Sent, static sent => sent.Request is PeerRequest.Caches);
            var topology = await MarkAsync(cluster, Mark);
            var status = Assert.Single(cluster.Nodes[1].Engine.Caches.Status()!);
            Assert.InRange(status.Bytes, Size - 2000, Size);
            Assert.Equal(20, await CountAsync(cluster, "c:new#", 20));
            Assert.Equal((2 * Fill) - status.Evicted, await CountAsync(cluster, "c:old#", 2 * Fill));

            for (var node = 0; node < 3; node++)
            {
                await cluster.StopAsync(node);
                await cluster.StartAsync(node);
                cluster.Nodes[node].Engine.Follow(topology);
                await cluster.PassAsync(3000);
            }

            Assert.Equal(status.Bytes, cluster.Nodes[1].Engine.Caches.Status()![0].Bytes);
        });

    [Fact]
    public void Keys_that_expired_or_were_replaced_take_no_room_even_if_their_elements_cannot_be_purged() =>
        Run(Three, static async cluster =>
        {
            cluster.Crash(1);
            await WriteAsync(cluster, "rpush c:# $ $ $", 30);
            await WriteAsync(cluster, "pexpire c:# 5000", 30);
            await cluster.PutAsync(0, "c:0", "small");
            await cluster.PassAsync(8000);
            Assert.InRange(cluster.Nodes[0].Engine.Caches.Status()![0].Bytes, 1, 4000);
        });

    [Theory]
    [InlineData(true, "$")]
    [InlineData(false, "$")]
    [InlineData(false, "$$$$$$$$$$$$$$$$$$$$")]
    public void Expired_fields_take_no_room_and_leave_the_disk(bool isMarkedFirst, string value) => Promptly.Run(Three, async cluster =>
        {
            await MarkAsync(cluster, isMarkedFirst ? [Mark] : []);
            await WriteAsync(cluster, $"hset c:# stays 1 goes {value}", 5);
            await WriteAsync(cluster, "hpexpire c:# 8000 fields 1 goes", 5);
            await MarkAsync(cluster, Mark);
            Assert.InRange(cluster.Nodes[0].Engine.Caches.Status()![0].Bytes, 5000, Size);

            await cluster.PassAsync(8000);
            Assert.InRange(cluster.Nodes[0].Engine.Caches.Status()![0].Bytes, 1, 2000);
            Assert.Equal(0, await LiveBytesAsync(cluster));
            Assert.Equal(5, await CountAsync(cluster, "c:#", 5));
        });

    [Fact]
    public void A_key_counts_for_its_longest_prefix_alone_and_is_safe_once_that_is_unmarked() => Run(Three, static async cluster =>
        {
            await WriteAsync(cluster, "set c:inner:# $", 100);
            await MarkAsync(cluster, Mark, Mark with { Prefix = "c:inner:" });
            await WriteAsync(cluster, "set c:# $", 3 * Fill);
            Assert.Equal(100, await CountAsync(cluster, "c:inner:#", 100));

            await MarkAsync(cluster);
            await WriteAsync(cluster, "set c:# $", 3 * Fill);
            Assert.StartsWith("ERR", await cluster.AskAsync(0, $"{NodeCommands.Evict} c:0"), StringComparison.Ordinal);
            await cluster.PassAsync(3000);
            Assert.Equal(3 * Fill, await CountAsync(cluster, "c:#", 3 * Fill));
        });

    [Fact]
    public void The_backlog_counts_deleted_and_expired_records_until_they_are_purged() => TestCluster.Run(Three, static async cluster =>
        {
            await WriteAsync(cluster, "set k# v", 10);
            await WriteAsync(cluster, "del k#", 7);
            await WriteAsync(cluster, "set k# again", 2);
            await WriteAsync(cluster, "set e# v px 100", 3);
            await cluster[0].DeleteAsync("k9");
            await cluster.PassAsync(200);
            await cluster.StopAsync(2);
            await cluster.StartAsync(2);
            await cluster.PassAsync(2000);
            Assert.All(cluster.Nodes, static node => Assert.Equal(9, node.Engine.Caches.Purges.Backlog));

            await cluster.PassAsync(300_000);
            Assert.All(cluster.Nodes, static node => Assert.Equal(0, node.Engine.Caches.Purges.Backlog));
        });

    [Fact]
    public void Queues_locks_and_data_protection_keys_are_never_evicted() => TestCluster.Run(Three, static async cluster =>
        {
            string[] names = [new QueueKeys("mail").Jobs.ToString(), "lock:{7}:job", "data-protection-keys", "DataProtection-Keys"];
            await Task.WhenAll(names.Append("lock:other").Select(name => cluster.CallAsync(0, $"set {name} kept")));
            await MarkAsync(cluster, Mark with { Prefix = "" });
            await WriteAsync(cluster, "set c:# $", 3 * Fill);
            await cluster.PassAsync(3000);
            Assert.Equal("0", await cluster.CallAsync(0, "exists lock:other"));
            foreach (var name in names)
            {
                Assert.StartsWith("ERR", await cluster.AskAsync(0, $"{NodeCommands.Evict} {name}"), StringComparison.Ordinal);
                Assert.Equal("kept", await cluster.CallAsync(0, $"get {name}"));
            }
        });

    [Fact]
    [Slow]
    public void Slots_that_move_are_counted_once() => Run(Three with { Members = 4 }, static async cluster =>
        {
            await WriteAsync(cluster, "set c:old# $", 100);
            await cluster.PassAsync(2000);
            var before = cluster.Nodes[0].Engine.Caches.Status()![0];
            for (var step = cluster.Leaving(1); step?.Member(cluster.Nodes[1].Id) is not null; step = step.Step(step.AllDone()))
            {
                cluster.Nodes.ForEach(node => node.Engine.Follow(step));
                await cluster.PassAsync(20_000);
                var now = cluster.Nodes[0].Engine.Caches.Status()![0];
                Assert.InRange(now.Bytes, 0.98 * before.Bytes, 1.02 * before.Bytes);
                Assert.Equal(0, now.Evicted);
            }

            await OverfillAsync(cluster);
        });

    [Fact]
    [Slow]
    public void Without_a_majority_writes_go_on_and_the_cache_shrinks_afterwards() => Run(Three with { W = 1 }, static async cluster =>
        {
            cluster.Part(0);
            for (var key = 0; key < 2 * Fill; key++)
            {
                await cluster.PutAsync(0, $"c:{key}", Value);
            }

            Assert.Contains(cluster.Nodes[0].Log.Collector.GetSnapshot(), static line => line.Id.Id == 2400);
            cluster.Heal();
            await cluster.PassAsync(90_000);
            Assert.InRange(await LiveBytesAsync(cluster), Size / 2, Size);
        });

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [Slow]
    public void No_key_outside_a_cache_is_evicted_whatever_fails(int seed) => Run(Three with { Members = 4 }, async cluster =>
        {
            Key[] strings = ["c", "C:1", "b:c:1", "{c:1}s", "c;", Key.From(Databases.Join(1, "c:1"u8.ToArray()))];
            await Task.WhenAll(strings.Select(key => cluster.PutAsync(0, key, "kept")));
            await WriteAsync(cluster, "rpush {c:#} $ $ $", 10);
            var random = new Random(seed);
            for (var round = 0; round < 4; round++)
            {
                var topology = await MarkAsync(
                    cluster,
                    Mark,
                    new CacheMark(random.Next(2, 4), "", Size),
                    Mark with
                    {
                        Prefix = $"c:{round}",
                    }
                );
                var writing = WriteAsync(cluster, round % 2 == 0 ? "set c:# $" : "hset c:#h f $", 2 * Fill);
                await cluster.PassAsync(random.Next(30));
                var victim = random.Next(1, 4);
                cluster.Isolate(victim, random.Next(2) == 0 ? Passage.Refuse : Passage.LoseRequest);
                await Task.WhenAny(writing, cluster.PassAsync(random.Next(4000)));
                cluster.Crash(victim);
                cluster.Heal();
                await cluster.StartAsync(victim);
                cluster.Nodes[victim].Engine.Follow(topology);
                await writing;
            }

            await MarkAsync(cluster, Mark);
            await cluster.PassAsync(20_000);
            Assert.InRange(await LiveBytesAsync(cluster), Size / 2, Size);
            Assert.All(await Task.WhenAll(strings.Select(key => cluster.ReadAsync(0, key))), static text => Assert.Equal("kept", text));
            for (var key = 0; key < 10; key++)
            {
                Assert.Equal("3", await cluster.CallAsync(0, $"llen {{c:{key}}}"));
            }
        });

    private static void Run(ClusterShape shape, Func<TestCluster, Task> scenario) => TestCluster.Run(shape, async cluster =>
        {
            await MarkAsync(cluster, Mark);
            await scenario(cluster);
        });

    private static async Task<Topology> MarkAsync(TestCluster cluster, params CacheMark[] marks)
    {
        var last = cluster.Nodes[0].Engine.Snapshot.Topology;
        var next = last.Next().With(last.Settings with { Caches = marks.Aggregate(CacheMarks.None, static (all, mark) => all.With(mark)) });
        cluster.Nodes.ForEach(node => node.Engine.Follow(next));
        await cluster.PassAsync(3000);
        return next;
    }

    // Writes at the first node, while five keys are read at the last one.
    private static async Task OverfillAsync(TestCluster cluster, string write = "set c:# $", string read = "get c:#")
    {
        var hot = read.Replace("#", "hot#", StringComparison.Ordinal);
        await WriteAsync(cluster, write.Replace("#", "hot#", StringComparison.Ordinal), 5);
        var keys = Fill / write.Count(static letter => letter == '$');
        await WriteAsync(cluster, write, 10 * keys, async written =>
        {
            if (written % (keys / 5) == 0)
            {
                Assert.InRange(await LiveBytesAsync(cluster), 0, 1.2 * Size);
                await ReadHotAsync();
            }
        });
        await cluster.PassAsync(3000);
        Assert.InRange(await LiveBytesAsync(cluster), 0.75 * Size, Size);
        Assert.All(await ReadHotAsync(), static text => Assert.Equal(Value, text));

        Task<string[]> ReadHotAsync() =>
            Task.WhenAll(Enumerable.Range(0, 5).Select(key => SendAsync(cluster, cluster.Nodes.Count - 1, hot, key)));
    }

    // Keeps 64 writes under way, which is half of the cache.
    private static Task WriteAsync(TestCluster cluster, string request, int count, Func<int, Task>? afterEach = null)
    {
        var next = 0;
        return Task.WhenAll(
            Enumerable
                .Range(0, 64)
                .Select(async _ =>
                {
                    while (next < count)
                    {
                        var number = next++;
                        await SendAsync(cluster, 0, request, number);
                        await (afterEach?.Invoke(number) ?? Task.CompletedTask);
                    }
                })
        );
    }

    // Sends a request as an endpoint does, with a number for # and a value for $. A write takes at least a millisecond.
    private static async Task<string> SendAsync(TestCluster cluster, int node, string pattern, int number)
    {
        var text = pattern.Replace("#", $"{number}", StringComparison.Ordinal).Replace("$", Value, StringComparison.Ordinal);
        var request = Asking.WordsOf(text);
        using var ticket = cluster.Nodes[node].Engine.Caches.Begin(request.Command!, request);
        if (ticket is not null)
        {
            await ticket.WaitAsync();
            await cluster.PassAsync(1);
        }

        return await cluster.CallAsync(node, text);
    }

    private static async Task<int> CountAsync(TestCluster cluster, string pattern, int count) =>
        (await Task.WhenAll(Enumerable.Range(0, count).Select(key => SendAsync(cluster, 0, $"exists {pattern}", key)))).Count(
            static reply => reply == "1"
        );

    // Adds up the records of the cache that have a value at any running owner.
    private static async Task<long> LiveBytesAsync(TestCluster cluster)
    {
        var live = new Dictionary<Key, int>();
        var first = new StorePlace(StoreArea.Data, default);
        var last = new StorePlace(StoreArea.Data, new Slot(Slot.Count - 1));
        foreach (var node in cluster.Nodes.Where(static node => node.IsUp))
        {
            var page = await node.Store.Kept.ScanAsync(first, default, last, int.MaxValue, int.MaxValue, CancellationToken.None);
            foreach (
                var record in page.Records.Where(record => record.Bytes.Length > Value.Length && node.Engine.Snapshot.Owns(record.Key.Slot))
            )
            {
                if (CacheRecord.TryGetClientKey(record.Key.Key, out var key) && key.Span.StartsWith("c:"u8))
                {
                    live[record.Key.Key] = record.Bytes.Length;
                }
            }
        }

        return live.Values.Sum();
    }
}
