using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Node.Watching;
using Toystore.Simulation.Worlds;
using Toystore.Tests.Node.Collections;
using Toystore.Tests.Node.Worlds;

namespace Toystore.Tests.Node.Watching;

/// <summary>Watches in regions 80 ms apart (regions.md, rule 1). Nodes 0 to 2 are east, and the watcher is at node 3 in the west.</summary>
public sealed class RegionWatchTests
{
    private const int West = 3;

    private static readonly RegionPlan EastVotes = new();
    private static readonly RegionPlan AllVote = new(3, 3, 1) { Voting = ["east", "west", "north"], HasWitness = true };

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Each_write_is_reported_once_whichever_region_took_it(bool allVote) => Run(allVote ? AllVote : EastVotes, async cluster =>
        {
            using var watcher = await StartAsync(cluster, West);
            await cluster.PutAsync(0, "a", "v");
            await cluster.AskAsync(4, "incr b");
            await cluster.PutAsync(0, "local/east", "v");
            await cluster.PutAsync(4, "local/west", "v");
            Assert.Equal(["written a", "written b", "written local/east", "written local/west"], (await watcher.TakeAsync(5000)).Order());
        });

    [Fact]
    public void A_watch_of_local_keys_begins_in_a_cut_and_gets_the_other_regions_writes_afterwards() => Run(EastVotes, async cluster =>
        {
            await cluster.PutAsync(4, "local/before", "v");
            CutSilently(cluster);
            using var watcher = await TestWatcher.StartAsync(cluster, West, "local/", new() { IncludesPresentKeys = true });
            await cluster.PutAsync(0, "local/east", "v");
            await cluster.PutAsync(4, "local/west", "v");
            Assert.Equal(["reset", "written local/before", "written local/west"], await watcher.TakeAsync());
            Assert.Empty(await watcher.TakeAsync(10_000));

            cluster.Heal();
            Assert.Equal(["written local/east"], await watcher.TakeAsync(30_000));
        });

    [Fact]
    public void A_late_copy_in_another_group_is_not_reported_again() => Run(EastVotes, async cluster =>
        {
            using var watcher = await StartAsync(cluster, West);
            cluster.LinksBetween("east", "west").ForEach(static link => link.Rule = static _ => Passage.Refuse);
            await cluster.PutAsync(0, "a", "v");
            Assert.Equal(["written a"], await watcher.TakeAsync(10_000));
            cluster.Heal();
            Assert.Empty(await watcher.TakeAsync(30_000));
            Assert.True((await cluster.Nodes[West].Engine.Inspection.CopiesAsync("a")).Agree);
        });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_watch_of_all_keys_reports_local_ones_in_a_cut_and_misses_no_global_one(bool allVote) =>
        Run(allVote ? AllVote : EastVotes, async cluster =>
        {
            using var watcher = await StartAsync(cluster, West);
            cluster.Part(cluster.NodesIn("west"));
            await cluster.PassAsync(5000);
            await cluster.PutAsync(0, "east", "v");
            await cluster.PutAsync(4, "west", "v");
            await cluster.PutAsync(4, "local/k", "v");
            Assert.Equal(["written local/k"], await watcher.TakeAsync(5000));
            Assert.Equal(0, cluster.Nodes[West].Engine.Feed.Keys.Count);

            cluster.Heal();
            Assert.Equal(["written east", "written west"], (await watcher.TakeAsync(30_000)).Distinct().Order());
        });

    [Fact]
    public void A_cursor_resumes_a_watch_in_another_region() => Run(EastVotes, async cluster =>
        {
            var first = await StartAsync(cluster, 0);
            first.Dispose();
            await cluster.PutAsync(0, "a", "v");
            await cluster.PutAsync(0, "local/k", "v");
            await cluster.PassAsync(1000);
            using var second = await TestWatcher.StartAsync(cluster, West, options: new() { Cursor = first.Cursor });
            Assert.Equal(["written a", "written local/k"], (await second.TakeAsync(5000)).Order());
            Assert.NotNull(second.Cursor);
        });

    [Fact]
    public void A_watch_follows_a_prefix_that_becomes_local() => Run(EastVotes, async cluster =>
        {
            using var watcher = await StartAsync(cluster, West, "carts/");
            var change = cluster
                .Nodes[0]
                .Engine.Snapshot.Topology.Change([new TopologyChange.SetLocal("carts/", true)], ChangeConsent.None);
            cluster.FollowAll(Assert.IsType<ChangeOutcome.Made>(change).Next);
            cluster.Part(cluster.NodesIn("west"));
            await cluster.PutAsync(4, "carts/1", "v");
            Assert.Equal(["written carts/1"], await watcher.TakeAsync(5000));
        });

    [Fact]
    [Slow]
    public void A_watch_misses_nothing_while_the_voters_move_to_another_region() => RegionWorld.Run(EastVotes, async world =>
        {
            var written = new HashSet<Key>();
            var reported = new HashSet<Key>();
            _ = world.AtAsync(0, node =>
                node.Store.WatchAsync("k").OfType<WatchEvent.Written>().CountAsync(change => reported.Add(change.Key))
            );
            await world.Loop.PassAsync(TimeSpan.FromSeconds(1));
            await world.ChangeAsync(0, new TopologyChange.SetVoters(["west"]));
            var settling = world.SettleAsync();
            while (!settling.IsCompleted)
            {
                await WriteAsync();
            }

            await settling;
            await WriteAsync();
            await world.Loop.PassAsync(TimeSpan.FromSeconds(10));
            Assert.Equal(written.Order(), reported.Order());

            async Task WriteAsync()
            {
                Key key = $"k{written.Count}";
                Assert.IsType<WriteOutcome.Done>(await world.AtAsync(West, node => node.Store.PutAsync(key, TestCluster.Value("v"))));
                written.Add(key);
                await world.Loop.PassAsync(TimeSpan.FromMilliseconds(100));
            }
        });

    [Fact]
    public void Keyspace_events_of_all_regions_are_announced_once() => Run(EastVotes, async cluster =>
        {
            var listener = new Listener(wantsEvents: true);
            await cluster.Nodes[0].Engine.Feed.AddAsync(listener);
            await cluster[West].PutAsync("local/k", TestCluster.Value("v") with { ExpiresAt = cluster.Time.GetUtcNow().AddSeconds(3) });
            await cluster.PassAsync(500);
            await cluster.AskAsync(West, "sadd s x");
            await cluster.PassAsync(8000);
            Assert.Equal(["set local/k", "expire local/k", "sadd s", "expired local/k"], listener.Heard);
        });

    [Fact]
    public void A_cache_catches_up_on_local_keys_without_the_voters() => Run(EastVotes, async cluster =>
        {
            var (feed, listener) = await ListenAsync(cluster, West);
            CutSilently(cluster);
            await cluster.PutAsync(4, "local/k", "v");
            Assert.Equal(CatchUp.Complete, await feed.CatchUpAsync(onlyLocal: true));
            Assert.Equal(["changed local/k"], listener.Heard);
            Assert.Equal(CatchUp.Lagging, await feed.CatchUpAsync());
            Assert.Equal(CatchUp.Complete, await feed.CatchUpAsync(onlyLocal: true));
        });

    [Fact]
    public void A_cut_leaves_caches_at_the_voters_alone_and_tells_the_others_of_fallback_writes() => Run(EastVotes, async cluster =>
        {
            var (home, atHome) = await ListenAsync(cluster, 0);
            var (_, cutOff) = await ListenAsync(cluster, West);
            cluster.Part(cluster.NodesIn("west"));
            await cluster.PassAsync(5000);
            await cluster.PutAsync(4, "k", "v");
            await cluster.PassAsync(10);
            Assert.Equal(["gap", "unconfirmed k"], cutOff.Heard.Distinct());
            Assert.Equal(CatchUp.Complete, await home.CatchUpAsync());
            Assert.Empty(atHome.Heard);
        });

    private static void Run(RegionPlan plan, Func<TestCluster, Task> scenario) => TestCluster.Run(ClusterShape.Of(plan), async cluster =>
        {
            await cluster.PassAsync(2000);
            await scenario(cluster);
        });

    private static void CutSilently(TestCluster cluster)
    {
        foreach (var link in cluster.LinksBetween("east", "west").Concat(cluster.LinksBetween("west", "east")))
        {
            link.Rule = static _ => Passage.LoseRequest;
        }
    }

    private static async Task<TestWatcher> StartAsync(TestCluster cluster, int node, string prefix = "")
    {
        var watcher = await TestWatcher.StartAsync(cluster, node, prefix);
        Assert.Empty(await watcher.TakeAsync(500));
        Assert.NotNull(watcher.Cursor);
        return watcher;
    }

    private static async Task<(Feed Feed, Listener Listener)> ListenAsync(TestCluster cluster, int node)
    {
        var feed = cluster.Nodes[node].Engine.Feed;
        var listener = new Listener(wantsEvents: false);
        await feed.AddAsync(listener);
        await cluster.PassAsync(200);
        listener.Heard.Clear();
        return (feed, listener);
    }

    // Notes what a subscriber of keyspace events gets, or else what a client-side cache gets.
    private sealed class Listener(bool wantsEvents) : FeedListener(prefix: default)
    {
        public List<string> Heard { get; } = [];

        public override bool WantsEvents => wantsEvents;

        public override void Take(KeyEvent happened) => Heard.Add($"{happened.Name} {happened.Key}");

        public override void Take(WatchEvent.OfKey change) => Invalidate($"changed {change.Key}");

        public override void TakeUnconfirmed(Key key) => Invalidate($"unconfirmed {key}");

        public override void Follow(FeedStream stream) => Invalidate("gap");

        private void Invalidate(string cause) => Heard.AddRange(wantsEvents ? [] : [cause]);
    }
}
