using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Node.Peers.Messages;
using Toystore.Node.Watching;
using Toystore.Tests.Node.Collections;
using Toystore.Tests.Node.Worlds;

namespace Toystore.Tests.Node.Watching;

/// <summary>Each expiry of a key or a field is announced once. Node 0 of five has the subscriber.</summary>
public sealed class ExpiryTests
{
    private static readonly WriteOptions LastWrite = new() { Policy = ConflictPolicy.LastWriteWins };

    [Fact]
    public void An_owner_that_returns_repeats_no_expiry() =>
        Run(
            async (cluster, key) =>
            {
                await cluster.StopAsync(3);
                var subscriber = await Subscriber.StartAsync(cluster);
                using var watcher = await TestWatcher.StartAsync(cluster, 0);
                await cluster.PassAsync(500); // the watch begins once node 3 has been tried
                await PutAsync(cluster, key, 1000);
                Assert.Equal("set expire expired", await subscriber.TakeAsync(10_000));
                Assert.Equal([$"written {key}", $"expired {key}"], await watcher.TakeAsync());
                await cluster.StartAsync(3);
                Assert.Equal("", await subscriber.TakeAsync(60_000));
                Assert.Empty(await watcher.TakeAsync());
            }
        );

    [Fact]
    public void A_subscriber_is_not_told_of_an_expiry_from_before_it_came() =>
        Run(
            async (cluster, key) =>
            {
                await cluster.StopAsync(3);
                await PutAsync(cluster, key, 1000);
                await cluster.PassAsync(5000);
                var subscriber = await Subscriber.StartAsync(cluster);
                await cluster.StartAsync(3);
                Assert.Equal("", await subscriber.TakeAsync(60_000));
            }
        );

    [Theory]
    [InlineData("set K 1 px 1010", null, "expired")]
    [InlineData("set K 1 px 1010", "put", "expired set")]
    [InlineData("set K 1 px 1010", "incr K", "expired incrby")]
    [InlineData("set K 1 px 1010", "rpush K a", "expired rpush")]
    [InlineData("set K 1 px 1010", "set K 2 nx px 20", "expired set expire expired")]
    [InlineData("sadd K a; pexpire K 1010", "sadd K b", "expired sadd")]
    [InlineData("sadd K a; pexpire K 1010", "put", "expired set")]
    [InlineData("hsetex K px 1010 fields 1 a 1", null, "hexpired del")]
    [InlineData("hsetex K px 1010 fields 1 a 1", "put", "hexpired del set")]
    [InlineData("hsetex K px 1010 fields 1 a 1", "hset K a 2", "hexpired del hset")]
    [InlineData("hset K a 1 b 2; hpexpire K 1010 fields 1 a", null, "hexpired")]
    [InlineData("hset K a 1 b 2; hpexpire K 1010 fields 1 a", "hset K a 2", "hexpired hset")]
    [InlineData("hset K a 1 b 2; hpexpire K 1010 fields 1 a", "hdel K b", "hexpired hdel del")]
    [InlineData("hset K a 1 b 2; hpexpire K 1010 fields 1 a", "del K", "hexpired del")]
    [InlineData("hsetex K px 1010 fields 1 a 1; hsetex K px 1300 fields 1 b 1", null, "hexpired hexpired del")]
    [InlineData("hset K a 1 b 2; hpexpire K 1010 fields 1 a; hpersist K fields 1 a", null, "")]
    public void An_expiry_is_announced_once_and_before_the_next_write(string before, string? next, string events) =>
        Run(
            async (cluster, key) =>
            {
                var subscriber = await Subscriber.StartAsync(cluster);
                await AskAsync(cluster, key, before);
                await subscriber.TakeAsync(1011); // between two ticks of the timers
                if (next == "put")
                {
                    await PutAsync(cluster, key, null);
                }
                else
                {
                    await AskAsync(cluster, key, next);
                }

                Assert.Equal(events, await subscriber.TakeAsync(600));
                Assert.Equal("", await subscriber.TakeAsync(20_000));
            }
        );

    [Fact]
    public void An_owner_that_has_missed_an_extension_causes_no_announcement() =>
        Run(
            async (cluster, key) =>
            {
                var subscriber = await Subscriber.StartAsync(cluster);
                await PutAsync(cluster, key, 1000);
                await cluster.PassAsync(10);
                Array.ForEach([0, 1, 2, 4], other =>
                    cluster.Link(other, 3).Rule = static request => request is PeerRequest.Watch ? Passage.Deliver : Passage.Refuse
                );
                await PutAsync(cluster, key, null);
                Assert.Equal("set expire set", await subscriber.TakeAsync(10_000));
            }
        );

    [Theory]
    [InlineData(true, 1)]
    [InlineData(false, 1)]
    [InlineData(true, 100_000)]
    public void A_watch_reports_the_expiry_of_a_field_that_was_written_before_it(bool hasPrefix, int valueBytes) =>
        Run(
            async (cluster, key) =>
            {
                await AskAsync(cluster, key, $"hset K a {new string('v', valueBytes)} b 2; hexpire K 5 fields 1 a");
                await cluster.StopAsync(1); // its first owner
                using var watcher = await TestWatcher.StartAsync(cluster, 0, hasPrefix ? $"{key}" : "");
                Assert.Empty(await watcher.TakeAsync(4000));
                Assert.Equal([$"written {key}"], await watcher.TakeAsync(1500));
            }
        );

    [Fact]
    public void More_keys_than_a_queue_holds_may_expire_in_one_moment()
    {
        var queue = new ExpiryQueue(capacity: 4);
        var end = new UnixTime(1000);
        var taken = new List<Key>();
        var keys = Enumerable.Range(0, 10).Select(static number => (Key)$"{number}").ToList();
        for ((UnixTime, Key)? from = (end, default); from is { } first && taken.Count <= keys.Count; from = queue.TakeDropped(end))
        {
            keys.FindAll(key => first.CompareTo((end, key)) <= 0).ForEach(key => queue.Add(key, end));
            taken.AddRange(queue.TakeDue(end, int.MaxValue));
        }

        Assert.Equal(keys, taken);
    }

    [Fact]
    public void An_expiry_that_was_evicted_is_not_announced_again()
    {
        var announced = new AnnouncedExpiries(capacity: 2);
        Assert.All([1, 2, 3, 4], moment => Assert.True(announced.TryAdd("k", new UnixTime(moment))));
        Assert.False(announced.TryAdd("k", new UnixTime(1)));
    }

    [Fact]
    public void An_update_has_the_events_of_its_redis_command() =>
        Run(
            async (cluster, key) =>
            {
                var subscriber = await Subscriber.StartAsync(cluster);
                var end = cluster.Time.GetUtcNow().AddHours(1);
                (Update, string)[] cases =
                [
                    (new Update.Swap(TestCluster.Value("1") with { ExpiresAt = end }), "set expire"),
                    (new Update.Swap(TestCluster.Value("2")) { KeepsExpiry = true }, "set"),
                    (new Update.Add(1), "incrby"),
                    (new Update.AddFraction(0.5m), "incrbyfloat"),
                    (new Update.Append("1"u8.ToArray()), "append"),
                    (new Update.Overwrite(0, "7"u8.ToArray()), "setrange"),
                    (new Update.Expire(null), "persist"),
                    (new Update.Expire(end), "expire"),
                    (new Update.Swap(null), "del"),
                ];
                foreach (var (update, events) in cases)
                {
                    Assert.IsType<WriteOutcome.Done>(await cluster[1].UpdateAsync(key, update, LastWrite));
                    Assert.Equal(events, await subscriber.TakeAsync(500));
                }
            }
        );

    [Theory]
    [InlineData(Passage.LoseReply, 1)]
    [InlineData(Passage.LoseReply, 2)]
    [InlineData(Passage.LoseRequest, 1)]
    [InlineData(Passage.LoseRequest, 2)]
    [InlineData(Passage.BreakAfter, 1)]
    [InlineData(Passage.BreakAfter, 2)]
    [InlineData(Passage.BreakBefore, 3)]
    public void A_poll_that_fails_neither_loses_nor_repeats_an_event(Passage failure, int failures) =>
        Run(
            async (cluster, key) =>
            {
                var subscriber = await Subscriber.StartAsync(cluster);
                await AskAsync(cluster, key, "hset K a 1 b 2");
                Assert.Equal("hset", await subscriber.TakeAsync(100));

                // The poll that waits at the leader brings hexpire. The next one would bring hexpired, and fails.
                var left = failures;
                cluster.Link(0, 1).Rule = request => request is PeerRequest.Watch && left-- > 0 ? failure : Passage.Deliver;
                await AskAsync(cluster, key, "hpexpire K 20 fields 1 a");
                await cluster.PassAsync(200);
                await AskAsync(cluster, key, "hset K c 3");
                Assert.Equal("hexpire hexpired hset", await subscriber.TakeAsync(20_000));
                Assert.True(left < 0);
            }
        );

    [Fact]
    public void A_subscriber_gets_the_events_of_a_plain_write_although_all_polls_time_out_once() =>
        Run(
            async (cluster, key) =>
            {
                var subscriber = await Subscriber.StartAsync(cluster);
                var links = Enumerable.Range(1, 4).Select(node => cluster.Link(0, node)).ToList();
                links.ForEach(static link =>
                    link.Rule = static request => request is PeerRequest.Watch ? Passage.LoseReply : Passage.Deliver
                );
                await cluster.PassAsync(1100);
                await PutAsync(cluster, key, 100);
                await cluster.PassAsync(500);
                cluster.Heal();
                Assert.Equal(["expire", "expired", "set"], (await subscriber.TakeAsync(20_000)).Split(' ').Order(StringComparer.Ordinal));
            }
        );

    private static void Run(Func<TestCluster, Key, Task> scenario) =>
        TestCluster.Run(LogWorld.Five, cluster => scenario(cluster, cluster.KeyOf(1, 2, 3)));

    private static async Task PutAsync(TestCluster cluster, Key key, int? lifetimeMs)
    {
        var end = lifetimeMs is { } ms ? cluster.Time.GetUtcNow().AddMilliseconds(ms) : default(DateTimeOffset?);
        Assert.IsType<WriteOutcome.Done>(await cluster[1].PutAsync(key, TestCluster.Value("v") with { ExpiresAt = end }, LastWrite));
    }

    private static async Task AskAsync(TestCluster cluster, Key key, string? requests)
    {
        foreach (var request in requests?.Split("; ") ?? [])
        {
            Assert.NotEqual("ERR", await cluster.AskAsync(1, request.Replace("K", $"{key}", StringComparison.Ordinal)));
        }
    }
}
