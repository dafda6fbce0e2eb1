using Toystore.Storage;

namespace Toystore.Tests.Storage;

[Integration]
public sealed class GatheredWritesTests
{
    [Fact]
    public async Task Writes_that_a_thread_begins_together_reach_the_disk_as_one_batch()
    {
        var directory = Directory.CreateTempSubdirectory("toystore-gathered-");
        await using (
            var store = RocksDbStore.Open(
                new RocksDbStoreOptions { Directory = Path.Combine(directory.FullName, "store"), Shards = 1 },
                TimeProvider.System
            )
        )
        {
            var before = store.State.Work;
            Assert.All(await Task.WhenAll(Begin(store, 16)), static outcome => Assert.Equal(StoreWrite.Done, outcome));
            var after = store.State.Work;
            Assert.Equal((16, 1), (after.Writes - before.Writes, after.Batches - before.Batches));
        }

        directory.Delete(recursive: true);
    }

    private static Task<StoreWrite>[] Begin(RocksDbStore store, int count)
    {
        using (GatheredWrites.Begin())
        {
            return
            [
                .. Enumerable
                    .Range(0, count)
                    .Select(i =>
                        store
                            .WriteAsync(
                                new StoreBatch().Put(StoreKey.Data($"k{i}"), "v"u8.ToArray()),
                                Durability.Os,
                                TestContext.Current.CancellationToken
                            )
                            .AsTask()
                    ),
            ];
        }
    }
}
