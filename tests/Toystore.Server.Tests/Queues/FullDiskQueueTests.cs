using Toystore.Queues;
using Toystore.Storage;
using Toystore.Tests.Node.Worlds;

namespace Toystore.Tests.Queues;

/// <summary>The commands of a queue's scripts, when the disks or a collection are full.</summary>
public sealed class FullDiskQueueTests
{
    private static ReadOnlyMemory<byte> AnyJob => Consumer.ToJson([new Consumer(new(""), new(), takesAll: true)]);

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

                await FillDisksAsync(cluster);
                Assert.Equal(ToystoreError.DiskFull, (await Assert.ThrowsAsync<ToystoreException>(() => EnqueueAsync("more"))).Reason);

                IReadOnlyList<Delivery> held = [];
                for (var sequence = 1; sequence <= 3; sequence++)
                {
                    var done = held.Select(static job => new Settlement(job, SettleAction.Complete)).ToList();
                    held = (await commands.SyncAsync(new("worker", sequence, sequence - 1, AnyJob, Wanted: [100], done, []))).Received;
                }

                Assert.Equal(new(0, 0, 0, 0), await commands.CountAsync(CancellationToken.None));

                Task<bool> EnqueueAsync(string id) =>
                    commands.EnqueueAsync(new(id, new byte[100], new(""), default), keepsReceipt: false, CancellationToken.None);
            }
        );

    [Fact]
    public void On_full_disks_a_worker_gets_past_other_types_and_settles_a_failure_without_its_detail() =>
        TestCluster.Run(new ClusterShape(3), async cluster =>
        {
            var commands = new QueueCommands(new EngineStore(cluster, 2), new("q"), new());
            await commands.EnqueueAsync(new("refund", new byte[1], new("Refund"), default), keepsReceipt: false, CancellationToken.None);
            await commands.EnqueueAsync(new("mail", new byte[1], new("Mail"), default), keepsReceipt: false, CancellationToken.None);
            await FillDisksAsync(cluster);

            var mails = Consumer.ToJson([new Consumer(new("Mail"), new())]);
            var mail = Assert.Single((await commands.SyncAsync(new("worker", 1, 0, mails, Wanted: [1], [], []))).Received);
            var failure = new Settlement(mail, SettleAction.DeadLetter, new string('x', 1000));
            var refusal = await Assert.ThrowsAsync<ToystoreException>(() =>
                commands.SyncAsync(new("worker", 2, 1, mails, [0], [failure], []))
            );
            Assert.Equal(ToystoreError.DiskFull, refusal.Reason);
            await commands.SyncAsync(new("worker", 3, 1, mails, [0], [failure with { KeepsDetail = false }], []));
            await commands.SetPausedAsync(true, CancellationToken.None);
            Assert.Equal(new(1, 0, 0, 1), await commands.CountAsync(CancellationToken.None));
        });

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
                var job = new NewJob($"{jobs}", new byte[payloadBytes], Type: new(new string('T', 2000)), default);
                await commands.EnqueueAsync(job, keepsReceipt: false, CancellationToken.None);
            }
        });
        Assert.Equal(ToystoreError.QueueFull, refusal.Reason);
        Assert.Equal(jobs, (await commands.SyncAsync(new("worker", 1, 0, AnyJob, Wanted: [100], [], []))).Received.Count);
    }

    private static async Task FillDisksAsync(TestCluster cluster)
    {
        foreach (var node in cluster.Nodes)
        {
            node.Store.Writable = StoreWrite.Full;
            node.Store.Rule = static batch =>
                batch.MakesRoom || batch.Changes[0].Key.Area == StoreArea.System ? StoreWrite.Done : StoreWrite.Full;
        }

        await cluster.PassAsync(2000);
    }
}
