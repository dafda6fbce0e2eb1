using Toystore.Node.Peers.Messages;
using Toystore.Storage;
using Toystore.Tests.Node.Worlds;

namespace Toystore.Tests.Node.Quorum;

public sealed class DeleteTests
{
    [Fact]
    public void A_repeated_delete_still_reaches_W_owners() =>
        TestCluster.Run(async cluster =>
        {
            var key = cluster.KeyWhere(owners => owners[0] == 0);
            await cluster.PutAsync(0, key, "v", w: 3);
            cluster.Crash(2);
            Assert.IsType<WriteOutcome.Done>(await cluster[0].DeleteAsync(key));
            await cluster.StartAsync(2);
            Assert.Equal(3, Assert.IsType<WriteOutcome.Done>(await cluster[0].DeleteAsync(key, new WriteOptions { W = 3 })).Copies);
            Assert.IsType<ReadOutcome.NotFound>(await cluster[2].GetAsync(key, new ReadOptions { R = 1 }));
        });

    [Fact]
    public void A_repeated_delete_still_gets_the_requested_durability() =>
        TestCluster.Run(async cluster =>
        {
            var key = cluster.KeyWhere(owners => owners[0] == 0);
            await cluster.PutAsync(0, key, "v");
            Assert.IsType<WriteOutcome.Done>(await cluster[0].DeleteAsync(key, new WriteOptions { Durability = WriteDurability.Os }));
            Assert.IsType<WriteOutcome.Done>(await cluster[0].DeleteAsync(key, new WriteOptions { Durability = WriteDurability.Fsync }));
            Assert.Equal(
                Durability.Fsync,
                Assert.IsType<PeerRequest.Store>(cluster.Fabric.Sent.Last(sent => sent.Request is PeerRequest.Store).Request).Durability
            );
        });

    [Fact]
    public void Deleting_a_missing_key_leaves_no_record() =>
        TestCluster.Run(async cluster =>
        {
            var key = cluster.KeyWhere(owners => owners[0] == 0);
            Assert.IsType<WriteOutcome.Done>(await cluster[0].DeleteAsync(key, new WriteOptions { W = 3 }));
            Assert.DoesNotContain(cluster.Fabric.Sent, sent => sent.Request is PeerRequest.Store);
        });
}
