using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Toystore.Client;
using Toystore.EndToEnd.Processes;
using Toystore.Node;

namespace Toystore.EndToEnd.Hosting;

/// <summary>An application sees the same store, whether it hosts a node or asks one.</summary>
public sealed class StoreContractTests : RealProcessTests
{
    [Fact]
    public Task A_store_in_memory_keeps_the_contract_for_collections() => ElementContract.CheckAsync(new InMemoryToystore());

    [Fact]
    public async Task A_client_keeps_the_contract_for_collections()
    {
        var cluster = await StartClusterAsync(new ClusterShape(2) { Durability = "os" });
        using var client = cluster[1].Connect();
        await ElementContract.CheckAsync(client);
    }

    [Fact]
    [Smoke]
    public async Task A_node_in_this_process_keeps_the_contract()
    {
        var builder = Host.CreateApplicationBuilder();
        builder.Services.AddToystore(options =>
        {
            options.ClusterId = Guid.NewGuid().ToString();
            options.NodeId = "n1";
            options.DataDirectory = Path.Combine(Root, "n1");
            options.Members.Add(new MemberOptions { Id = "n1", Peer = $"127.0.0.1:{FreePorts.Take(1)[0]}" });
        });
        using var host = builder.Build();
        await host.StartAsync(Cancel);
        var view = host.Services.GetRequiredService<IClusterView>();
        await Polling.UntilAsync("the node is ready", async () => (await view.StatusAsync(Cancel)).Healthy, Cancel);
        await StoreContract.CheckAsync(host.Services.GetRequiredService<IToystore>());
        await ElementContract.CheckAsync(host.Services.GetRequiredService<IToystore>());
        await host.StopAsync(Cancel);
    }

    [Fact]
    public async Task A_client_of_a_cluster_keeps_the_contract_and_goes_to_owners_it_was_not_told_of()
    {
        var cluster = await StartClusterAsync(new ClusterShape(4) { Durability = "os" });
        await using var application = new ServiceCollection()
            .AddToystoreClient(
                new ToystoreHttpOptions
                {
                    Nodes = [cluster[1].Http],
                    Timeout = Polling.Limit,
                    ListTimeout = Polling.Limit,
                }
            )
            .BuildServiceProvider();
        var store = application.GetRequiredService<IToystore>();
        await StoreContract.CheckAsync(store);

        // Now it knows the others, and does without the only one it was told of.
        await cluster[1].KillAsync();
        for (var i = 0; i < 50; i++)
        {
            Expect.Done(await store.PutAsync($"after{i}", new Value("v"u8.ToArray()), cancellationToken: Cancel));
            Assert.IsType<ReadOutcome.Found>(await store.GetAsync($"after{i}", cancellationToken: Cancel));
        }
    }
}
