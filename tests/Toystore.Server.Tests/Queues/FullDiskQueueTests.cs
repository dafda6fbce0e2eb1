using Toystore.Queues;
using Toystore.Storage;
using Toystore.Tests.Node.Worlds;

namespace Toystore.Tests.Queues;

/// <summary>The commands of a queue's scripts, on nodes whose disks are full.</summary>
public sealed class FullDiskQueueTests
{
    [Theory]
    [InlineData(1, 3)]
    [InlineData(3, 3)]
    [InlineData(3, 200)]
    public void Workers_drain_a_queue_that_takes_no_more_jobs(int nodes, int jobs) =>
        TestCluster.Run(
            new ClusterShape(nodes)
            {
                N = nodes,
                R = (nodes / 2) + 1,
                W = (nodes / 2) + 1,
            },
            async cluster =>
            {
                var commands = new QueueCommands(new EngineStore(cluster, nodes - 1), new("q"), new());
                for (var number = 0; number < jobs; number++)
                {
                    await EnqueueAsync($"job{number}");
                }

                foreach (var node in cluster.Nodes)
                {
                    node.Store.Writable = StoreWrite.Full;
                    node.Store.Rule = static batch =>
                        batch.MakesRoom || batch.Changes[0].Key.Area == StoreArea.System ? StoreWrite.Done : StoreWrite.Full;
                }

                await cluster.PassAsync(2000);
                Assert.Equal(ToystoreError.DiskFull, (await Assert.ThrowsAsync<ToystoreException>(() => EnqueueAsync("more"))).Reason);

                IReadOnlyList<Delivery> held = [];
                for (var sequence = 1; sequence <= 3; sequence++)
                {
                    var done = held.Select(static job => new Settlement(job, SettleAction.Complete)).ToList();
                    held = (await commands.SyncAsync(new("worker", sequence, sequence - 1, Wanted: 100, done, []))).Received;
                }

                Assert.Equal(new(0, 0, 0, 0), await commands.CountAsync(CancellationToken.None));

                Task<bool> EnqueueAsync(string id) =>
                    commands.EnqueueAsync(new(id, new byte[100], "", default), keepsReceipt: false, CancellationToken.None);
            }
        );
}
