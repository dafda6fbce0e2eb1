using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Microsoft.Extensions.Caching.Distributed;
using Microsoft.Extensions.DependencyInjection;
using Toystore.Tests.Tidy;
using StoredForm = (string Hex, string? ContentType);

namespace Toystore.Tests.Released;

/// <summary>
/// Today's libraries read the values that each release writes, and the last two read theirs. The typed calls first came with 056d2e3.
/// </summary>
[Slow]
public sealed class ReleasedValuesTests
{
    private static readonly JsonSerializerOptions Hiding = new(JsonSerializerOptions.Web) { Converters = { new HidingConverter() } };
    private static readonly byte[] Entry = [0, 1, 255];
    private static readonly DistributedCacheEntryOptions EntryOptions = new()
    {
        SlidingExpiration = TimeSpan.FromHours(1),
        AbsoluteExpiration = DateTimeOffset.UnixEpoch.AddYears(200),
    };

    /// <summary>An application with the libraries of a release: <c>tests/Released/Programs/Values.cs</c>.</summary>
    public interface IApplication
    {
        Task<StoredForm> SetAsync<T>(T value, JsonTypeInfo<T> type);

        Task<T?> GetAsync<T>(StoredForm stored, JsonTypeInfo<T> type);

        Task<StoredForm> SetEntryAsync(byte[] bytes, DistributedCacheEntryOptions options);

        Task<byte[]?> GetEntryAsync(StoredForm stored);
    }

    public static TheoryData<string> Releases => ["056d2e3", "f0b1760", "cecd115", "0.8.0", "0.9.0", "0.10.0"];

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Theory]
    [MemberData(nameof(Releases))]
    public async Task Values_of_a_release_are_read_and_stored_as_it_stores_them(string release)
    {
        var old = ApplicationOf(release);
        foreach (var text in (string?[])["", "é <b>", "\"quoted\"", "null", "17", null])
        {
            await CheckAsync(text);
        }

        await CheckAsync<byte[]>([0, 255]);
        await CheckAsync("\"AQID\""u8.ToArray());
        await CheckAsync(Guid.AllBitsSet);
        await CheckAsync(17L);
        await CheckAsync(KeyValuePair.Create("eggs", 2.5));

        async Task CheckAsync<T>(T value)
        {
            var type = TypeOf<T>(JsonSerializerOptions.Web);
            var theirs = await old.SetAsync(value, type);
            Assert.Equal(value, await (await StoreWithAsync("k", theirs)).GetAsync("k", type, Cancel));

            var ours = new InMemoryToystore();
            var store = release == "056d2e3" ? ours.WithStringsAsJson() : ours;
            await store.SetAsync("k", value, type, null, Cancel);
            Assert.Equal(theirs, await StoredAsync(ours, "k"));
            Assert.Equal(value, await store.UpdateAsync<T>("k", static same => same!, type, null, Cancel));
            Assert.Equal(theirs, await StoredAsync(ours, "k"));
            if (release is ReleasedLibraries.Previous or ReleasedLibraries.Last)
            {
                Assert.Equal(value, await old.GetAsync(await StoredAsync(ours, "k"), type));
            }
        }
    }

    [Theory]
    [MemberData(nameof(Releases))]
    public async Task Strings_that_a_release_has_stored_with_a_converter_are_read(string release)
    {
        var old = ApplicationOf(release);
        var type = TypeOf<string>(Hiding);
        var theirs = await old.SetAsync("4111", type);
        Assert.Equal("4111", await (await StoreWithAsync("k", theirs)).GetAsync("k", type, Cancel));

        var store = new InMemoryToystore();
        await store.SetAsync("k", "4111", type, null, Cancel);
        var ours = await StoredAsync(store, "k");
        Assert.Equal(release != "f0b1760", ours == theirs); // f0b1760 skips the converter when it writes
        if (release is ReleasedLibraries.Previous or ReleasedLibraries.Last)
        {
            Assert.Equal("4111", await old.GetAsync(ours, type));
        }
    }

    [Fact]
    public async Task Strings_as_json_ignores_the_content_type_and_rejects_raw_text()
    {
        var type = TypeOf<string>(JsonSerializerOptions.Web);
        var store = new InMemoryToystore();
        await store.SetAsync("k", "\"a\"", null, Cancel);
        Assert.Equal("a", await store.WithStringsAsJson().GetAsync("k", type, Cancel));
        await store.SetAsync("k", "a", null, Cancel);
        await Assert.ThrowsAsync<ToystoreException>(() => store.WithStringsAsJson().GetAsync("k", type, Cancel).AsTask());
    }

    [Theory]
    [MemberData(nameof(Releases))]
    public async Task Cache_entries_of_a_release_are_read_and_stored_as_it_stores_them(string release)
    {
        var old = ApplicationOf(release);
        var ours = await CheckEntryAsync(await old.SetEntryAsync(Entry, EntryOptions));
        if (release is ReleasedLibraries.Previous or ReleasedLibraries.Last)
        {
            Assert.Equal(Entry, await old.GetEntryAsync(ours));
        }
    }

    // That release has no store in memory to run the program on, so these are the bytes that it wrote.
    [Fact]
    public Task A_cache_entry_of_the_first_release_is_read() => CheckEntryAsync(("010068C46108000000004039711DBA7F090001FF", null));

    // Returns the entry as today's cache stores it.
    private static async Task<StoredForm> CheckEntryAsync(StoredForm theirs)
    {
        Assert.Equal(Entry, await CacheOn(await StoreWithAsync("cache:k", theirs)).GetAsync("k", Cancel));
        var store = new InMemoryToystore();
        await CacheOn(store).SetAsync("k", Entry, EntryOptions, Cancel);
        var ours = await StoredAsync(store, "cache:k");
        Assert.Equal(theirs, ours);
        return ours;
    }

    private static IApplication ApplicationOf(string release) => ReleasedLibraries.Create<IApplication>(Sources.Root, release, "Values");

    private static JsonTypeInfo<T> TypeOf<T>(JsonSerializerOptions options) => options.GetTypeInfo<T>();

    private static IDistributedCache CacheOn(IToystore store) =>
        new ServiceCollection()
            .AddSingleton(store)
            .AddToystoreDistributedCache()
            .BuildServiceProvider()
            .GetRequiredService<IDistributedCache>();

    private static async Task<InMemoryToystore> StoreWithAsync(string key, StoredForm stored)
    {
        var store = new InMemoryToystore();
        await store.PutAsync(key, new Value(Convert.FromHexString(stored.Hex), stored.ContentType), cancellationToken: Cancel);
        return store;
    }

    private static async Task<StoredForm> StoredAsync(InMemoryToystore store, string key)
    {
        var value = Assert.Single(Assert.IsType<ReadOutcome.Found>(await store.GetAsync(key, cancellationToken: Cancel)).Values);
        return (Convert.ToHexString(value.Bytes.Span), value.ContentType);
    }
}
