using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Toystore.EndToEnd.Processes;
using Toystore.Queues;
using Toystore.Tests.Released;

namespace Toystore.EndToEnd.Upgrades;

/// <summary>The client and the workers of the last two releases, at today's nodes.</summary>
public sealed class ReleasedClientTests : RealProcessTests
{
    private const int Orders = 20;

    /// <summary>An application with the libraries of a release: <c>tests/Released/Programs/Client.cs</c>.</summary>
    public interface IApplication
    {
        /// <summary>Starts a host whose worker takes each order of the queue <c>shop</c>, and enqueues its bill there.</summary>
        Task<IHost> StartAsync(string connectionString);

        /// <summary>Makes the calls that the manual shows, and asserts their results.</summary>
        Task CallAsync(IHost host, CancellationToken cancellationToken);
    }

    [Theory]
    [InlineData(ReleasedLibraries.Previous)]
    [InlineData(ReleasedLibraries.Last)]
    public async Task The_client_of_a_release_works_and_its_worker_shares_a_queue_with_one_of_today(string release)
    {
        var compiling = Task.Run(() => ReleasedLibraries.Create<IApplication>(Dotnet.Repository, release, "Client"), Cancel);
        var cluster = NewCluster(new ClusterShape(3) { Policy = "replace" });
        foreach (var node in cluster.Nodes)
        {
            node.Flags = ["--request-timeout", "30s"]; // the first requests of a new process on a busy machine are slow
        }

        await cluster.StartAsync(Cancel);
        var application = await compiling;
        using var old = await application.StartAsync(string.Join(',', cluster.Nodes.Select(static node => node.HttpAddress)));
        await application.CallAsync(old, Cancel);

        using var store = cluster[2].Connect();
        Assert.Equal("written by the old client", await store.GetStringAsync("greeting", Cancel));

        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddSingleton<IToystore>(store).AddToystoreWorker<Bill, Cashier>("shop");
        using var today = builder.Build();
        await today.StartAsync(Cancel);
        var orders = store.GetWorkQueue<Order>("shop");
        await Task.WhenAll(
            Enumerable.Range(1, Orders).Select(id => orders.EnqueueAsync(new Order(id), cancellationToken: Cancel).AsTask())
        );
        await Polling.UntilAsync("all jobs are done", async () => await orders.GetCountsAsync(Cancel) is (0, 0, 0, _), Cancel);

        Assert.Empty(await orders.DeadLettersAsync(Cancel).ToListAsync(Cancel));
        var paid = await store.GetManyAsync<int>(
            [.. Enumerable.Range(1, Orders).Select(static id => $"paid:{id}")],
            cancellationToken: Cancel
        );
        Assert.Equal(Enumerable.Range(1, Orders).Select(static id => 100 * id), paid.Values.Order());
        await Task.WhenAll(old.StopAsync(Cancel), today.StopAsync(Cancel));
    }

    public sealed record Order(int Id);

    public sealed record Bill(int OrderId, int Cents);

    private sealed class Cashier(IToystore store) : IJobHandler<Bill>
    {
        public async Task HandleAsync(Job<Bill> job, CancellationToken cancellationToken) =>
            await store.SetAsync($"paid:{job.Value.OrderId}", job.Value.Cents, cancellationToken: cancellationToken);
    }
}
