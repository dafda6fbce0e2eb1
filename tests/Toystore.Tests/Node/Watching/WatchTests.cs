using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Node.Peers.Messages;
using Toystore.Tests.Node.Collections;
using Toystore.Tests.Node.Worlds;

namespace Toystore.Tests.Node.Watching;

/// <summary>The rules of docs/protocols/watch.md, on five nodes. Node 0 has the watcher.</summary>
public sealed class WatchTests
{
    private static readonly WriteOptions LastWrite = new() { Policy = ConflictPolicy.LastWriteWins };

    [Fact]
    public void Each_write_of_the_prefix_is_reported_once_whichever_node_took_it() =>
        Run(async cluster =>
        {
            using var watcher = await TestWatcher.StartAsync(cluster, 0, "a");
            await cluster.PutAsync(1, "a1", "v");
            await cluster.PutAsync(2, "b1", "v");
            await cluster.AskAsync(3, "sadd a2 x y");
            await cluster.AskAsync(4, "incr a3");
            Assert.Equal(["written a1", "written a2", "written a3"], await watcher.TakeAsync());
            await cluster[3].DeleteAsync("a1");
            await cluster.AskAsync(3, "del a2");
            Assert.Equal(["deleted a1", "deleted a2"], await watcher.TakeAsync(10 * 60_000));
        });

    [Fact]
    public void A_key_expires_within_a_second_also_if_it_was_written_before_the_watch() =>
        Run(async cluster =>
        {
            var value = TestCluster.Value("v") with { ExpiresAt = cluster.Time.GetUtcNow().AddSeconds(5) };
            await cluster[1].PutAsync("early", value);
            await cluster[1].PutAsync("extended", value);
            using var watcher = await TestWatcher.StartAsync(cluster, 0);
            await cluster[1].PutAsync("late", value);
            await cluster[1].PutAsync("extended", TestCluster.Value("v"), LastWrite);
            Assert.Equal(["written extended", "written late"], (await watcher.TakeAsync(4800)).Order());
            Assert.Equal(["expired early", "expired late"], (await watcher.TakeAsync(1000)).Order());
            Assert.Empty(await watcher.TakeAsync(10 * 60_000));
        });

    [Fact]
    public void A_write_that_one_owner_has_is_reported_only_when_a_read_shows_it() =>
        Run(async cluster =>
        {
            var key = cluster.KeyOf(1, 2, 3);
            using var watcher = await TestWatcher.StartAsync(cluster, 0);
            Array.ForEach([2, 3], other => cluster.Link(1, other).Hold());
            var writing = cluster[1].PutAsync(key, TestCluster.Value("v"), new WriteOptions { Policy = ConflictPolicy.Siblings });
            Assert.Empty(await watcher.TakeAsync(100));
            cluster.Link(1, 2).Release();
            Assert.Equal([$"written {key}"], await watcher.TakeAsync());
            cluster.Link(1, 3).Release();
            await writing;
            Assert.Empty(await watcher.TakeAsync(5000));
        });

    [Fact]
    public void A_write_is_reported_although_only_one_owner_can_send_observations() =>
        Run(async cluster =>
        {
            var key = cluster.KeyOf(1, 2, 3);
            Array.ForEach([2, 3], other =>
                cluster.Link(0, other).Rule = static request => request is PeerRequest.Watch ? Passage.Refuse : Passage.Deliver
            );
            using var watcher = await TestWatcher.StartAsync(cluster, 0);
            await cluster.PutAsync(2, key, "v");
            Assert.Equal([$"written {key}"], await watcher.TakeAsync(400));
        });

    // Seed 27517537 found this, with a write that a stand-in had delivered.
    [Fact]
    public void A_read_shows_a_reported_write_although_its_owners_have_yet_to_bring_it_to_the_log() =>
        Run(async cluster =>
        {
            var key = cluster.KeyOf(1, 2, 3);
            await cluster.AskAsync(4, $"append {key} older");
            var context = TestCluster.ContextOf(await cluster[1].GetAsync(key));
            using var watcher = await TestWatcher.StartAsync(cluster, 4);
            await watcher.TakeAsync(1000);
            Array.ForEach([1, 2, 3], owner =>
                cluster.Link(owner, 0).DelayOf = static request => TimeSpan.FromSeconds(request is PeerRequest.RunBatch ? 1 : 0)
            );
            _ = cluster[1].PutAsync(key, TestCluster.Value("new"), new WriteOptions { Context = context, W = 2 }).AsTask();
            Assert.Equal([$"written {key}"], await watcher.TakeAsync(100));
            Assert.Equal("3", await cluster.AskAsync(4, $"strlen {key}"));
        });

    [Fact]
    public void Steady_quorum_writes_of_a_key_do_not_delay_its_events() =>
        Run(async cluster =>
        {
            var key = cluster.KeyOf(1, 2, 3);
            cluster.Link(4, 0).Distance = TimeSpan.FromMilliseconds(20); // the leader's answers lag behind the observations
            using var watcher = await TestWatcher.StartAsync(cluster, 4);
            ContextToken? context = null;
            for (var period = 0; period < 10; period++)
            {
                for (var write = 0; write < 20; write++)
                {
                    context = await cluster.PutAsync(1, key, "v", context, w: 2);
                    await cluster.PassAsync(10);
                }

                Assert.NotEmpty(await watcher.TakeAsync(0));
            }
        });

    [Fact]
    public void A_write_that_only_a_dead_owner_has_does_not_hide_later_writes_of_its_key() =>
        Run(async cluster =>
        {
            var key = cluster.KeyOf(1, 2, 3);
            using var watcher = await TestWatcher.StartAsync(cluster, 0);
            cluster.Crash(2);
            Array.ForEach([0, 3, 4], other => cluster.Link(1, other).Hold());
            _ = cluster[1].PutAsync(key, TestCluster.Value("lost"), new WriteOptions { Policy = ConflictPolicy.Siblings }).AsTask();
            Assert.Empty(await watcher.TakeAsync(100));
            cluster.Crash(1);
            await watcher.TakeAsync(5000);
            await cluster.AskAsync(0, $"set {key} later");
            Assert.Equal([$"written {key}"], await watcher.TakeAsync(10_000));
        });

    [Fact]
    public void A_cursor_does_not_pass_a_write_that_waits_for_its_read() =>
        Run(async cluster =>
        {
            var key = cluster.KeyOf(1, 2, 3);
            var first = await TestWatcher.StartAsync(cluster, 4);
            Array.ForEach([0, 1, 2, 3], other =>
                cluster.Link(4, other).Rule = request =>
                    request is PeerRequest.ReadDigest or PeerRequest.ReadContainer or PeerRequest.RunBatch
                    || (request is PeerRequest.Watch && other > 1)
                        ? Passage.Refuse
                        : Passage.Deliver
            );
            await cluster.PassAsync(60_000); // until the waiting polls have ended
            await cluster.PutAsync(2, key, "v");
            Assert.Empty(await first.TakeAsync(10 * 60_000));
            first.Dispose();
            using var second = await TestWatcher.StartAsync(cluster, 3, options: new() { Cursor = first.Cursor });
            Assert.Equal([$"written {key}"], await second.TakeAsync(1000));
        });

    [Fact]
    public void Keys_that_cannot_be_read_do_not_hold_up_one_that_can_be_read_again() =>
        Run(async cluster =>
        {
            var store = new PartlyReachable();
            var values = cluster.Nodes[0].Engine.Feed.ValuesFrom(store, memory: null);
            var changes = Enumerable.Range(0, 20).Select(static number => new WatchEvent.Written($"k{number}"));
            Assert.Equal(0, await ReadAsync(changes));
            store.Reachable = "k19";
            Assert.Equal(1, await ReadAsync([]) + await ReadAsync([]) + await ReadAsync([]));

            ValueTask<int> ReadAsync(IEnumerable<WatchEvent.OfKey> some) => values.ReadAsync(some, default).CountAsync();
        });

    [Fact]
    public void A_stalled_watcher_holds_one_large_value_and_all_that_it_holds_is_counted() =>
        Run(async cluster =>
        {
            var memory = new Account();
            var first = new TaskCompletionSource();
            var second = new TaskCompletionSource();
            using var watcher = await TestWatcher.StartAsync(cluster, 0, options: new() { IncludesValues = true, Memory = memory });
            watcher.Reading = first.Task;
            await cluster.PutAsync(1, "small", "v");
            await cluster.PassAsync(10);
            for (var number = 0; number < 8; number++)
            {
                await cluster.PutAsync(1, $"k{number}", new string('v', 100_000));
            }

            Assert.Single(await watcher.TakeAsync());
            Assert.InRange(memory.Bytes, 1000, 2000);
            watcher.Reading = second.Task;
            first.SetResult();
            Assert.Single(await watcher.TakeAsync());
            Assert.InRange(memory.Bytes, 101_000, 102_000);
            Assert.Equal(1, memory.Turns);
            second.SetResult();
            Assert.Equal(7, (await watcher.TakeAsync()).Length);
            Assert.Equal((0, 0), (memory.Bytes, memory.Turns));
        });

    [Fact]
    public void A_watcher_that_was_cut_off_catches_up() =>
        Run(async cluster =>
        {
            var key = cluster.KeyOf(1, 2, 3);
            using var watcher = await TestWatcher.StartAsync(cluster, 0);
            cluster.Isolate(0);
            await cluster.PassAsync(2000);
            await cluster.PutAsync(2, key, "v");
            Assert.Empty(await watcher.TakeAsync(5000));
            cluster.Heal();
            Assert.Equal([$"written {key}"], (await watcher.TakeAsync(5000)).Distinct());
        });

    [Fact]
    public void A_watch_resumes_at_another_node_with_the_deletes_that_it_has_missed() =>
        Run(async cluster =>
        {
            await cluster.PutAsync(1, "old", "v");
            await cluster.PutAsync(1, "gone", "v");
            var first = await TestWatcher.StartAsync(cluster, 0);
            await cluster.PassAsync(10 * 60_000);
            first.Dispose();
            await cluster[1].DeleteAsync("gone");
            await cluster.PutAsync(1, "new", "v");
            using var second = await TestWatcher.StartAsync(cluster, 3, options: new() { Cursor = first.Cursor, IncludesValues = true });
            Assert.Equal(["deleted gone", "written new v"], (await second.TakeAsync(1000)).Distinct().Order());
        });

    [Fact]
    public void A_resumed_watch_is_told_of_a_delete_that_was_purged_meanwhile() =>
        Run(async cluster =>
        {
            await cluster.PutAsync(1, "gone", "v");
            var first = await TestWatcher.StartAsync(cluster, 0);
            first.Dispose();
            await cluster[1].DeleteAsync("gone");
            await cluster.PassAsync(10 * 60_000);
            using var second = await TestWatcher.StartAsync(cluster, 3, options: new() { Cursor = first.Cursor });
            Assert.Equal(["deleted gone"], await second.TakeAsync(1000));
        });

    [Fact]
    public void A_cursor_from_before_a_purge_that_is_forgotten_gets_a_reset_and_the_present_keys() =>
        Run(async cluster =>
        {
            await cluster.PutAsync(1, "old", "v");
            await cluster.PutAsync(1, "gone", "v");
            var first = await TestWatcher.StartAsync(cluster, 0);
            first.Dispose();
            await cluster[1].DeleteAsync("gone");
            await cluster.PassAsync(10 * 60_000);
            await cluster.StopAsync(3);
            await cluster.StartAsync(3);
            await cluster.PassAsync(5000);
            using var second = await TestWatcher.StartAsync(cluster, 3, options: new() { Cursor = first.Cursor });
            Assert.Equal(["reset", "written old"], await second.TakeAsync(1000));
        });

    [Fact]
    public void A_watcher_that_does_not_read_loses_its_queue_and_no_key() =>
        Run(async cluster =>
        {
            var keys = Enumerable.Range(0, 8200).Select(static number => $"{number}".PadRight(Key.BytesMax, '.')).ToList();
            using var watcher = await TestWatcher.StartAsync(cluster, 4);
            var reads = new TaskCompletionSource();
            watcher.Reading = reads.Task;
            foreach (var some in keys.Chunk(100))
            {
                await Task.WhenAll(some.Select(key => cluster.PutAsync(1, key, "v")));
                await cluster.PassAsync(1);
            }

            cluster.Fabric.Sent.Clear();
            reads.SetResult();
            Assert.Equal(keys.Count, (await watcher.TakeAsync(5000)).Distinct().Count());
            Assert.Contains(cluster.Fabric.Sent, static sent => sent.Request is PeerRequest.ReadDigest or PeerRequest.RunBatch);
        });

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_watch_of_a_prefix_walks_through_a_store_only_if_that_has_no_index_of_names(bool hasNames) =>
        TestCluster.Run(async cluster =>
        {
            var value = TestCluster.Value("v") with { ExpiresAt = cluster.Time.GetUtcNow().AddSeconds(5) };
            foreach (var key in Enumerable.Range(0, 1100).Select(static number => $"a{number}").Append("b"))
            {
                await cluster[1].PutAsync(key, value);
            }

            cluster.Nodes.ForEach(node => node.Store.IsInOrder = hasNames);
            var pages = cluster.Nodes.Sum(static node => node.Store.Pages);
            using var watcher = await TestWatcher.StartAsync(cluster, 0, "a", new() { IncludesPresentKeys = true });
            Assert.Equal(1 + 1100, (await watcher.TakeAsync(200)).Length);
            Assert.Equal(hasNames, pages == cluster.Nodes.Sum(static node => node.Store.Pages));
            Assert.Equal(1100, (await watcher.TakeAsync(6000)).Length);
        });

    [Fact]
    public void A_watch_of_keys_that_are_watched_already_reads_nothing() =>
        Run(async cluster =>
        {
            await cluster.AskAsync(1, "set ab 1 ex 1000");
            using var first = await TestWatcher.StartAsync(cluster, 0, "a");
            await cluster.PassAsync(200);
            var reads = 0;
            cluster.Nodes.ForEach(node => node.Store.Naming = node.Store.Paging = () => Task.FromResult(reads++));
            (await TestWatcher.StartAsync(cluster, 1, "ab")).Dispose();
            await cluster.PassAsync(200);
            Assert.Equal(0, reads);
        });

    [Fact]
    public void A_watch_gets_its_expiries_although_a_wider_one_leaves_while_their_timers_are_loaded() =>
        TestCluster.Run(async cluster =>
        {
            for (var number = 0; number < 1100; number++)
            {
                await cluster.PutAsync(1, $"a{number}", "v");
            }

            await cluster[1].PutAsync("ab", TestCluster.Value("v") with { ExpiresAt = cluster.Time.GetUtcNow().AddSeconds(2) });
            var disks = new TaskCompletionSource();
            cluster.Nodes.ForEach(node => node.Store.Naming = () => disks.Task);
            var wider = await TestWatcher.StartAsync(cluster, 0, "a");
            using var watcher = await TestWatcher.StartAsync(cluster, 0, "ab");
            wider.Dispose();
            await watcher.TakeAsync(100);
            disks.SetResult();
            Assert.Equal(["expired ab"], await watcher.TakeAsync(3000));
        });

    [Fact]
    public void Nothing_is_sent_once_the_last_watcher_has_left() =>
        Run(async cluster =>
        {
            (await TestWatcher.StartAsync(cluster, 0)).Dispose();
            await cluster.PassAsync(100);
            cluster.Fabric.Sent.Clear();
            await cluster.PutAsync(1, "a", "v");
            await cluster.PassAsync(5000);
            Assert.DoesNotContain(cluster.Fabric.Sent, static sent => sent.Request is PeerRequest.Watch);
            Assert.All(cluster.Nodes, static node => Assert.Equal(0, node.Engine.Streams.Count));
        });

    [Fact]
    public void A_cursor_of_another_prefix_is_refused() =>
        Run(async cluster =>
        {
            using var first = await TestWatcher.StartAsync(cluster, 0, "a");
            using var second = await TestWatcher.StartAsync(cluster, 0, "b", new() { Cursor = first.Cursor });
            Assert.Contains("another prefix", second.Problem?.Message, StringComparison.Ordinal);
        });

    [Fact]
    public void A_watch_catches_up_on_more_keys_than_the_owners_read_at_once() =>
        Run(async cluster =>
        {
            var keys = Enumerable.Range(0, 30).Select(index => $"{{{cluster.KeyOf(1, 2, 3)}}}{index:00}").ToList();
            var first = await TestWatcher.StartAsync(cluster, 0);
            first.Dispose();
            foreach (var key in keys)
            {
                await cluster.PutAsync(1, key, "v");
            }

            for (var other = 1; other < 5; other++)
            {
                var readsAt = new List<long>();
                cluster.Link(0, other).Delay = static () => TimeSpan.FromMilliseconds(1);
                cluster.Link(0, other).Rule = request =>
                {
                    if (request is PeerRequest.Watch or PeerRequest.Rounds)
                    {
                        return Passage.Deliver;
                    }

                    readsAt.Add(cluster.Time.GetTimestamp());
                    return readsAt.Count > 4 && readsAt[^5] == readsAt[^1] ? Passage.Overload : Passage.Deliver;
                };
            }

            using var second = await TestWatcher.StartAsync(cluster, 0, options: new() { Cursor = first.Cursor });
            Assert.Equal(keys.Select(static key => $"written {key}"), (await second.TakeAsync(5000)).Distinct().Order());
        });

    [Fact]
    public void A_watch_ends_when_its_node_stops() =>
        Run(async cluster =>
        {
            using var watcher = await TestWatcher.StartAsync(cluster, 0);
            await cluster.StopAsync(0);
            await cluster.PassAsync(10);
            Assert.True(watcher.Problem?.IsTransient);
        });

    private static void Run(Func<TestCluster, Task> scenario) => TestCluster.Run(LogWorld.Five, scenario);

    private sealed class Account : IWatcherMemory, IDisposable
    {
        public long Bytes { get; private set; }

        public int Turns { get; private set; }

        public void Add(long bytes) => Bytes += bytes;

        public ValueTask<IDisposable> ReserveAsync(long bytes, CancellationToken cancellationToken)
        {
            Turns++;
            return new(this);
        }

        public void Dispose() => Turns--;
    }

    private sealed class PartlyReachable() : DelegatingToystore(new InMemoryToystore())
    {
        public Key Reachable { get; set; } = "none";

        public override ValueTask<ReadOutcome> GetAsync(
            Key key,
            ReadOptions? options = null,
            CancellationToken cancellationToken = default
        ) => key == Reachable ? base.GetAsync(key, options, cancellationToken) : new(new ReadOutcome.Unavailable(2, 1, "cut off"));
    }
}
