using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Core.Versions;
using Toystore.Storage;

namespace Toystore.Tests.Storage;

/// <summary>How large records lie in RocksDB: their bodies apart from their heads.</summary>
[Integration]
public sealed class LargeRecordTests : IDisposable
{
    private static readonly StoreKey A = StoreKey.Data("a");
    private static readonly Slot Last = new(Slot.Count - 1);

    private readonly TemporaryDirectory _temporary = new();

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    public void Dispose() => _temporary.Dispose();

    [Fact]
    public async Task A_listing_is_shown_heads_alone()
    {
        await using var store = await OpenAsync();
        await PutAsync(store, A, 1, 1 << 20);
        var length = 0;
        await store.ShowAsync(A.Place, default, A.Place, 10, int.MaxValue, (in place, name, bytes) => length += bytes.Length, Cancel);
        Assert.InRange(length, 50, 200);
        Assert.True(store.TryPeek(A, new byte[200], out var peeked));
        Assert.Equal(length, peeked);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task No_body_is_left_without_its_head(bool reopen)
    {
        var store = await OpenAsync();
        StoreKey[] keys = [A, StoreKey.Data("b"), StoreKey.Data("c"), StoreKey.Data("d")];
        foreach (var key in keys)
        {
            await PutAsync(store, key, 1, 20_000);
        }

        Assert.Equal(4, await BodiesAsync(store));
        if (reopen)
        {
            await store.DisposeAsync();
            store = await OpenAsync();
        }

        await PutAsync(store, keys[0], 2, 100);
        await store.WriteAsync(new StoreBatch().Delete(keys[1]), Durability.Os, Cancel);
        await store.DropSlotAsync(keys[2].Place, Cancel);
        Assert.Equal(1, await BodiesAsync(store));
        await store.WriteAsync(new StoreBatch().Put(A, Record(A, 3, 20_000)).Put(A, Record(A, 4, 100)), Durability.Os, Cancel);
        Assert.Equal(1, await BodiesAsync(store));
        await store.DisposeAsync();
    }

    [Fact]
    public async Task A_record_that_grows_and_shrinks_across_the_limit_has_a_body_only_while_it_is_large()
    {
        await using var store = await OpenAsync();
        foreach (var (index, more) in ((int[])[-500, 0, -500, -1, 1, -100, 0, -1]).Index())
        {
            await PutAsync(store, A, (ulong)index + 1, LargeRecord.ValueBytesMin + more);
            Assert.True(RecordFormat.TryDecode(A, (await store.GetAsync(A, Cancel)).Bytes, out var read, out _));
            Assert.Equal((LargeRecord.ValueBytesMin + more, more < 0 ? 0 : 1), (read.LastWrite!.Value.Length, await BodiesAsync(store)));
        }
    }

    [Fact]
    public async Task A_large_value_of_level_1_is_read_and_gets_a_body_when_it_is_written_again()
    {
        await using var store = RocksDbStore.Open(
            new RocksDbStoreOptions { Directory = _temporary["store"], Shards = 1 },
            TimeProvider.System
        );
        await PutAsync(store, A, 1, 1 << 20, isSplit: false);
        Assert.Equal(0, await BodiesAsync(store));
        Assert.True(await store.RaiseAsync(2, Cancel));
        Assert.True(RecordFormat.TryDecode(A, (await store.GetAsync(A, Cancel)).Bytes, out _, out _));
        await PutAsync(store, A, 2, 1 << 20);
        Assert.Equal(1, await BodiesAsync(store));
    }

    [Fact]
    public async Task A_large_record_is_never_read_with_the_body_of_another_write()
    {
        await using var store = await OpenAsync();
        await PutAsync(store, A, 1, 20_000);
        var ended = false;
        var writing = Task.Run(
            async () =>
            {
                for (var i = 2UL; i < 3000; i++)
                {
                    await PutAsync(store, A, i, i % 5 == 0 ? 100 : 20_000 + (int)i);
                }

                Volatile.Write(ref ended, true);
            },
            Cancel
        );
        while (!Volatile.Read(ref ended))
        {
            Assert.True(RecordFormat.TryDecode(A, (await store.GetAsync(A, Cancel)).Bytes, out _, out _));
            Assert.True(
                RecordFormat.TryDecode(
                    A,
                    Assert.Single((await store.ScanAsync(A.Place, default, A.Place, 10, int.MaxValue, Cancel)).Records).Bytes,
                    out _,
                    out _
                )
            );
        }

        await writing;
    }

    [Fact]
    public async Task A_damaged_body_is_no_value_and_hides_no_other_record()
    {
        const int Records = 20;
        await using (var store = await OpenAsync())
        {
            for (var i = 0; i < Records; i++)
            {
                await PutAsync(store, StoreKey.Data($"{i}"), (ulong)i + 1, 100_000);
            }

            await store.CheckpointAsync(_temporary["copy"], Cancel);
        }

        using (
            var sorted = File.Open(Assert.Single(Directory.GetFiles(Path.Combine(_temporary["copy"], "shard-00"), "*.sst")), FileMode.Open)
        )
        {
            sorted.Position = sorted.Length / 2;
            var flipped = (byte)(sorted.ReadByte() ^ 4);
            sorted.Position--;
            sorted.WriteByte(flipped);
        }

        await using var damaged = RocksDbStore.Open(new RocksDbStoreOptions { Directory = _temporary["copy"] }, TimeProvider.System);
        var reads = new List<StoreReadStatus>();
        for (var i = 0; i < Records; i++)
        {
            reads.Add((await damaged.GetAsync(StoreKey.Data($"{i}"), Cancel)).Status);
        }

        Assert.Equal(StoreReadStatus.Garbled, Assert.Single(reads, status => status != StoreReadStatus.Found));
        var records = (await damaged.ScanAsync(StoreArea.Data, default, null, Last, int.MaxValue, int.MaxValue, Cancel)).Records;
        Assert.Equal(Records, records.Count);
        Assert.Single(records, record => !RecordFormat.TryDecode(record.Key, record.Bytes, out _, out _));
        Assert.All(records, record => Assert.True(RecordFormat.TryDecodeWithoutValues(record.Key, record.Bytes.Span, out _, out _)));
    }

    private static byte[] Record(StoreKey key, ulong time, int length, bool isSplit = true)
    {
        var value = new byte[length];
        new Random((int)time).NextBytes(value);
        var container = Container.Empty.Put(new Sibling(new Dot(new ActorId(new NodeId(1), 2), new HybridTime(time)), value), default);
        return isSplit
            ? RecordFormat.Encode(key, container, RecordFlags.None)
            : RecordFormat.EncodeUnsplit(key, container, RecordFlags.None);
    }

    private static async Task PutAsync(RocksDbStore store, StoreKey key, ulong time, int length, bool isSplit = true) =>
        Assert.Equal(
            StoreWrite.Done,
            await store.WriteAsync(new StoreBatch().Put(key, Record(key, time, length, isSplit)), Durability.Os, Cancel)
        );

    private static async Task<int> BodiesAsync(RocksDbStore store) =>
        (await store.ScanAsync((StoreArea)StoreKeyBytes.Bodies, default, null, Last, int.MaxValue, int.MaxValue, Cancel)).Records.Count;

    private async Task<RocksDbStore> OpenAsync()
    {
        var store = RocksDbStore.Open(new RocksDbStoreOptions { Directory = _temporary["store"], Shards = 1 }, TimeProvider.System);
        Assert.True(await store.RaiseAsync(2, Cancel));
        return store;
    }
}
