using System.Collections.Concurrent;
using System.Runtime.Versioning;
using Toystore.Storage;

namespace Toystore.Tests.Storage;

/// <summary>What is on a disk after it has lost power.</summary>
[UnsupportedOSPlatform("windows")]
[Integration]
public sealed class PowerCutTests : IDisposable
{
    private readonly PowerCutDisk _disk = new();

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    public void Dispose() => _disk.Dispose();

    [Fact]
    public void A_small_file_and_its_new_directories_survive_a_power_cut()
    {
        foreach (var text in (string[])["one", "two"])
        {
            DurableFile.Write(_disk["new/directories/file"], text);
            _disk.CutPower();
            Assert.Equal(text, File.ReadAllText(_disk["new/directories/file"]));
        }
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public async Task A_store_has_every_write_that_was_acknowledged_with_fsync(int seed)
    {
        var random = new Random(seed);
        var options = new RocksDbStoreOptions
        {
            Directory = _disk["store"],
            Shards = 1,
            FreeBytesReserve = 0,
            WriteBufferBytes = 1 << 20,
        };
        List<string> expected = [];
        for (var round = 0; round < 3; round++)
        {
            await using var store = RocksDbStore.Open(options, TimeProvider.System);
            var acknowledged = new ConcurrentQueue<string>();
            var writers = Enumerable
                .Range(0, 4)
                .Select(writer => WriteAsync(store, $"{round}/{writer}", new Random(random.Next()), acknowledged))
                .ToList();
            while (acknowledged.Count < 100)
            {
                Assert.DoesNotContain(writers, writer => writer.IsCompleted);
                await Task.Yield();
            }

            // Up to now: a sync that is under way when ext4 is shut down may be told that it succeeded. A disk without power says nothing.
            expected.AddRange(acknowledged);
            _disk.CutPower(letGo: () => store.DisposeAsync().AsTask().Wait(Cancel));
            await Task.WhenAll(writers);

            await using var after = RocksDbStore.Open(options, TimeProvider.System);
            foreach (var key in expected)
            {
                Assert.Equal(StoreReadStatus.Found, (await after.GetAsync(StoreKey.Data(key), Cancel)).Status);
            }
        }
    }

    private static async Task WriteAsync(RocksDbStore store, string name, Random random, ConcurrentQueue<string> acknowledged)
    {
        try
        {
            for (var i = 0; ; i++)
            {
                var value = new byte[random.Next(4) == 0 ? random.Next(60_000) : random.Next(1000)];
                random.NextBytes(value);
                var durability = random.Next(3) == 0 ? Durability.Os : Durability.Fsync;
                if (
                    await store.WriteAsync(new StoreBatch().Put(StoreKey.Data($"{name}/{i}"), value), durability, Cancel) != StoreWrite.Done
                )
                {
                    return;
                }

                if (durability == Durability.Fsync)
                {
                    acknowledged.Enqueue($"{name}/{i}");
                }
            }
        }
        catch (ObjectDisposedException)
        {
            // the power is gone
        }
    }
}
