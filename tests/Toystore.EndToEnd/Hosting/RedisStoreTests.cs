using System.Text;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Toystore.EndToEnd.Processes;
using Toystore.EndToEnd.Redis;
using Toystore.Node;
using Toystore.Storage.Redis;

namespace Toystore.EndToEnd.Hosting;

/// <summary>A node in another application whose records lie in a real redis-server.</summary>
public sealed class RedisStoreTests : RealProcessTests
{
    private static readonly string[] Lasting = ["--appendonly", "yes", "--appendfsync", "always"];
    private static readonly WriteOptions Patient = new() { Timeout = TimeSpan.FromSeconds(60) };

    private readonly int[] _ports = FreePorts.Take(2);
    private readonly string _cluster = Guid.NewGuid().ToString();

    [Fact]
    public async Task A_node_over_redis_keeps_its_keys_and_says_what_is_wrong_while_redis_is_away()
    {
        var server = Keep(await RealRedis.StartAsync(_ports[1], Root, Cancel, Lasting));
        using (var host = await StartNodeAsync())
        {
            Assert.Equal(WriteDurability.Fsync, Expect.Done(await PutAsync(host, "first")).Durability);
            await host.StopAsync(Cancel);
        }

        using var again = await StartNodeAsync();
        await Polling.UntilAsync("the node knows its keys again", async () => await GetAsync(again) is ReadOutcome.Found, Cancel);
        Assert.Equal("first", await TextAsync(again));

        // The outcome of a write that finds the failure is unknown, and so is the value of its key.
        var store = again.Services.GetRequiredService<IToystore>();
        await server.KillAsync();
        await Polling.UntilAsync(
            "the node says what is wrong",
            async () =>
                await store.PutAsync("probe", new Value("x"u8.ToArray()), null, Cancel) is WriteOutcome.NotDone refused
                && refused.Detail.Contains(
                    $"The redis-server at 127.0.0.1:{_ports[1]} does not answer: start it",
                    StringComparison.Ordinal
                ),
            Cancel
        );
        Assert.IsType<WriteOutcome.NotDone>(await PutAsync(again, "second"));
        Assert.Equal("first", await TextAsync(again));

        Keep(await RealRedis.StartAsync(_ports[1], Root, Cancel, Lasting));
        await Polling.UntilAsync("writes go on", async () => await PutAsync(again, "third") is WriteOutcome.Done, Cancel);
        Assert.Equal("third", await TextAsync(again));
        await again.StopAsync(Cancel);
    }

    [Fact]
    public async Task A_data_directory_together_with_a_custom_store_is_refused()
    {
        using var host = Node(options => options.DataDirectory = Root);
        var problem = Assert.Single((await Assert.ThrowsAnyAsync<OptionsValidationException>(() => host.StartAsync(Cancel))).Failures);
        Assert.Contains("DataDirectory must be empty", problem, StringComparison.Ordinal);
    }

    private static ValueTask<WriteOutcome> PutAsync(IHost host, string text) =>
        host
            .Services.GetRequiredService<IToystore>()
            .PutAsync(
                "key",
                new Value(Encoding.UTF8.GetBytes(text), "text/plain"),
                Patient with
                {
                    Policy = Core.Placement.ConflictPolicy.LastWriteWins,
                },
                Cancel
            );

    private static ValueTask<ReadOutcome> GetAsync(IHost host) =>
        host.Services.GetRequiredService<IToystore>().GetAsync("key", new ReadOptions { Timeout = TimeSpan.FromSeconds(60) }, Cancel);

    private static async Task<string> TextAsync(IHost host) =>
        Encoding.UTF8.GetString(Assert.IsType<ReadOutcome.Found>(await GetAsync(host)).Values.Single().Bytes.Span);

    private async Task<IHost> StartNodeAsync()
    {
        var host = Node(_ => { });
        await host.StartAsync(Cancel);
        await Polling.UntilAsync("the node is up", () => host.Services.GetRequiredService<INodeHealth>().Problem is null, Cancel);
        return host;
    }

    private IHost Node(Action<ToystoreOptions> more)
    {
        var builder = Host.CreateEmptyApplicationBuilder(new HostApplicationBuilderSettings());
        builder.Logging.ClearProviders();
        builder.Services.AddToystore(options =>
        {
            options.ClusterId = _cluster;
            options.NodeId = "n1";
            options.Members.Add(new MemberOptions { Id = "n1", Peer = $"127.0.0.1:{_ports[0]}" });
            var redis = new RedisStoreOptions { Server = $"127.0.0.1:{_ports[1]}", Prefix = "toystore:n1:" };
            options.OpenStore = async cancel => await RedisStore.OpenAsync(redis, TimeProvider.System, cancel);
            more(options);
        });
        return builder.Build();
    }
}
