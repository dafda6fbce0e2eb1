using System.Text.Json;
using Toystore.Client;
using Toystore.Collections;
using Toystore.Server;

namespace Toystore.Tests.Client;

/// <summary>The typed calls do the same in memory, on an embedded node and through the client.</summary>
public abstract partial class TypedApiTests : IAsyncLifetime
{
    private ToystoreTestNode? _node;

    private IToystore Store { get; set; } = null!;

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync() =>
        Store = await OpenAsync(async () =>
            _node = await ToystoreTestNode.StartAsync(static options => options.Timeout = TimeSpan.FromSeconds(30), Cancel)
        );

    public async ValueTask DisposeAsync()
    {
        GC.SuppressFinalize(this);
        (Store as ToystoreHttpClient)?.Dispose();
        await (_node?.DisposeAsync() ?? default);
    }

    [Fact]
    public async Task Strings_and_bytes_are_stored_as_they_are_and_still_read_from_json()
    {
        await Store.SetAsync<string>("text", "\"é\"", cancellationToken: Cancel);
        await Store.SetAsync("bytes", new byte[] { 0, 255 }, cancellationToken: Cancel);
        await Store.PutAsync("old", new Value("\"AP8=\""u8.ToArray(), "application/json"), cancellationToken: Cancel);
        Assert.Equal(("\"é\"", "\"é\""), (await Store.GetAsync<string>("text", Cancel), await Store.GetStringAsync("text", Cancel)));
        Assert.Equal([0, 255], (await Store.GetAsync<byte[]>("bytes", Cancel))!);
        Assert.Equal([0, 255], (await Store.GetAsync<byte[]>("old", Cancel))!);
        Assert.Equal("AP8=", await Store.GetAsync<string>("old", Cancel));
        await Store.SetAsync<string>("id", $"{Guid.AllBitsSet}", cancellationToken: Cancel);
        Assert.Equal(Guid.AllBitsSet, await Store.GetAsync<Guid>("id", Cancel));
    }

    [Fact]
    public async Task Concurrent_increments_get_each_number_once()
    {
        var numbers = await Task.WhenAll(
            Enumerable.Range(0, 50).Select(_ => Store.IncrementAsync("n", cancellationToken: Cancel).AsTask())
        );
        Assert.Equal(Enumerable.Range(1, 50).Select(static each => (long)each), numbers.Order());
        Assert.Equal((45, 45), (await Store.IncrementAsync("n", -5, Cancel), await Store.GetAsync<long>("n", Cancel)));
        await Store.SetAsync("n", "text", cancellationToken: Cancel);
        Assert.False((await Assert.ThrowsAsync<ToystoreException>(() => Store.IncrementAsync("n", 1, Cancel).AsTask())).MayBeDone);
    }

    [Fact]
    public async Task Many_keys_are_written_and_read_in_one_call()
    {
        var items = Enumerable.Range(0, 300).ToDictionary(static each => $"k{each}", static each => new Item("eggs", each));
        await Store.SetManyAsync(items, cancellationToken: Cancel);
        Assert.Equal(items, await Store.GetManyAsync<Item>([.. items.Keys, "missing", "k1"], cancellationToken: Cancel));
    }

    [Fact]
    public async Task An_update_sets_keeps_and_removes_an_expiry_or_deletes()
    {
        await Store.UpdateAsync<Item>(
            "k",
            static _ => ObjectChange.Set(new Item("eggs", 1), TimeSpan.FromHours(1)),
            cancellationToken: Cancel
        );
        var expiry = await ExpiryAsync();
        await Store.UpdateAsync<Item>("k", static old => ObjectChange.Set(old! with { UnitCount = 2 }), cancellationToken: Cancel);
        Assert.Equal((true, expiry), (expiry is not null, await ExpiryAsync()));
        await Store.UpdateAsync<Item>("k", static old => ObjectChange.Set(old!, Timeout.InfiniteTimeSpan), cancellationToken: Cancel);
        Assert.Equal((null, new Item("eggs", 2)), (await ExpiryAsync(), await Store.GetAsync<Item>("k", Cancel)));
        Assert.Null(await Store.UpdateAsync<Item>("k", static _ => ObjectChange.Delete<Item>(), cancellationToken: Cancel));
        Assert.Null(await Store.UpdateAsync<Item>("k", static _ => ObjectChange.Delete<Item>(), cancellationToken: Cancel));
        Assert.False(await Store.ExistsAsync("k", Cancel));

        async Task<DateTimeOffset?> ExpiryAsync() =>
            Assert.IsType<ReadOutcome.Found>(await Store.GetAsync("k", cancellationToken: Cancel)).Values[0].ExpiresAt;
    }

    [Fact]
    public async Task The_options_of_the_serializer_apply_to_values_and_elements()
    {
        var store = Store.WithJsonOptions(new JsonSerializerOptions { PropertyNamingPolicy = JsonNamingPolicy.SnakeCaseLower });
        await store.SetAsync("k", new Item("eggs", 1), cancellationToken: Cancel);
        await store.GetSet<Item>("s").AddAsync(new Item("eggs", 1), Cancel);
        Assert.Equal("""{"name":"eggs","unit_count":1}""", await Store.GetStringAsync("k", Cancel));
        Assert.Equal(["""{"name":"eggs","unit_count":1}"""], await Store.GetSet<string>("s").AllAsync(Cancel).ToListAsync(Cancel));
    }

    [Fact]
    public async Task A_set_has_each_member_once_and_a_key_has_one_type()
    {
        var tags = Store.GetSet<string>("tags");
        Assert.Equal(
            (true, false, 2),
            (await tags.AddAsync("a", Cancel), await tags.AddAsync("a", Cancel), await tags.AddRangeAsync(["a", "b", "c"], Cancel))
        );
        Assert.Equal(
            (true, false, true),
            (await tags.RemoveAsync("b", Cancel), await tags.ContainsAsync("b", Cancel), await tags.ContainsAsync("c", Cancel))
        );
        Assert.Equal(["a", "c"], await tags.AllAsync(Cancel).Order().ToListAsync(Cancel));
        Assert.Contains(
            "c",
            $"{Assert.IsType<ElementReadOutcome.Page>(await Store.GetElementsAsync("tags", cancellationToken: Cancel)).Elements[1]}".Split([
                ' ',
                '"',
                ',',
            ])
        );
        await Assert.ThrowsAsync<ToystoreException>(() => Store.GetQueue<string>("tags").EnqueueAsync("a", Cancel).AsTask());
        Assert.True(await tags.ExpireAsync(TimeSpan.FromHours(1), Cancel));
        await tags.ClearAsync(Cancel);
        Assert.Equal((0, false), (await tags.CountAsync(Cancel), await tags.ExpireAsync(TimeSpan.FromHours(1), Cancel)));
    }

    [Fact]
    public async Task A_dictionary_has_fields_that_can_be_incremented()
    {
        var stock = Store.GetDictionary<long>("stock");
        Assert.Equal(
            (true, false, true),
            (await stock.SetAsync("eggs", 5, Cancel), await stock.TryAddAsync("eggs", 9, Cancel), await stock.TryAddAsync("tea", 1, Cancel))
        );
        Assert.Equal(
            (3, 3, 0),
            (await stock.IncrementAsync("eggs", -2, Cancel), await stock.GetAsync("eggs", Cancel), await stock.GetAsync("milk", Cancel))
        );
        Assert.Equal((true, false), (await stock.RemoveAsync("tea", Cancel), await stock.ContainsKeyAsync("tea", Cancel)));
        Assert.Equal([new("eggs", 3)], await stock.AllAsync(Cancel).ToListAsync(Cancel));
    }

    [Fact]
    public async Task A_sorted_set_has_a_top_and_ranges()
    {
        var scores = Store.GetSortedSet<string>("scores");
        Scored<string> ann = new("ann", 7.5),
            bob = new("bob", 2),
            cy = new("cy", double.NegativeInfinity);
        await Task.WhenAll(
            new[] { ann with { Score = 7 }, bob, cy }.Select(each => scores.AddAsync(each.Member, each.Score, Cancel).AsTask())
        );
        Assert.Equal(7.5, await scores.IncrementAsync("ann", 0.5, Cancel));
        Assert.Equal([ann, bob], await scores.TopAsync(2, Cancel));
        Assert.Equal([bob], await scores.RangeByScoreAsync(double.NegativeInfinity, 10, skip: 1, take: 1, Cancel));
        Assert.Equal([cy, bob, ann], await scores.AllAsync(Cancel).ToListAsync(Cancel));
        Assert.Equal(
            (1, null, 2),
            (await scores.RankAsync("bob", Cancel), await scores.ScoreAsync("dan", Cancel), await scores.ScoreAsync("bob", Cancel))
        );
        await Assert.ThrowsAsync<ToystoreException>(() => scores.AddAsync("dan", double.NaN, Cancel).AsTask());
    }

    [Fact]
    public async Task Workers_that_wait_get_each_item_of_a_queue_once()
    {
        var queue = Store.GetQueue<Item>("queue");
        Assert.False((await queue.TryDequeueAsync(TimeSpan.FromMilliseconds(20), Cancel)).Found);
        var workers = Enumerable.Range(0, 5).Select(_ => queue.DequeueAsync(Cancel).AsTask()).ToList();
        foreach (var number in Enumerable.Range(0, 7))
        {
            await queue.EnqueueAsync(new Item("job", number), Cancel);
        }

        Assert.Equal([0, 1, 2, 3, 4], (await Task.WhenAll(workers)).Select(static item => item.UnitCount).Order());
        Assert.Equal((true, new Item("job", 5)), await queue.TryDequeueAsync(cancellationToken: Cancel));
        Assert.Equal([new Item("job", 6)], await queue.AllAsync(Cancel).ToListAsync(Cancel));

        using var leaving = new CancellationTokenSource();
        var waiting = Store.GetQueue<Item>("empty").DequeueAsync(leaving.Token).AsTask();
        await leaving.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => waiting);
    }

    [Fact]
    public async Task A_subscriber_gets_the_messages_of_its_channel_in_order()
    {
        await using var orders = await Store.SubscribeAsync<Item>("orders/é", Cancel);
        Assert.Equal(0, await Store.PublishAsync("other", "text", Cancel));
        Assert.Equal(
            (1, 1),
            (await Store.PublishAsync("orders/é", new Item("a", 1), Cancel), await Store.PublishAsync("orders/é", new Item("b", 2), Cancel))
        );
        Assert.Equal([new Item("a", 1), new Item("b", 2)], await orders.Take(2).ToListAsync(Cancel));
    }

    [Theory]
    [InlineData("NOSUCH")]
    [InlineData("FLUSHALL")]
    [InlineData("RENAME", "other")]
    [InlineData("MSET", "1", "other", "2")]
    [InlineData("DEL", "other")]
    [InlineData("LMOVE", "other", "LEFT", "LEFT")]
    [InlineData("EVAL", "0")]
    [InlineData("HSET", "field")]
    public async Task A_command_that_is_unknown_malformed_or_not_on_one_key_is_invalid(string name, params string[] arguments) =>
        Assert.IsType<CommandOutcome.Invalid>(await Store.ExecuteAsync(KeyCommand.Of(name, "k", arguments), Cancel));

    [Fact]
    public async Task Another_database_has_its_own_counters_and_collections()
    {
        await Store.InDatabase(1).IncrementAsync("n", 5, Cancel);
        await Store.InDatabase(1).GetQueue<string>("q").EnqueueAsync("a", Cancel);
        Assert.Equal((1, 0), (await Store.IncrementAsync("n", 1, Cancel), await Store.GetQueue<string>("q").CountAsync(Cancel)));
        Assert.Equal("a", await Store.InDatabase(1).GetQueue<string>("q").DequeueAsync(Cancel));
    }

    protected abstract Task<IToystore> OpenAsync(Func<Task<ToystoreTestNode>> startNode);

    public sealed class InMemory : TypedApiTests
    {
        [Fact]
        public async Task A_test_can_ask_for_faults()
        {
            var store = (InMemoryToystore)Store;
            store.AddSibling("k", new Item("eggs", 1));
            store.AddSibling("k", new Item("eggs", 2));
            Assert.Equal(
                3,
                (
                    await store.GetAsync<Item>(
                        "k",
                        static (one, other) => one with { UnitCount = one.UnitCount | other.UnitCount },
                        cancellationToken: Cancel
                    )
                )!.UnitCount
            );

            store.AnswerUnknown(2);
            Assert.True((await Assert.ThrowsAsync<ToystoreException>(() => store.IncrementAsync("n", 1, Cancel).AsTask())).MayBeDone);
            Assert.IsType<WriteOutcome.Unknown>(await store.PutAsync("v", default, cancellationToken: Cancel));
            Assert.Equal((2, true), (await store.IncrementAsync("n", 1, Cancel), await store.ExistsAsync("v", Cancel)));

            store.IsAvailable = false;
            Assert.IsType<ReadOutcome.Unavailable>(await store.GetAsync("n", cancellationToken: Cancel));
            Assert.IsType<WriteOutcome.NotDone>(await store.DeleteAsync("n", cancellationToken: Cancel));
            Assert.False((await Assert.ThrowsAsync<ToystoreException>(() => store.IncrementAsync("n", 1, Cancel).AsTask())).MayBeDone);
            store.IsAvailable = true;
            Assert.Equal(2, await store.GetAsync<long>("n", Cancel));
        }

        protected override Task<IToystore> OpenAsync(Func<Task<ToystoreTestNode>> startNode) =>
            Task.FromResult<IToystore>(new InMemoryToystore());
    }

    public sealed class Embedded : TypedApiTests
    {
        [Fact]
        public async Task Redis_clients_see_the_same_collections()
        {
            await Store.GetDictionary<string>("h").SetAsync("f", "v", Cancel);
            await using var redis = await StackExchange.Redis.ConnectionMultiplexer.ConnectAsync(_node!.RedisConnectionString);
            Assert.Equal("v", await redis.GetDatabase().HashGetAsync("h", "f"));
        }

        protected override async Task<IToystore> OpenAsync(Func<Task<ToystoreTestNode>> startNode) => (await startNode()).Store;
    }

    public sealed class ThroughClient : TypedApiTests
    {
        protected override async Task<IToystore> OpenAsync(Func<Task<ToystoreTestNode>> startNode) =>
            new ToystoreHttpClient(
                ToystoreHttpOptions.Parse($"{(await startNode()).ConnectionString},timeout=00:01:00,listTimeout=00:01:00")
            );
    }

    public sealed class ThroughSharedConnection : TypedApiTests
    {
        protected override async Task<IToystore> OpenAsync(Func<Task<ToystoreTestNode>> startNode)
        {
            var options = ToystoreHttpOptions.Parse($"{(await startNode()).ConnectionString},timeout=00:01:00,listTimeout=00:01:00");
            var client = new ToystoreHttpClient(options with { RingInterval = null });
            await SharedConnectionTests.ShareAsync(client);
            return client;
        }
    }

    private sealed record Item(string Name, int UnitCount);
}
