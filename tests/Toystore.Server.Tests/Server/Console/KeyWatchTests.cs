using Toystore.Server.Console;
using Toystore.Tests.Node.Worlds;

namespace Toystore.Tests.Server.Console;

public sealed class KeyWatchTests
{
    private static readonly ClusterShape Five = new(Members: 5);

    [Fact]
    public void Changes_are_told_whichever_node_took_them() => TestCluster.Run(Five, async cluster =>
        {
            await cluster[0].PutAsync("user:1", TestCluster.Value("one"));
            await cluster[0].PutAsync("user:2", TestCluster.Value("two"));
            await cluster[0].PutAsync("user:3", TestCluster.Value("three") with { ExpiresAt = cluster.Time.GetUtcNow().AddSeconds(2) });
            var watch = new KeyWatch(cluster[4], "user:"u8.ToArray(), isOne: false, cluster.Time);
            Assert.Empty(await ToldAsync(watch));
            Assert.Equal(3, watch.Watched);

            await cluster[1].PutAsync("user:4", TestCluster.Value("four"));
            await cluster[1].PutAsync("other", TestCluster.Value("x"));
            Assert.Equal(["Written user:4 4 four"], await ToldAsync(watch));
            await cluster[2].PutAsync("user:1", TestCluster.Value("eins"));
            Assert.Equal(["Written user:1 7 one | eins"], await ToldAsync(watch));
            await cluster[3].DeleteAsync("user:2");
            Assert.Equal(["Deleted user:2 0 "], await ToldAsync(watch));
            await cluster.PassAsync(3000);
            Assert.Equal(["Expired user:3 0 "], await ToldAsync(watch));
            Assert.Empty(await ToldAsync(watch));
        });

    [Fact]
    public void Nothing_is_told_when_a_tombstone_beside_a_value_is_purged() =>
        TestCluster.Run(async cluster =>
        {
            await cluster[0].PutAsync("user:1", TestCluster.Value("one"));
            await cluster[0].DeleteAsync("user:1");
            await cluster[0]
                .PutAsync(
                    "user:1",
                    TestCluster.Value("two"),
                    new WriteOptions { Policy = Toystore.Core.Placement.ConflictPolicy.Siblings }
                );
            var watch = new KeyWatch(cluster[1], "user:"u8.ToArray(), isOne: false, cluster.Time);
            Assert.Empty(await ToldAsync(watch));
            await cluster.PassAsync(600_000);
            Assert.Empty(await ToldAsync(watch));
        });

    [Fact]
    public void One_key_is_watched_alone_also_before_it_is_there() => TestCluster.Run(Five, async cluster =>
        {
            var watch = new KeyWatch(cluster[0], "cart"u8.ToArray(), isOne: true, cluster.Time);
            Assert.Empty(await ToldAsync(watch));
            await cluster[1].PutAsync("cart:1", TestCluster.Value("x"));
            await cluster[1].PutAsync("cart", TestCluster.Value("bread"));
            Assert.Equal(["Written cart 5 bread"], await ToldAsync(watch));
            await cluster[2].DeleteAsync("cart");
            Assert.Equal(["Deleted cart 0 "], await ToldAsync(watch));
        });

    [Fact]
    public void Too_many_changes_at_once_are_counted_and_not_read() =>
        TestCluster.Run(async cluster =>
        {
            var watch = new KeyWatch(cluster[0], default, isOne: false, cluster.Time);
            await watch.LookAsync(default);
            for (var i = 0; i < 27; i++)
            {
                await cluster[1].PutAsync($"k{i}", TestCluster.Value("v"));
            }

            await watch.LookAsync(default);
            Assert.Equal((20, 7), (watch.Changes.Count, watch.LeftOut));
        });

    [Fact]
    public void A_look_that_fails_says_why_and_the_next_one_misses_nothing() =>
        TestCluster.Run(async cluster =>
        {
            var watch = new KeyWatch(cluster[0], default, isOne: false, cluster.Time);
            await watch.LookAsync(default);
            await cluster[0].PutAsync("k", TestCluster.Value("v"));
            cluster.Crash(1);
            cluster.Crash(2);
            await watch.LookAsync(default);
            Assert.NotNull(watch.Problem);
            await cluster.StartAsync(1);
            await cluster.PassAsync(5000);
            Assert.Equal(["Written k 1 v"], await ToldAsync(watch));
            Assert.Null(watch.Problem);
        });

    [Fact]
    public async Task A_key_whose_record_nobody_can_read_is_told_of_once_it_can_be_read()
    {
        var store = new ScriptedKeys();
        var watch = new KeyWatch(store, default, isOne: false, TimeProvider.System);
        store.Damage("old");
        Assert.Empty(await ToldAsync(watch));
        store.Damage("new");
        Assert.Empty(await ToldAsync(watch));
        Assert.Equal(2, watch.Watched);
        store.Put("old", "one"u8.ToArray());
        store.Put("new", "two"u8.ToArray());
        Assert.Equal(["Written new 3 two", "Written old 3 one"], (await ToldAsync(watch)).Order(StringComparer.Ordinal));
        store.Damage("old");
        Assert.Empty(await ToldAsync(watch));
    }

    [Fact]
    public async Task Who_is_no_node_says_where_to_look()
    {
        var watch = new KeyWatch(new InMemoryToystore(), default, isOne: false, TimeProvider.System);
        await watch.LookAsync(TestContext.Current.CancellationToken);
        Assert.Contains("Open the console of a node", watch.Problem, StringComparison.Ordinal);
    }

    private static async Task<IEnumerable<string>> ToldAsync(KeyWatch watch)
    {
        var before = watch.Changes.Count;
        await watch.LookAsync(default);
        return watch
            .Changes.Take(watch.Changes.Count - before)
            .Select(change => $"{change.What} {change.Key} {change.Bytes} {change.View}");
    }
}
