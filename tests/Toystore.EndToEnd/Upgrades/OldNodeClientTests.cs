using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Toystore.EndToEnd.Processes;
using Toystore.Queues;

namespace Toystore.EndToEnd.Upgrades;

/// <summary>Today's packages at a cluster of an earlier release. Those take no write as POST, and 0.7.0 shares no connections.</summary>
[Collection(nameof(EarlierBuild))]
public sealed class OldNodeClientTests : RealProcessTests
{
    private const int Orders = 32;

    [Theory]
    [InlineData(EarlierBuild.OldestPeer)]
    [InlineData(EarlierBuild.LastRelease)]
    public async Task Writes_of_keys_and_collections_fall_back_on_their_usual_methods(string release)
    {
        var cluster = await StartEarlierAsync(release, new ClusterShape(1) { N = 1 });
        using var writing = cluster[1].Connect();
        using var replacing = cluster[1].Connect();
        using var removing = cluster[1].Connect();
        Assert.True(await writing.TryAddAsync("key", "value", cancellationToken: Cancel));
        Assert.Equal("value", await writing.GetStringAsync("key", Cancel));

        await writing.CallAsync("SADD", ["set", "old"], Cancel);
        CollectionElement[] elements = [new("a"u8.ToArray()), new("b"u8.ToArray())];
        await replacing.AddElementsAsync("set", CollectionType.Set, elements, new() { Replaces = true }, Cancel);
        await removing.RemoveElementsAsync("set", ["a"u8.ToArray()], Cancel);
        Assert.Equal("b", $"{Assert.Single(((CommandOutcome.Many)await writing.CallAsync("SMEMBERS", ["set"], Cancel)).Items)}");
    }

    [Theory]
    [InlineData(EarlierBuild.OldestPeer)]
    [InlineData(EarlierBuild.LastRelease)]
    public async Task Overlapping_calls_store_orders_with_their_jobs_and_receive_them(string release)
    {
        var cluster = await StartEarlierAsync(release, new ClusterShape(1) { N = 1 });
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

    [Theory]
    [InlineData(EarlierBuild.OldestPeer)]
    [InlineData(EarlierBuild.LastRelease)]
    public async Task A_host_gets_past_jobs_of_another_type_and_the_command_line_shows_and_controls_its_queue(string release)
    {
        var cluster = await StartEarlierAsync(release, new ClusterShape(1) { N = 1 });
        using var store = cluster[1].Connect();
        var refunds = store.GetWorkQueue<Refund>("shop");
        await Task.WhenAll(Enumerable.Range(0, 700).Select(_ => refunds.EnqueueAsync(new Refund(5), cancellationToken: Cancel).AsTask()));
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder
            .Services.AddSingleton<IToystore>(store)
            .AddToystoreWorker<Mail, Failing>("shop", static options => options.MaxAttempts = 1)
            .AddToystoreWorker<Uri, Failing>("shop")
            .AddToystoreRecurringJob("shop", "often", "* * * * * *", static _ => new Mail("ann"));
        using var host = builder.Build();
        await host.StartAsync(Cancel);
        while (await refunds.GetCountsAsync(Cancel) is { Dead: 0 })
        {
            await Task.Delay(TimeSpan.FromMilliseconds(100), Cancel);
        }

        await QueueAsync("pause", "shop");
        await QueueAsync("trigger", "shop", "often");
        Assert.Matches(@"(?s)paused.*can run 700 jobs of refund.*often", await QueueAsync("show", "shop"));
        Assert.Contains("refund", await QueueAsync("jobs", "shop"), StringComparison.Ordinal);
        Assert.Contains(Failing.Message, await QueueAsync("dead", "shop"), StringComparison.Ordinal);
        await QueueAsync("resume", "shop");
        await host.StopAsync(Cancel);

        async Task<string> QueueAsync(params string[] words)
        {
            var command = Keep(
                RunningProcess.Start(Dotnet.Host, [Dotnet.ToystoreDll, "queue", .. words, "--node", cluster[1].HttpAddress])
            );
            return (await command.EndAsync(Cancel)).Expect(0).Output;
        }
    }

    private sealed record Mail(string To);

    [JobType("refund")]
    private sealed record Refund(int Cents);

    private sealed class Failing : IJobHandler<Mail>, IJobHandler<Uri>
    {
        public static string Message { get; } = new('x', 1000);

        public Task HandleAsync(Job<Mail> job, CancellationToken cancellationToken) => throw new IOException(Message);

        public Task HandleAsync(Job<Uri> job, CancellationToken cancellationToken) => throw new IOException(Message);
    }
}
