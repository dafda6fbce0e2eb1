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

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Only_a_caller_that_answers_a_peer_goes_on_in_the_thread_that_has_synced_and_that_has_given_up_the_pen(bool isForPeer)
    {
        var directory = Directory.CreateTempSubdirectory("toystore-gathered-");
        var options = new RocksDbStoreOptions { Directory = Path.Combine(directory.FullName, "store"), Shards = 1 };
        await using (var store = RocksDbStore.Open(options, TimeProvider.System))
        {
            var resumed = new TaskCompletionSource<(bool IsWriter, bool MayWrite)>(TaskCreationOptions.RunContinuationsAsynchronously);
            Assert.Equal(StoreWrite.Done, await PutAsync(store, Durability.Fsync));
            using (GatheredWrites.Begin()) // so that the write does not end before it has its continuation
            {
                GatheredWrites.AreForPeer = isForPeer;
                var writing = PutAsync(store, Durability.Fsync);
                GatheredWrites.AreForPeer = false;
                ResumeWithoutContext(writing, () =>
                    resumed.SetResult((GatheredWrites.IsWriter, PutAsync(store, Durability.Os).AsTask().IsCompleted))
                );
            }

            var (isWriter, mayWrite) = await resumed.Task;
            Assert.Equal(isForPeer, isWriter);
            Assert.True(mayWrite || !isWriter);
        }

        directory.Delete(recursive: true);
    }

    private static void ResumeWithoutContext(ValueTask<StoreWrite> writing, Action resume) =>
        writing.ConfigureAwait(false).GetAwaiter().UnsafeOnCompleted(resume);

    private static ValueTask<StoreWrite> PutAsync(RocksDbStore store, Durability durability) =>
        store.WriteAsync(new StoreBatch().Put(StoreKey.Data("k"), "v"u8.ToArray()), durability, CancellationToken.None);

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
