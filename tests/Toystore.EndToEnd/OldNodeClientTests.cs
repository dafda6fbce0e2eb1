using Toystore.EndToEnd.Processes;
using Toystore.Queues;

namespace Toystore.EndToEnd;

/// <summary>Today's packages at a cluster of the last release, which shares no connections.</summary>
[Collection(nameof(EarlierBuild))]
public sealed class OldNodeClientTests : RealProcessTests
{
    private const int Orders = 32;

    [Fact]
    public async Task Overlapping_calls_store_orders_with_their_jobs_and_receive_them()
    {
        var cluster = await StartEarlierAsync(EarlierBuild.LastRelease, new ClusterShape(1) { N = 1 });
        using var store = cluster[1].Connect();
        var queue = store.GetWorkQueue<int>("shipping");
        var orders = Enumerable.Range(1, Orders).ToList();

        await Task.WhenAll(
            orders.Select(order =>
                store.CreateTransaction().Set($"order:{order}", (order, "tea")).Enqueue(queue, order).CommitAsync(Cancel).AsTask()
            )
        );
        var shipped = await Task.WhenAll(orders.Select(_ => ShipAsync()));

        Assert.Equal(orders, shipped.Order());
        Assert.Equal(Orders, await store.IncrementAsync("shipped", 0, Cancel));
        Assert.Equal(new WorkQueueCounts(0, 0, 0, 0), await queue.GetCountsAsync(Cancel));

        async Task<int> ShipAsync()
        {
            var job = await queue.ReceiveAsync(cancellationToken: Cancel);
            Assert.Equal((job.Value, "tea"), await store.GetAsync<(int, string)>($"order:{job.Value}", cancellationToken: Cancel));
            await store.IncrementAsync("shipped", 1, Cancel);
            Assert.True(await job.CompleteAsync(Cancel));
            return job.Value;
        }
    }
}
