using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Microsoft.Extensions.Caching.Distributed;
using Microsoft.Extensions.Options;
using Toystore.Caching;
using Toystore.Core;
using StoredForm = (string Hex, string? ContentType);

namespace Toystore.Tests.Released;

/// <summary>Values that one release's libraries write and another's read. The typed calls first came with 056d2e3.</summary>
public sealed class ReleasedValuesTests
{
    private static readonly JsonSerializerOptions Hiding = new(JsonSerializerOptions.Web) { Converters = { new HidingConverter() } };

    private static CancellationToken Cancel => CancellationToken.None;

    [Theory]
    [InlineData("056d2e3", true)]
    [InlineData("f0b1760", false)]
    [InlineData("cecd115", false)]
    [InlineData("0.8.0", false)]
    [InlineData("0.9.0", false)]
    public async Task Values_are_stored_as_a_release_stores_them_and_both_read_them(string release, bool stringsAsJson)
    {
        var old = new ReleasedLibraries(release);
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
            var theirs = await old.Bind(Calls.SetAsync<T>)(value, type);
            var ours = new OneValue();
            var store = stringsAsJson ? ours.WithStringsAsJson() : ours;
            await store.SetAsync("k", value, type, null, Cancel);
            Assert.Equal(theirs, ours.Stored);
            Assert.Equal(value, await store.UpdateAsync<T>("k", static same => same!, type, null, Cancel));
            Assert.Equal(theirs, ours.Stored);
            Assert.Equal(value, await old.Bind(Calls.GetAsync<T>)(ours.Stored, type));
            Assert.Equal(value, await Calls.GetAsync(theirs, type));
        }
    }

    [Theory]
    [InlineData("056d2e3")]
    [InlineData("f0b1760")]
    [InlineData("cecd115")]
    [InlineData("0.8.0")]
    [InlineData("0.9.0")]
    public async Task Strings_with_a_converter_are_read_in_both_directions(string release)
    {
        var old = new ReleasedLibraries(release);
        var type = TypeOf<string>(Hiding);
        var ours = await Calls.SetAsync("4111", type);
        var theirs = await old.Bind(Calls.SetAsync<string>)("4111", type);
        Assert.Equal(release != "f0b1760", ours == theirs); // f0b1760 skips the converter when it writes
        Assert.Equal("4111", await old.Bind(Calls.GetAsync<string>)(ours, type));
        Assert.Equal("4111", await Calls.GetAsync(theirs, type));
    }

    [Fact]
    public async Task Strings_as_json_ignores_the_content_type_and_rejects_raw_text_as_056d2e3_does()
    {
        var get = new ReleasedLibraries("056d2e3").Bind(Calls.GetAsync<string>);
        var type = TypeOf<string>(JsonSerializerOptions.Web);
        var store = new OneValue();
        await store.SetAsync("k", "\"a\"", null, Cancel);
        Assert.Equal(("a", "a"), (await get(store.Stored, type), await store.WithStringsAsJson().GetAsync("k", type, Cancel)));
        await store.SetAsync("k", "a", null, Cancel);
        Assert.Equal(nameof(ToystoreException), (await Record.ExceptionAsync(() => get(store.Stored, type)))?.GetType().Name);
        await Assert.ThrowsAsync<ToystoreException>(() => store.WithStringsAsJson().GetAsync("k", type, Cancel).AsTask());
    }

    [Theory]
    [InlineData("5999143")]
    [InlineData("056d2e3")]
    [InlineData("f0b1760")]
    [InlineData("cecd115")]
    [InlineData("0.8.0")]
    [InlineData("0.9.0")]
    public void Cache_entries_are_read_in_both_directions(string release)
    {
        var old = new ReleasedLibraries(release);
        byte[] bytes = [0, 1, 255];
        Assert.Equal(Calls.SetEntry(bytes), old.Bind(Calls.SetEntry)(bytes));
        Assert.Equal(bytes, old.Bind(Calls.GetEntry)(Calls.SetEntry(bytes)));
        Assert.Equal(bytes, Calls.GetEntry(old.Bind(Calls.SetEntry)(bytes)));
    }

    private static JsonTypeInfo<T> TypeOf<T>(JsonSerializerOptions options) => (JsonTypeInfo<T>)options.GetTypeInfo(typeof(T));

    /// <summary>The calls of an application, which run with either set of libraries.</summary>
    private static class Calls
    {
        public static async Task<StoredForm> SetAsync<T>(T value, JsonTypeInfo<T> type)
        {
            var store = new OneValue();
            await store.SetAsync("k", value, type);
            return store.Stored;
        }

        public static async Task<T?> GetAsync<T>(StoredForm stored, JsonTypeInfo<T> type) =>
            await new OneValue { Stored = stored }.GetAsync("k", type);

        public static StoredForm SetEntry(byte[] bytes)
        {
            var store = new OneValue();
            CacheOn(store)
                .Set(
                    "k",
                    bytes,
                    new DistributedCacheEntryOptions
                    {
                        SlidingExpiration = TimeSpan.FromHours(1),
                        AbsoluteExpiration = DateTimeOffset.UnixEpoch.AddYears(200),
                    }
                );
            return store.Stored;
        }

        public static byte[]? GetEntry(StoredForm stored) => CacheOn(new OneValue { Stored = stored }).Get("k");

        private static ToystoreDistributedCache CacheOn(OneValue store) =>
            new(store, Options.Create(new ToystoreCacheOptions()), TimeProvider.System);
    }

    /// <summary>A store of one value, which uses only what the first release has.</summary>
    private sealed class OneValue : Toystore.Node.Requests.IPartialStore
    {
        public StoredForm Stored { get; set; }

        public ValueTask<ReadOutcome> GetAsync(Key key, ReadOptions? options = null, CancellationToken cancellationToken = default) =>
            new(new ReadOutcome.Found([new Value(Convert.FromHexString(Stored.Hex), Stored.ContentType)], default));

        public ValueTask<WriteOutcome> PutAsync(
            Key key,
            Value value,
            WriteOptions? options = null,
            CancellationToken cancellationToken = default
        )
        {
            Stored = (Convert.ToHexString(value.Bytes.Span), value.ContentType);
            return new(new WriteOutcome.Done(default, 1, WriteDurability.Os));
        }

        public ValueTask<WriteOutcome> DeleteAsync(Key key, WriteOptions? options = null, CancellationToken cancellationToken = default) =>
            throw new NotSupportedException();

        public ValueTask<WriteOutcome> UpdateAsync(
            Key key,
            Update update,
            WriteOptions? options = null,
            CancellationToken cancellationToken = default
        ) => throw new NotSupportedException();

        public ValueTask<ListOutcome> ListAsync(ListOptions? options = null, CancellationToken cancellationToken = default) =>
            throw new NotSupportedException();
    }
}
