using Toystore.Storage;
using Toystore.Tests.Storage.Redis;

namespace Toystore.Tests.Storage;

[Integration]
public sealed class HangingDiskTests : IDisposable
{
    private readonly PowerCutDisk _disk = new();
    private readonly FakeTimeProvider _time = new();

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    public void Dispose() => _disk.Dispose();

    [Theory]
    [InlineData(Durability.Fsync)]
    [InlineData(Durability.Os)]
    internal async Task A_disk_that_hangs_is_reported_and_refuses_writes_until_it_answers(Durability durability)
    {
        await using var store = RocksDbStore.Open(new RocksDbStoreOptions { Directory = _disk["store"], FreeBytesReserve = 0 }, _time);
        Assert.Equal(StoreWrite.Done, await store.WriteAsync(Put("before"), durability, Cancel));

        _disk.Freeze();
        Task<StoreWrite> stuck;
        try
        {
            stuck = Task
                .Factory.StartNew(
                    () => store.WriteAsync(Put("stuck"), durability, Cancel).AsTask(),
                    Cancel,
                    TaskCreationOptions.LongRunning,
                    TaskScheduler.Default
                )
                .Unwrap();
            await PassUntilAsync("writes are refused", () => store.Writable != StoreWrite.Done);

            Assert.Equal(StoreWrite.Overloaded, store.State.Writable);
            Assert.Contains("it hangs", store.State.Problem, StringComparison.Ordinal);
            Assert.Equal(StoreWrite.Overloaded, await store.WriteAsync(Put("refused"), durability, Cancel));
            Assert.Equal(StoreReadStatus.Found, (await store.GetAsync(StoreKey.Data("before"), Cancel)).Status);
        }
        finally
        {
            _disk.Thaw();
        }

        Assert.Equal(StoreWrite.Done, await stuck);
        Assert.Null(store.State.Problem);
        Assert.Equal(StoreWrite.Done, await store.WriteAsync(Put("after"), durability, Cancel));
    }

    // A thread that reads also raises the level, and that waits for a frozen disk whatever is in the system's cache.
    [Fact]
    public async Task A_reading_thread_that_hangs_is_reported_until_it_goes_on_and_writes_are_taken()
    {
        await using var store = RocksDbStore.Open(new RocksDbStoreOptions { Directory = _disk["store"], FreeBytesReserve = 0 }, _time);
        _disk.Freeze();
        Task<bool> stuck;
        try
        {
            stuck = store.RaiseAsync(2, Cancel).AsTask();
            await PassUntilAsync("the read is reported", () => store.State.Problem is not null);

            Assert.Contains("stuck on one read", store.State.Problem, StringComparison.Ordinal);
            Assert.Equal((StoreWrite.Done, StoreWrite.Done), (store.Writable, store.State.Writable));
        }
        finally
        {
            _disk.Thaw();
        }

        Assert.True(await stuck);
        Assert.True(SpinWait.SpinUntil(() => store.State.Problem is null, TimeSpan.FromMinutes(1)));
    }

    [Fact]
    public async Task A_disk_that_does_not_keep_up_is_reported()
    {
        using var directory = new TemporaryDirectory();
        await using var store = RocksDbStore.Open(
            new RocksDbStoreOptions
            {
                Directory = directory["store"],
                Shards = 1,
                WriteBufferBytes = 64 << 10,
            },
            TimeProvider.System
        );
        var random = new Random(1);
        var value = new byte[16 << 10];
        for (var i = 0; store.State.Problem is null; i++)
        {
            Assert.True(i < 50_000, "It keeps up with everything.");
            random.NextBytes(value);
            Assert.Equal(
                StoreWrite.Done,
                await store.WriteAsync(new StoreBatch().Put(StoreKey.Data($"{random.Next()}"), value.ToArray()), Durability.Os, Cancel)
            );
        }

        Assert.Contains("cannot keep up", store.State.Problem, StringComparison.Ordinal);
        Assert.Equal(StoreWrite.Done, store.Writable);
    }

    private static StoreBatch Put(string key) => new StoreBatch().Put(StoreKey.Data(key), new byte[10_000]);

    // The store's thread may need any time to reach the disk.
    private Task PassUntilAsync(string what, Func<bool> holds) => RedisServer.UntilAsync(what, () =>
        {
            _time.Advance(TimeSpan.FromSeconds(1));
            return Task.FromResult(holds());
        });
}
