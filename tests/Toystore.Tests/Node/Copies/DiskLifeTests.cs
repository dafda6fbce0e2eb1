using Toystore.Storage;
using Toystore.Tests.Node.Worlds;

namespace Toystore.Tests.Node.Copies;

/// <summary>The record with which a node detects that its disk may have lost writes.</summary>
public sealed class DiskLifeTests
{
    [Fact]
    public void Concurrent_unsynced_writes_store_the_unsynced_flag_only_once() =>
        TestCluster.Run(new ClusterShape(Members: 1), async cluster =>
        {
            await cluster.PassAsync(LogWorld.Settling);
            var store = cluster.Nodes[0].Store;
            var before = Synced(store);
            store.HoldWrites();
            var writes = Enumerable
                .Range(0, 50)
                .Select(i =>
                    cluster[0].PutAsync($"k{i}", TestCluster.Value("v"), new WriteOptions { Durability = WriteDurability.Os }).AsTask()
                )
                .ToList();
            store.ReleaseWrites();
            Assert.All(await Task.WhenAll(writes), outcome => Assert.IsType<WriteOutcome.Done>(outcome));
            Assert.Equal(1, Synced(store) - before);
        });

    private static int Synced(FaultyStore store) =>
        store.Asked.Count(static asked => asked is { Durability: Durability.Fsync, Batch.Changes: [{ Key.Area: StoreArea.System }, ..] });
}
