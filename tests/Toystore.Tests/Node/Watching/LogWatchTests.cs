using Toystore.Core;
using Toystore.Node.Peers;
using Toystore.Node.Peers.Messages;
using Toystore.Node.Watching;
using Toystore.Tests.Node.Collections;
using Toystore.Tests.Node.Worlds;

namespace Toystore.Tests.Node.Watching;

/// <summary>Watches read the copies, which lag behind a log. Its leader is the first of five nodes, and has no copy of the key.</summary>
public sealed class LogWatchTests
{
    [Theory]
    [InlineData("set K 1")]
    [InlineData("rpush K a")]
    public void The_write_of_a_watched_key_is_reported_without_waiting_for_its_interval(string write) =>
        Run(
            async (cluster, key) =>
            {
                using var watcher = await TestWatcher.StartAsync(cluster, 4);
                await cluster.AskAsync(1, write.Replace("K", $"{key}", StringComparison.Ordinal));
                Assert.Equal([$"written {key}"], await watcher.TakeAsync());
            }
        );

    [Fact]
    public void A_write_from_outside_the_log_is_reported_only_once_a_read_shows_it() =>
        Run(
            static async (cluster, key) =>
            {
                await cluster.AskAsync(1, $"set {key} old");
                using var watcher = await TestWatcher.StartAsync(cluster, 4);
                cluster.Refuse(static (request, _) => request is PeerRequest.RunBatch(var batch) && batch.Span.IndexOf("toy.sync"u8) >= 0);
                await cluster.PutAsync(cluster.OwnersOf(key)[0], key, "new", w: 1);
                Assert.Empty(await watcher.TakeAsync());
                Assert.Equal("old", await cluster.AskAsync(4, $"get {key}"));

                cluster.Heal();
                Assert.Equal([$"written {key}"], (await watcher.TakeAsync(LogWorld.Settling)).Distinct());
                Assert.Equal("new", await cluster.AskAsync(4, $"get {key}"));
            }
        );

    [Fact]
    public void A_write_from_just_before_a_watch_is_no_change() =>
        Run(
            static async (cluster, key) =>
            {
                await cluster.AskAsync(1, $"set {key} 1");
                using var watcher = await TestWatcher.StartAsync(cluster, 4);
                Assert.Empty(await watcher.TakeAsync(LogWorld.Settling));
            }
        );

    [Fact]
    public void A_write_from_just_before_a_watch_is_among_the_present_keys() =>
        Run(
            static async (cluster, key) =>
            {
                await cluster.AskAsync(1, $"set {key} 1");
                using var watcher = await TestWatcher.StartAsync(cluster, 4, options: new() { IncludesPresentKeys = true });
                Assert.Equal(["reset", $"written {key}"], await watcher.TakeAsync());
            }
        );

    [Fact]
    public void A_catch_up_brings_a_write_that_is_still_on_its_way_to_the_owners() =>
        Run(
            static async (cluster, key) =>
            {
                using var watcher = await TestWatcher.StartAsync(cluster, 4);
                DelayRecords(cluster, milliseconds: 150);
                await cluster.AskAsync(1, $"set {key} 1");
                var feed = cluster.Nodes[4].Engine.Feed;
                Assert.Equal(CatchUp.Complete, await feed.CatchUpAsync());
                Assert.NotNull(feed.Keys.ReportedDigestOf(key));
            }
        );

    [Fact]
    public void A_catch_up_is_not_complete_if_the_leader_cannot_reach_the_owners() =>
        Run(
            static async (cluster, key) =>
            {
                var other = Enumerable.Range(1, 4).Except(cluster.OwnersOf(key)).Single();
                using var watcher = await TestWatcher.StartAsync(cluster, other);
                await cluster.AskAsync(other, $"set {key} 1");
                foreach (var owner in cluster.OwnersOf(key).Take(2))
                {
                    cluster.Cut(0, owner);
                    cluster.Link(0, owner).Believed = PeerState.Refusing;
                }

                Assert.Equal("OK", await cluster.CallAsync(other, $"set {key} 2"));
                Assert.Equal(CatchUp.Lagging, await cluster.Nodes[other].Engine.Feed.CatchUpAsync());
            }
        );

    [Theory]
    [InlineData(true)] // the owners' timers find the old expiry
    [InlineData(false)] // the owners get the first write when it has expired
    public void An_expiry_that_the_log_has_extended_is_not_announced_from_copies_that_lag(bool isStoredInTime) =>
        Run(
            async (cluster, key) =>
            {
                var subscriber = await Subscriber.StartAsync(cluster);
                using var watcher = await TestWatcher.StartAsync(cluster, 4);
                DelayRecords(cluster, isStoredInTime ? 0 : 900);
                await cluster.AskAsync(1, $"set {key} 1 px 300");
                await cluster.PassAsync(200);
                DelayRecords(cluster, 900);
                await cluster.AskAsync(1, $"persist {key}");
                Assert.Equal("set expire persist", await subscriber.TakeAsync(LogWorld.Settling));
                Assert.Equal([$"written {key}"], (await watcher.TakeAsync()).Distinct());
            }
        );

    [Theory]
    [InlineData(null, "set expire expired")]
    [InlineData("incr", "set expire expired incrby")]
    public void An_expiry_is_announced_once_and_before_the_next_write_even_if_the_copies_lag(string? write, string events) =>
        Run(
            async (cluster, key) =>
            {
                var subscriber = await Subscriber.StartAsync(cluster);
                DelayRecords(cluster, 900);
                await cluster.AskAsync(1, $"set {key} 1 px 300");
                await cluster.PassAsync(310);
                await (write is null ? Task.CompletedTask : cluster.AskAsync(1, $"{write} {key}"));
                Assert.Equal(events, await subscriber.TakeAsync(LogWorld.Settling));
            }
        );

    private static void Run(Func<TestCluster, Key, Task> scenario) =>
        LogWorld.Run(LogWorld.Five, cluster => scenario(cluster, cluster.KeyWhere(static owners => !owners.Contains(0))));

    private static void DelayRecords(TestCluster cluster, int milliseconds)
    {
        for (var owner = 1; owner < cluster.Nodes.Count; owner++)
        {
            cluster.Link(0, owner).DelayOf = request => TimeSpan.FromMilliseconds(request is PeerRequest.ToOwner ? milliseconds : 0);
        }
    }
}
