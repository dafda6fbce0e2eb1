using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Options;
using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Node;
using Toystore.Node.Quorum;
using Toystore.Tests.Storage.Redis;

namespace Toystore.Tests.Abstractions;

/// <summary>The short methods, against the store of unit tests and against a node.</summary>
public sealed class ToystoreExtensionsTests
{
    public static TheoryData<bool> Stores => [false, true];

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Theory]
    [MemberData(nameof(Stores))]
    public Task Objects_and_texts_come_back_as_they_were(bool isNode) => WithAsync(isNode, async store =>
        {
            await store.SetAsync("cart", new Cart(["eggs"]), cancellationToken: Cancel);
            Assert.Equal(["eggs"], (await store.GetAsync<Cart>("cart", Cancel))!.Items);
            Assert.Equal("""{"items":["eggs"]}""", await store.GetStringAsync("cart", Cancel));
            await store.SetAsync("greeting", "hello ü", cancellationToken: Cancel);
            Assert.Equal("hello ü", await store.GetStringAsync("greeting", Cancel));
            Assert.True(await store.ExistsAsync("greeting", Cancel));
            await store.RemoveAsync("greeting", Cancel);
            await store.RemoveAsync("greeting", Cancel);
            Assert.Equal(
                (false, null, null),
                (
                    await store.ExistsAsync("greeting", Cancel),
                    await store.GetStringAsync("greeting", Cancel),
                    await store.GetAsync<Cart>("greeting", Cancel)
                )
            );
        });

    [Theory]
    [MemberData(nameof(Stores))]
    public Task Setting_twice_leaves_the_later_value(bool isNode) => WithAsync(isNode, async store =>
        {
            await store.SetAsync("k", "a", cancellationToken: Cancel);
            await store.SetAsync("k", "b", cancellationToken: Cancel);
            Assert.Single(Assert.IsType<ReadOutcome.Found>(await store.GetAsync("k", cancellationToken: Cancel)).Values);
            Assert.Equal("b", await store.GetStringAsync("k", Cancel));
        });

    [Theory]
    [MemberData(nameof(Stores))]
    public Task No_update_is_lost_however_many_there_are_at_once(bool isNode) => WithAsync(isNode, async store =>
        {
            await Task.WhenAll(
                Enumerable.Range(0, 20).Select(_ => store.UpdateAsync<int>("count", count => count + 1, cancellationToken: Cancel).AsTask())
            );
            Assert.Equal(20, await store.GetAsync<int>("count", Cancel));
        });

    [Theory]
    [MemberData(nameof(Stores))]
    public Task An_update_merges_siblings(bool isNode) => WithAsync(isNode, async store =>
        {
            // As on both sides of a partition: neither had seen the other.
            await store.PutAsync("cart", new Value("""{"items":["eggs"]}"""u8.ToArray()), cancellationToken: Cancel);
            await store.PutAsync(
                "cart",
                new Value("""{"items":["milk"]}"""u8.ToArray()),
                new() { Policy = ConflictPolicy.Siblings },
                Cancel
            );
            var cart = await store.UpdateAsync<Cart>(
                "cart",
                cart => new Cart([.. cart!.Items, "bread"]),
                (one, other) => new Cart([.. one.Items.Union(other.Items)]),
                Cancel
            );
            Assert.Equal(["bread", "eggs", "milk"], cart.Items.Order());
            Assert.Equal(3, (await store.GetAsync<Cart>("cart", Cancel))!.Items.Length);
            Assert.Single(Assert.IsType<ReadOutcome.Found>(await store.GetAsync("cart", cancellationToken: Cancel)).Values);
        });

    [Theory]
    [MemberData(nameof(Stores))]
    public Task Keys_are_enumerated_by_prefix_over_all_pages(bool isNode) => WithAsync(isNode, async store =>
        {
            for (var i = 0; i < 1100; i++)
            {
                await store.PutAsync($"a/{i}", default, cancellationToken: Cancel);
            }

            await store.SetAsync("b", "", cancellationToken: Cancel);
            var keys = new List<Key>();
            await foreach (var key in store.KeysAsync("a/", Cancel))
            {
                keys.Add(key);
            }

            Assert.Equal((1100, 1100), (keys.Count, keys.Distinct().Count()));
            Assert.All(keys, key => Assert.StartsWith("a/", key.ToString(), StringComparison.Ordinal));
        });

    [Theory]
    [MemberData(nameof(Stores))]
    public Task Keys_are_found_by_a_prefix_that_ends_in_half_an_emoji(bool isNode) => WithAsync(isNode, async store =>
        {
            var half = "toy:🧸"[..5];
            await store.SetAsync(half + "/1", "", cancellationToken: Cancel);
            await store.SetAsync("toy:1", "", cancellationToken: Cancel);
            Assert.Equal<Key>(half + "/1", Assert.Single(await store.KeysAsync(half, Cancel).ToListAsync(Cancel)));
        });

    [Theory]
    [MemberData(nameof(Stores))]
    public Task An_expiry_past_the_end_of_the_calendar_never_expires(bool isNode) => WithAsync(isNode, async store =>
        {
            await store.SetAsync("k", "v", TimeSpan.MaxValue, Cancel);
            await store.SetAsync("hour", "v", TimeSpan.FromHours(1), Cancel);
            Assert.Null(await ExpiresAtAsync("k"));
            Assert.InRange((await ExpiresAtAsync("hour") - DateTimeOffset.UtcNow)!.Value, TimeSpan.Zero, TimeSpan.FromHours(1));

            async Task<DateTimeOffset?> ExpiresAtAsync(Key key) =>
                Assert.IsType<ReadOutcome.Found>(await store.GetAsync(key, cancellationToken: Cancel)).Values[0].ExpiresAt;
        });

    [Theory]
    [MemberData(nameof(Stores))]
    public Task A_deserialization_error_names_the_key(bool isNode) => WithAsync(isNode, async store =>
        {
            await store.SetAsync("k", "no JSON", cancellationToken: Cancel);
            var problem = await Assert.ThrowsAsync<ToystoreException>(async () => await store.GetAsync<Cart>("k", Cancel));
            Assert.Contains("The value of k is not a Cart in JSON", problem.Message, StringComparison.Ordinal);
            Assert.False(problem.MayBeDone);
        });

    [Fact]
    public async Task A_time_to_live_counts_from_the_clock_of_the_store()
    {
        var time = new FakeTimeProvider();
        var store = new InMemoryToystore(time);
        await store.SetAsync("text", "v", TimeSpan.FromSeconds(10), Cancel);
        await store.SetAsync("object", 7, TimeSpan.FromSeconds(10), Cancel);
        time.Advance(TimeSpan.FromSeconds(9));
        Assert.Equal(("v", 7), (await store.GetStringAsync("text", Cancel), await store.GetAsync<int>("object", Cancel)));
        time.Advance(TimeSpan.FromSeconds(2));
        Assert.False(await store.ExistsAsync("text", Cancel) || await store.ExistsAsync("object", Cancel));
    }

    [Fact]
    public async Task A_value_that_expires_is_gone_and_stays_so_through_an_update()
    {
        var time = new FakeTimeProvider();
        var store = new InMemoryToystore(time);
        await store.PutAsync(
            "k",
            new Value("1"u8.ToArray(), ExpiresAt: time.GetUtcNow() + TimeSpan.FromSeconds(10)),
            cancellationToken: Cancel
        );
        Assert.Equal(2, await store.UpdateAsync<int>("k", number => number + 1, cancellationToken: Cancel));
        time.Advance(TimeSpan.FromSeconds(9));
        Assert.Equal(2, await store.GetAsync<int>("k", Cancel));
        time.Advance(TimeSpan.FromSeconds(2));
        Assert.False(await store.ExistsAsync("k", Cancel));
    }

    [Theory] // the first try may be stored, whatever the second one hears
    [InlineData(false)]
    [InlineData(true)]
    public async Task An_update_with_an_unknown_outcome_is_not_applied_twice(bool isOverwritten)
    {
        var writes = new Queue<WriteOutcome>([
            new WriteOutcome.Unknown(2, 1, "d"),
            isOverwritten ? new WriteOutcome.PreconditionFailed(null) : new WriteOutcome.NotDone(NotDoneReason.Unavailable, "d"),
        ]);
        var store = new Doubtful(writes);
        var changes = 0;
        var problem = await Assert.ThrowsAsync<ToystoreException>(async () =>
            await store.UpdateAsync<int>("count", count => count + ++changes, cancellationToken: Cancel)
        );
        Assert.Equal((true, 1, 0), (problem.MayBeDone, changes, writes.Count));
    }

    private static async Task WithAsync(bool isNode, Func<IToystore, Task> scenario)
    {
        if (!isNode)
        {
            await scenario(new InMemoryToystore());
            return;
        }

        var options = new ToystoreOptions
        {
            ClusterId = "8f0e7a34-52c6-4d2b-9c55-0b9f6f1f2a01",
            NodeId = "n1",
            Store = StoreKind.Memory,
        };
        options.Members.Add(new MemberOptions { Id = "n1", Peer = BrokenNode.Nobody().Authority });
        await using var node = new ToystoreNode(Options.Create(options), TimeProvider.System, NullLoggerFactory.Instance);
        await node.StartAsync(Cancel);
        await RedisServer.UntilAsync("the node has started", async () =>
            await node.DeleteAsync("none", cancellationToken: Cancel) is WriteOutcome.Done
        );
        await scenario(node);
    }

    private sealed record Cart(string[] Items);

    /// <summary>A store without keys whose writes end as they are told to.</summary>
    private sealed class Doubtful(Queue<WriteOutcome> writes) : IPartialStore
    {
        public ValueTask<ReadOutcome> GetAsync(Key key, ReadOptions? options = null, CancellationToken cancellationToken = default) =>
            new(new ReadOutcome.NotFound(null));

        public ValueTask<WriteOutcome> PutAsync(
            Key key,
            Value value,
            WriteOptions? options = null,
            CancellationToken cancellationToken = default
        ) => new(writes.Dequeue());

        public ValueTask<WriteOutcome> DeleteAsync(Key key, WriteOptions? options = null, CancellationToken cancellationToken = default) =>
            new(writes.Dequeue());

        public ValueTask<WriteOutcome> UpdateAsync(
            Key key,
            Update update,
            WriteOptions? options = null,
            CancellationToken cancellationToken = default
        ) => new(writes.Dequeue());

        public ValueTask<ListOutcome> ListAsync(ListOptions? options = null, CancellationToken cancellationToken = default) =>
            new(new ListOutcome.Page([], null));
    }
}
