// Stores and reads values and cache entries. ReleasedValuesTests compiles this against each release.
using System.Text.Json.Serialization.Metadata;
using Microsoft.Extensions.Caching.Distributed;
using Toystore.Caching;
using Toystore.Tests.Released;
using StoredForm = (string Hex, string? ContentType);

public sealed class Values : ReleasedValuesTests.IApplication
{
    public async Task<StoredForm> SetAsync<T>(T value, JsonTypeInfo<T> type)
    {
        var store = new InMemoryToystore();
        await store.SetAsync("k", value, type);
        return await StoredAsync(store, "k");
    }

    public async Task<T?> GetAsync<T>(StoredForm stored, JsonTypeInfo<T> type) =>
        await (await StoreWithAsync("k", stored)).GetAsync("k", type);

    public async Task<StoredForm> SetEntryAsync(byte[] bytes, DistributedCacheEntryOptions options)
    {
        var store = new InMemoryToystore();
        await CacheOn(store).SetAsync("k", bytes, options);
        return await StoredAsync(store, "cache:k");
    }

    public async Task<byte[]?> GetEntryAsync(StoredForm stored) => await CacheOn(await StoreWithAsync("cache:k", stored)).GetAsync("k");

    private static IDistributedCache CacheOn(IToystore store) =>
        new ServiceCollection()
            .AddSingleton(store)
            .AddToystoreDistributedCache()
            .BuildServiceProvider()
            .GetRequiredService<IDistributedCache>();

    private static async Task<IToystore> StoreWithAsync(string key, StoredForm stored)
    {
        var store = new InMemoryToystore();
        await store.PutAsync(key, new Value(Convert.FromHexString(stored.Hex), stored.ContentType));
        return store;
    }

    private static async Task<StoredForm> StoredAsync(IToystore store, string key)
    {
        var value = ((ReadOutcome.Found)await store.GetAsync(key)).Values.Single();
        return (Convert.ToHexString(value.Bytes.Span), value.ContentType);
    }
}
