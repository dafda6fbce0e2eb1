using Toystore.Client;
using Toystore.EndToEnd.Processes;

namespace Toystore.EndToEnd.Queues;

/// <summary>Workers of typed queues, connected through the client.</summary>
[ManyProcessors]
public sealed class QueueFailoverTests : RealProcessTests
{
    [Fact]
    public async Task Idle_workers_get_their_items_after_the_leader_is_killed()
    {
        var cluster = await StartClusterAsync(new ClusterShape(3) { Durability = "os" });
        using var client = new ToystoreHttpClient(
            new ToystoreHttpOptions { Nodes = [.. cluster.Nodes.Select(static node => node.Http)], Timeout = Polling.Limit }
        );

        var queues = Enumerable.Range(0, 12).Select(number => client.GetQueue<int>($"jobs:{number}")).ToList();
        var workers = queues.ConvertAll(queue => queue.DequeueAsync(Cancel).AsTask());
        Assert.False((await queues[0].TryDequeueAsync(TimeSpan.FromSeconds(2), Cancel)).Found);
        var leader = await cluster.LeaderAsync(Cancel);
        await leader.KillAsync();

        using var producer = cluster.OtherThan(leader).Connect();
        foreach (var (number, queue) in queues.Index())
        {
            await Polling.UntilAsync(
                "the log has a leader",
                async () => await producer.ExecuteAsync(KeyCommand.Of("LPOP", queue.Key), Cancel) is CommandOutcome.Nothing,
                Cancel
            );
            await producer.GetQueue<int>(queue.Key).EnqueueAsync(number, Cancel);
        }

        Assert.Equal(Enumerable.Range(0, queues.Count), await Task.WhenAll(workers).WaitAsync(Polling.Limit, Cancel));
    }
}
