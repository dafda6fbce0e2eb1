using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Tests.Node.Worlds;

namespace Toystore.Tests.Abstractions;

/// <summary>The README's shopping cart on five nodes, of which the first two are cut off.</summary>
public sealed class MergingUpdateTests
{
    private static readonly ClusterShape Five = new(Members: 5);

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

            await cluster.PassAsync(LogWorld.Settling);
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

    [Theory]
    [InlineData(0, false)]
    [InlineData(0, true)]
    [InlineData(1, false)]
    [InlineData(1, true)]
    [InlineData(2, false)]
    public void A_read_that_merges_or_needs_one_copy_works_on_the_smaller_side_also_for_a_new_cart(int ownersInReach, bool staleReads) =>
        TestCluster.Run(Five with { Set = options => options.StaleReads = staleReads }, async cluster =>
        {
            var cart = cluster.KeyWhere(owners => owners.Count(static owner => owner < 2) == ownersInReach);
            cluster.Part(0, 1);
            Assert.Null(await cluster[0].GetAsync<string[]>(cart, Merge));
            Assert.Empty(await cluster[0].GetManyAsync<string[]>([$"{cart}"], Merge));
            var nothing = Assert.IsType<ReadOutcome.NotFound>(await cluster[0].GetAsync(cart, new ReadOptions { R = 1 }));
            Assert.Equal(ownersInReach == 0, nothing.MayBeStale);

            await AddAsync(cluster[0], cart, "eggs");
            Assert.Equal(["eggs"], (await cluster[1].GetAsync<string[]>(cart, Merge))!);
        });

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public void Only_a_caller_who_asks_gets_a_value_that_the_majority_has_deleted(int ownersInReach) =>
        TestCluster.Run(Five, async cluster =>
        {
            var session = cluster.KeyWhere(owners => owners.Count(static owner => owner < 2) == ownersInReach);
            await AddAsync(cluster[2], session, "ann");
            await cluster.PassAsync(LogWorld.Settling);
            cluster.Part(0, 1);
            await cluster[3].RemoveAsync(session, Cancel);

            await Assert.ThrowsAsync<ToystoreException>(async () => await cluster[0].GetAsync<string[]>(session, Cancel));
            await Assert.ThrowsAsync<ToystoreException>(async () =>
                await cluster[0].GetAsync<string[]>(session, Merge, new() { R = 2 }, Cancel)
            );
            Assert.IsType<ReadOutcome.Unavailable>(await cluster[0].GetAsync(session));
            Assert.Equal(ownersInReach == 1 ? ["ann"] : null, await cluster[0].GetAsync<string[]>(session, Merge));
        });

    [Fact]
    public async Task A_read_that_merges_fails_if_the_store_cannot_be_reached()
    {
        var store = new InMemoryToystore { IsAvailable = false };
        await Assert.ThrowsAsync<ToystoreException>(async () => await store.GetAsync<string[]>("cart", Merge, cancellationToken: Cancel));
    }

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

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    [InlineData(2)]
    public void A_delete_in_a_partition_removes_the_key_or_fails(int ownersInReach) => TestCluster.Run(Five, async cluster =>
        {
            var cart = cluster.KeyWhere(owners => owners.Count(static owner => owner < 2) == ownersInReach);
            await AddAsync(cluster[2], cart, "bread");
            await cluster.PassAsync(LogWorld.Settling);
            cluster.Part(0, 1);
            var deleting = cluster[0].UpdateAsync<string[]>(cart, static _ => ObjectChange.Delete<string[]>(), Merge).AsTask();
            if (ownersInReach == 0)
            {
                var problem = await Assert.ThrowsAsync<ToystoreException>(() => deleting);
                Assert.Equal((ToystoreError.Unavailable, false), (problem.Reason, problem.MayBeDone));
            }
            else
            {
                await deleting;
            }

            cluster.Heal();
            await cluster.PassAsync(20_000);
            Assert.Equal(ownersInReach == 0, await cluster[3].GetAsync<string[]>(cart, Merge, new ReadOptions { R = 3 }) is not null);
        });

    [Fact]
    public void A_delete_that_loses_every_conflict_fails() =>
        TestCluster.Run(async cluster =>
        {
            var store = new InMemoryToystore();
            await AddAsync(store, "cart", "bread");
            var update = new ObjectUpdate<string[]>(
                new Outrun(store),
                "cart",
                ObjectFormat.TypeOf<string[]>(store),
                Merge,
                null,
                null,
                cluster.Time,
                new Random(1)
            );
            var problem = await Assert.ThrowsAsync<ToystoreException>(() =>
                update.ApplyAsync(static _ => ObjectChange.Delete<string[]>(), Cancel).AsTask()
            );
            Assert.Equal((ToystoreError.Conflict, false), (problem.Reason, problem.MayBeDone));
        });

    [Fact] // without a backoff they could take 210
    public void Twenty_writers_of_one_key_need_at_most_seventy_attempts() => TestCluster.Run(Five, async cluster =>
        {
            var attempts = 0;
            await Task.WhenAll(Enumerable.Range(0, 20).Select(IncrementAsync));
            Assert.Equal(20, await cluster[0].GetAsync<int>("count", Cancel));
            Assert.InRange(attempts, 21, 70);

            async Task IncrementAsync(int writer)
            {
                var store = cluster[writer % 5];
                var update = new ObjectUpdate<int>(
                    store,
                    "count",
                    ObjectFormat.TypeOf<int>(store),
                    null,
                    null,
                    null,
                    cluster.Time,
                    new Random(writer)
                );
                await update.RunAsync(
                    count =>
                    {
                        attempts++;
                        return count + 1;
                    },
                    Cancel
                );
            }
        });

    [Fact]
    public void A_failure_has_a_reason_and_a_key_and_gives_its_advice_once() => TestCluster.Run(Five, async cluster =>
        {
            cluster.Part(0);
            await Assert.ThrowsAsync<ToystoreException>(() =>
                cluster[0].GetStringAsync("cart", cancellationToken: CancellationToken.None).AsTask()
            );
            await cluster.PassAsync(20_000);
            var write = await Assert.ThrowsAsync<ToystoreException>(() =>
                cluster[0].SetAsync("cart", "eggs", cancellationToken: CancellationToken.None).AsTask()
            );
            var listing = await Assert.ThrowsAsync<ToystoreException>(() =>
                cluster[0]
                    .KeysAsync(cancellationToken: CancellationToken.None)
                    .ToListAsync(cancellationToken: CancellationToken.None)
                    .AsTask()
            );
            Assert.Equal(("cart", false), ($"{write.Key}", listing.Key.HasValue));
            Assert.All([write, listing], static problem =>
                Assert.Equal((ToystoreError.Unavailable, 1), (problem.Reason, problem.Message.AsSpan().Count("Try again")))
            );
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
    public async Task An_update_that_merges_writes_a_sibling_if_no_copy_can_be_read()
    {
        var store = new InMemoryToystore();
        await AddAsync(store, "cart", "bread");
        Assert.Equal(["eggs"], await AddAsync(new Unreadable(store), "cart", "eggs"));
        Assert.Equal(["bread", "eggs"], (await store.GetAsync<string[]>("cart", Merge, cancellationToken: Cancel))!.Order());
    }

    [Fact]
    public void An_update_succeeds_when_the_disk_of_the_leader_is_full() => TestCluster.Run(Five, async cluster =>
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

    /// <summary>A store that takes writes, but in which no owner answers a read.</summary>
    private sealed class Unreadable(IToystore store) : DelegatingToystore(store)
    {
        public override ValueTask<ReadOutcome> GetAsync(
            Key key,
            ReadOptions? options = null,
            CancellationToken cancellationToken = default
        ) => new(new ReadOutcome.Unavailable(Needed: 1, Got: 0, "The owners timed out."));
    }

    /// <summary>A store in which another client writes the key after every read.</summary>
    private sealed class Outrun(IToystore store) : DelegatingToystore(store)
    {
        public override async ValueTask<ReadOutcome> GetAsync(
            Key key,
            ReadOptions? options = null,
            CancellationToken cancellationToken = default
        )
        {
            var read = await base.GetAsync(key, options, cancellationToken);
            await this.SetAsync<string[]>(key, ["milk"], cancellationToken: cancellationToken);
            return read;
        }
    }
}
