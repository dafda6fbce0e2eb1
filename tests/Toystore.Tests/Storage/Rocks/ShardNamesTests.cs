using System.Text;
using Toystore.Core;
using Toystore.Storage;
using Toystore.Storage.Rocks;

namespace Toystore.Tests.Storage.Rocks;

[Integration]
public sealed class ShardNamesTests : IDisposable
{
    private readonly TemporaryDirectory _temporary = new();

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    public void Dispose() => _temporary.Dispose();

    [Fact]
    public async Task A_store_that_is_opened_again_knows_its_keys_at_once()
    {
        await using (var store = Open())
        {
            await WriteAsync(store, 1000);
            Assert.Equal(1000, (await store.NamesAsync(default, default, int.MaxValue, Cancel))?.Count);
        }

        await using var again = Open();
        Assert.Equal(1000, (await again.NamesAsync(default, default, int.MaxValue, Cancel))?.Count);
    }

    // Otherwise an upgrade that is taken back, and then made again, would leave acknowledged keys out of listings.
    [Fact]
    public async Task Keys_written_by_a_release_without_the_name_index_are_indexed()
    {
        await using (var store = Open())
        {
            await WriteAsync(store, 1000);
        }

        WriteWithoutNames("key 1000", "key 7");
        await using var again = Open();
        await WriteAsync(again, 3, "other");
        IReadOnlyList<Key>? names;
        while ((names = await again.NamesAsync(default, default, int.MaxValue, Cancel)) is null)
        {
            await Task.Delay(1, Cancel);
        }

        Assert.Equal(
            Enumerable
                .Range(0, 1001)
                .Where(i => i != 7)
                .Select(i => $"key {i}")
                .Concat(["other 0", "other 1", "other 2"])
                .Order(StringComparer.Ordinal),
            names.Select(static key => key.ToString())
        );
    }

    // The last names are on their way to the database for less than a millisecond, so the test asks without a pause, and several times.
    [Fact]
    public async Task No_names_are_listed_before_the_last_ones_are_written()
    {
        await using (var store = Open())
        {
            await WriteAsync(store, 1000);
        }

        for (var opening = 0; opening < 10; opening++)
        {
            WriteWithoutNames("key 1000", "key 7");
            await using var again = Open();
            IReadOnlyList<Key>? names = null;
            while (names is null)
            {
                names = await again.NamesAsync(default, default, int.MaxValue, Cancel);
            }

            Assert.Equal(1000, names.Count);
        }
    }

    private RocksDbStore Open() =>
        RocksDbStore.Open(new RocksDbStoreOptions { Directory = _temporary["store"], Shards = 1 }, TimeProvider.System);

    private static async Task WriteAsync(RocksDbStore store, int count, string name = "key")
    {
        for (var i = 0; i < count; i++)
        {
            var batch = new StoreBatch().Put(StoreKey.Data($"{name} {i}"), new byte[] { 1 });
            Assert.Equal(StoreWrite.Done, await store.WriteAsync(batch, Durability.Os, Cancel));
        }
    }

    // Does what such a release does: opens the database, and changes records alone.
    private unsafe void WriteWithoutNames(Key written, Key removed)
    {
        byte* error = null;
        var options = Native.rocksdb_options_create();
        var db = Native.rocksdb_open(options, Path.Combine(_temporary["store"], "shard-00"), &error);
        Assert.True(error is null);
        var batch = Native.rocksdb_writebatch_create();
        Span<byte> buffer = stackalloc byte[StoreKeyBytes.LengthMax];
        var key = StoreKeyBytes.Write(StoreKey.Data(written), buffer);
        fixed (byte* bytes = key)
        {
            Native.rocksdb_writebatch_put(batch, bytes, (nuint)key.Length, bytes, 1);
        }

        key = StoreKeyBytes.Write(StoreKey.Data(removed), buffer);
        fixed (byte* bytes = key)
        {
            Native.rocksdb_writebatch_delete(batch, bytes, (nuint)key.Length);
        }

        var write = Native.rocksdb_writeoptions_create();
        Native.rocksdb_write(db, write, batch, &error);
        Assert.True(error is null, Encoding.UTF8.GetString(new ReadOnlySpan<byte>(error, error is null ? 0 : 80)));
        Native.rocksdb_writeoptions_destroy(write);
        Native.rocksdb_writebatch_destroy(batch);
        Native.rocksdb_close(db);
        Native.rocksdb_options_destroy(options);
    }
}
