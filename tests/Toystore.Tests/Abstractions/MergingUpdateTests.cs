using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Tests.Node.Worlds;

namespace Toystore.Tests.Abstractions;

/// <summary>The README's shopping cart on five nodes, of which the first two are cut off.</summary>
public sealed class MergingUpdateTests
{
    private static readonly ClusterShape Five = new(Members: 5) { Level = ClusterLevel.Newest };

    private static CancellationToken Cancel => CancellationToken.None; // a cluster of these tests has one thread

    [Theory] // the prefix new: has the policy replace
    [InlineData("new:", false)]
    [InlineData("new:", true)]
    [InlineData("carts/", false)]
    public void Every_cart_takes_items_on_both_sides_and_keeps_them_all(string prefix, bool staleReads) =>
        TestCluster.Run(Five with { Set = options => options.StaleReads = staleReads }, async cluster =>
        {
            var carts = Enumerable.Range(0, 30).Select(cart => (Key)$"{prefix}{cart}").ToList();
            Assert.Equal([0, 1, 2], carts.Select(cart => cluster.OwnersOf(cart).Count(static owner => owner < 2)).Distinct().Order());
            foreach (var cart in carts)
            {
                await AddAsync(cluster[2], cart, "bread");
            }

            await cluster.PassAsync(10);
            cluster.Part(0, 1);
            foreach (var cart in carts)
            {
                await AddAsync(cluster[0], cart, "eggs");
                var hasOwner = cluster.OwnersOf(cart).Any(static owner => owner < 2);
                Assert.Equal(hasOwner ? ["bread", "eggs", "ham"] : ["eggs", "ham"], await AddAsync(cluster[1], cart, "ham"));
                Assert.Equal(["bread", "milk"], await AddAsync(cluster[4], cart, "milk"));
            }

            cluster.Heal();
            await cluster.PassAsync(20_000);
            foreach (var cart in carts)
            {
                Assert.Equal(["bread", "eggs", "ham", "milk"], (await cluster[3].GetAsync<string[]>(cart, Merge))!.Order());
                Assert.InRange((await cluster[3].GetAsync<string[]>(cart, Cancel))!.Length, 2, 3);
                Assert.Equal(5, (await AddAsync(cluster[3], cart, "tea")).Length);
                Assert.Single(Assert.IsType<ReadOutcome.Found>(await cluster[0].GetAsync(cart)).Values);
            }
        });

    [Fact]
    public void Without_a_merge_or_with_a_strict_read_an_update_needs_a_quorum() =>
        TestCluster.Run(Five with { Set = static options => options.StaleReads = true }, async cluster =>
        {
            var cart = cluster.KeyWhere(static owners => owners.Contains(0) && !owners.Contains(1));
            await AddAsync(cluster[0], cart, "bread");
            cluster.Part(0, 1);
            var strict = new ReadOptions { Sloppy = false };
            Func<Task>[] calls =
            [
                async () => await cluster[0].UpdateAsync<string[]>(cart, static _ => throw new InvalidOperationException()),
                async () => await cluster[0].UpdateAsync<string[]>(cart, static _ => throw new InvalidOperationException(), Merge, strict),
                async () => await cluster[0].GetAsync<string[]>(cart, Merge, strict),
            ];
            foreach (var call in calls)
            {
                Assert.False((await Assert.ThrowsAsync<ToystoreException>(call)).MayBeDone);
            }
        });

    [Fact]
    public void A_node_alone_takes_an_update_only_with_W_1() => TestCluster.Run(Five, async cluster =>
        {
            var cart = cluster.KeyWhere(static owners => !owners.Contains(0));
            await AddAsync(cluster[1], cart, "bread");
            cluster.Part(0);
            Assert.False((await Assert.ThrowsAsync<ToystoreException>(() => AddAsync(cluster[0], cart, "ham"))).MayBeDone);
            Assert.Equal(["eggs"], await AddAsync(cluster[0], cart, "eggs", new WriteOptions { W = 1 }));
            Assert.Equal(["eggs", "milk"], await AddAsync(cluster[0], cart, "milk", new WriteOptions { W = 1 }));
            cluster.Heal();
            await cluster.PassAsync(20_000);
            Assert.Equal(["bread", "eggs", "milk"], (await cluster[3].GetAsync<string[]>(cart, Merge))!.Order());
        });

    [Fact]
    public void An_update_goes_on_when_the_disk_of_the_first_owner_is_full() => TestCluster.Run(Five, async cluster =>
        {
            await AddAsync(cluster[0], "cart", "bread");
            cluster.Nodes[cluster.OwnersOf("cart")[0]].Store.Writable = Toystore.Storage.StoreWrite.Full;
            Assert.Equal(["bread", "eggs"], await AddAsync(cluster[0], "cart", "eggs"));
        });

    [Fact]
    public async Task Options_that_could_replace_unseen_values_are_refused()
    {
        var store = new InMemoryToystore();
        WriteOptions[] writes =
        [
            new() { Policy = ConflictPolicy.LastWriteWins },
            new() { Policy = ConflictPolicy.Replace },
            new() { Context = new ContextToken("x") },
            new() { Precondition = new Precondition.Present() },
            new() { RequestId = Guid.Empty },
        ];
        foreach (var options in writes)
        {
            await Assert.ThrowsAsync<ArgumentException>("writeOptions", () => AddAsync(store, "cart", "eggs", options));
        }

        await Assert.ThrowsAsync<ArgumentException>("readOptions", async () =>
            await store.UpdateAsync<string[]>("cart", static _ => [], Merge, new() { Policy = ConflictPolicy.LastWriteWins }, null, Cancel)
        );
    }

    private static string[] Merge(string[] one, string[] other) => [.. one.Union(other)];

    private static async Task<string[]> AddAsync(IToystore store, Key cart, string item, WriteOptions? options = null) =>
        [.. (await store.UpdateAsync<string[]>(cart, items => [.. items ?? [], item], Merge, writeOptions: options)).Order()];
}
