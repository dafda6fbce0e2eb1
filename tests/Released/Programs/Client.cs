// An application that follows the manual. ReleasedClientTests compiles it against the last release, and runs it at today's nodes.
using Microsoft.Extensions.Caching.Distributed;
using Toystore.Core;
using Toystore.Locks;
using Toystore.Queues;
using Xunit;
using static Toystore.EndToEnd.Upgrades.ReleasedClientTests;

public sealed class Client : IApplication
{
    public async Task<IHost> StartAsync(string connectionString)
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Configuration["ConnectionStrings:store"] = connectionString;
        builder.AddToystoreClient("store", configureOptions: options => options with { Timeout = TimeSpan.FromMinutes(1) });
        builder.Services.AddToystoreLocks().AddToystoreDistributedCache();
        builder.Services.AddToystoreQueue<Bill>("shop").AddToystoreWorker<Order, Biller>("shop");
        var host = builder.Build();
        await host.StartAsync();
        return host;
    }

    public async Task CallAsync(IHost host, CancellationToken cancellationToken)
    {
        var store = host.Services.GetRequiredService<IToystore>();
        await ValuesAsync(store);
        await ConditionalWritesAsync(store);
        await CommandsAsync(store);
        await OverlappingCallsAsync(store);
        await WatchAndSubscribeAsync(store, cancellationToken);
        await LockAsync(host.Services.GetRequiredService<ToystoreLockProvider>());
        await CacheAsync(host.Services.GetRequiredService<IDistributedCache>());
    }

    private static async Task ValuesAsync(IToystore store)
    {
        await store.SetAsync("greeting", "written by the old client");
        foreach (var key in (string[])["cart:17", "a/b c+d%2F?é", ".."])
        {
            await store.SetAsync(key, new Cart("eggs"), TimeSpan.FromDays(1));
            Assert.Equal(new Cart("eggs"), await store.GetAsync<Cart>(key));
            Assert.InRange((await store.GetTimeToLiveAsync(key)).Value.TotalHours, 23, 25);
            Assert.Equal([(Key)key], await store.KeysAsync(key).ToListAsync());
            await store.RemoveAsync(key);
            Assert.False(await store.ExistsAsync(key));
        }
    }

    private static async Task ConditionalWritesAsync(IToystore store)
    {
        Assert.True(await store.TryAddAsync("email:ann", "user:17"));
        Assert.False(await store.TryAddAsync("email:ann", "user:18"));
        await store.SetAsync("cart:ann", new Cart("eggs"));
        await store.UpdateAsync<Cart>("cart:ann", old => new Cart($"{old.Items}, milk"));
        Assert.Equal(new Cart("eggs, milk"), await store.GetAsync<Cart>("cart:ann"));

        foreach (var isFirst in (bool[])[true, false])
        {
            var result = await store.CreateTransaction().IfAbsent("order:17").Set("order:17", "tea").Increment("orders", 1).CommitAsync();
            Assert.Equal(isFirst, result.IsCommitted);
        }

        Assert.Equal(1, await store.IncrementAsync("orders", 0));
    }

    private static async Task CommandsAsync(IToystore store)
    {
        var stock = store.GetDictionary<long>("stock");
        await stock.SetManyAsync([new("eggs", 12), new("milk", 3)]);
        Assert.Equal(10, await stock.IncrementAsync("eggs", -2));
        Assert.Equal(new CommandOutcome.Number(2), await store.CallAsync("HLEN", ["stock"]));
        Assert.Equal(
            new CommandOutcome.Number(4),
            await store.EvaluateAsync("return redis.call('HINCRBY', KEYS[1], 'milk', 1)", ["stock"], [])
        );
        var error = await Assert.ThrowsAsync<ToystoreException>(async () => await store.CallAsync("LPOP", ["stock"]));
        Assert.Equal("WrongType", $"{error.Reason}");
    }

    // These share a connection.
    private static async Task OverlappingCallsAsync(IToystore store)
    {
        var counts = await Task.WhenAll(Enumerable.Range(1, 64).Select(async _ => await store.IncrementAsync("visits")));
        Assert.Equal(Enumerable.Range(1, 64).Select(count => (long)count), counts.Order());
    }

    private static async Task WatchAndSubscribeAsync(IToystore store, CancellationToken cancellationToken)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        limit.CancelAfter(TimeSpan.FromMinutes(3));
        await store.SetAsync("watched:1", new Cart("present"));
        await using var changes = store
            .WatchAsync<Cart>("watched:", new() { IncludesPresentKeys = true })
            .OfType<WatchEvent.Written<Cart>>()
            .GetAsyncEnumerator(limit.Token);
        Assert.True(await changes.MoveNextAsync());
        Assert.Equal(new Cart("present"), changes.Current.Value);
        await store.SetAsync("watched:2", new Cart("new"));
        while (changes.Current.Key != "watched:2")
        {
            Assert.True(await changes.MoveNextAsync());
        }

        Assert.Equal(new Cart("new"), changes.Current.Value);

        await using var messages = await store.SubscribeAsync<Cart>("carts");
        await store.PublishAsync("carts", new Cart("tea"));
        Assert.Equal(new Cart("tea"), await messages.FirstAsync(limit.Token));
    }

    private static async Task LockAsync(ToystoreLockProvider locks)
    {
        var first = await locks.CreateLock("report").AcquireAsync();
        Assert.Null(await locks.CreateLock("report").TryAcquireAsync());
        await first.DisposeAsync();
        await using var second = await locks.CreateLock("report").AcquireAsync(TimeSpan.FromMinutes(3));
        Assert.True(second.FencingToken > first.FencingToken);
    }

    private static async Task CacheAsync(IDistributedCache cache)
    {
        await cache.SetStringAsync("page", "text", new DistributedCacheEntryOptions { SlidingExpiration = TimeSpan.FromHours(1) });
        await cache.RefreshAsync("page");
        Assert.Equal("text", await cache.GetStringAsync("page"));
        await cache.RemoveAsync("page");
        Assert.Null(await cache.GetStringAsync("page"));
    }

    private sealed record Cart(string Items);

    private sealed class Biller(WorkQueue<Bill> bills) : IJobHandler<Order>
    {
        public async Task HandleAsync(Job<Order> job, CancellationToken cancellationToken) =>
            await bills.EnqueueAsync(new Bill(job.Value.Id, 100 * job.Value.Id), cancellationToken: cancellationToken);
    }
}
