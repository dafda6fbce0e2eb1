using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;
using Toystore.Core;
using Toystore.Core.Agreement;
using Toystore.Node;
using Toystore.Node.Changes;
using Toystore.Node.Cluster;
using Toystore.Storage;

namespace Toystore.Tests.Node;

/// <summary>The single node of an application that has called <c>AddToystore()</c>.</summary>
public sealed class LoneNodeTests
{
    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    [Integration]
    public async Task Two_applications_run_side_by_side_and_again_after_a_restart()
    {
        var root = Directory.CreateTempSubdirectory("toystore-test-");
        try
        {
            for (var start = 1; start <= 2; start++)
            {
                using var one = Application(TimeProvider.System, ("DataDirectory", Path.Combine(root.FullName, "one")));
                using var other = Application(TimeProvider.System, ("DataDirectory", Path.Combine(root.FullName, "other")));
                foreach (var host in (IHost[])[one, other])
                {
                    await host.StartAsync(Cancel);
                    var store = host.Services.GetRequiredService<IToystore>();
                    Assert.Equal(start, await store.UpdateAsync<int>("starts", static starts => starts + 1, cancellationToken: Cancel));
                }

                await one.StopAsync(Cancel);
                await other.StopAsync(Cancel);
            }
        }
        finally
        {
            root.Delete(recursive: true);
        }
    }

    [Theory]
    [InlineData("Members:0:Redis", "127.0.0.1:6379", true)]
    [InlineData("Members:0:Peer", "127.0.0.1:9101", false)]
    [InlineData("Members:0:Http", "127.0.0.1:8101", false)]
    [InlineData("ListenPeer", "0.0.0.0:9101", false)]
    [InlineData("ClusterId", "5f0c0b1e-6d0a-4c57-9d43-2d8b2a3c9e10", false)]
    public async Task A_node_that_others_could_join_has_its_port(string setting, string value, bool hasNoPort) =>
        Assert.Equal(hasNoPort, await HasNoPortAsync(new MemoryStore(), (setting, value)));

    [Theory]
    [InlineData(1, true)]
    [InlineData(2, false)]
    public async Task A_node_that_others_have_joined_keeps_its_port(int members, bool hasNoPort)
    {
        var store = new MemoryStore();
        var options = new ToystoreOptions
        {
            ClusterId = "5f0c0b1e-6d0a-4c57-9d43-2d8b2a3c9e10",
            NodeId = "n1",
            Store = StoreKind.Memory,
        };
        for (var member = 1; member <= members; member++)
        {
            options.Members.Add(new MemberOptions { Id = $"n{member}", Peer = $"127.0.0.1:{9100 + member}" });
        }

        var topology = OptionsReader.Read(options, out _)!.Topology;
        var self = new NodeId(1);
        var disk = new DiskId(1);
        var edition = Edition.First(topology, self, default, "The cluster was founded.");
        var decree = Decree.First(new SeedList([self]), topology.Epoch.Lineage, [new AcceptorName(self, disk)], edition.Encode());
        var record = HostedAcceptor.RecordOf(AcceptorState.OfNewDisk(disk).Knowing(decree));
        await store.WriteAsync(new StoreBatch().Put(HostedAcceptor.Place, record), Durability.Fsync, Cancel);
        Assert.Equal(hasNoPort, await HasNoPortAsync(store));
    }

    [Fact]
    public async Task A_time_to_live_counts_from_the_clock_of_the_application()
    {
        var time = new DayAhead();
        using var host = Application(time, ("Store", "Memory"));
        await host.StartAsync(Cancel);
        foreach (
            var store in (IToystore[])[host.Services.GetRequiredService<IToystore>(), host.Services.GetRequiredService<ToystoreNode>()]
        )
        {
            await store.SetAsync("k", "v", TimeSpan.FromHours(1), Cancel);
            Assert.Equal("v", await store.GetStringAsync("k", Cancel));
        }

        await host.StopAsync(Cancel);
    }

    private static async Task<bool> HasNoPortAsync(IStore store, params (string Name, string Value)[] settings)
    {
        using var host = Application(TimeProvider.System, [("Store", "Memory"), .. settings]);
        var options = host.Services.GetRequiredService<IOptions<ToystoreOptions>>().Value;
        return NoNetwork.Suits(
            options,
            await StoredTopology.ReadAsync(OptionsReader.Read(options, out _)!, store, TimeProvider.System, Cancel)
        );
    }

    private static IHost Application(TimeProvider time, params (string Name, string Value)[] settings)
    {
        var builder = Host.CreateEmptyApplicationBuilder(new HostApplicationBuilderSettings());
        builder.Configuration.AddInMemoryCollection(
            settings.Select(static each => KeyValuePair.Create($"Toystore:{each.Name}", (string?)each.Value))
        );
        builder.Services.AddSingleton(time).AddToystore();
        return builder.Build();
    }

    private sealed class DayAhead : TimeProvider
    {
        public override DateTimeOffset GetUtcNow() => base.GetUtcNow().AddDays(1);
    }
}
