using Toystore.Queues;
using Toystore.Storage;
using Toystore.Tests.Node.Worlds;

namespace Toystore.Tests.Queues;

/// <summary>The commands of a queue's scripts, when the disks or a collection are full.</summary>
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

    [Theory]
    [InlineData(1)]
    [InlineData(5000)]
    public async Task A_queue_whose_payloads_or_states_fill_a_collection_is_full_and_can_be_drained(int payloadBytes)
    {
        var commands = new QueueCommands(new InMemoryToystore { CollectionBytesMax = 100_000 }, new("q"), new());
        var jobs = 0;
        var refusal = await Assert.ThrowsAsync<ToystoreException>(async () =>
        {
            for (; jobs < 100; jobs++)
            {
                var job = new NewJob($"{jobs}", new byte[payloadBytes], Type: new string('T', 2000), default);
                await commands.EnqueueAsync(job, keepsReceipt: false, CancellationToken.None);
            }
        });
        Assert.Equal(ToystoreError.QueueFull, refusal.Reason);
        Assert.Equal(jobs, (await commands.SyncAsync(new("worker", 1, 0, Wanted: 100, [], []))).Received.Count);
    }
}
