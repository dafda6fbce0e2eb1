using Toystore.Client;
using Toystore.EndToEnd.Hosting;
using Toystore.EndToEnd.Processes;

namespace Toystore.EndToEnd.Dev;

/// <summary>The code that Windows and macOS run in the place of epoll, <c>/proc</c> and a shell.</summary>
public sealed class PortableTests : LocalClusterTests
{
    private static readonly KeyValuePair<string, string> Portable = new("TOYSTORE_PORTABLE", "1");

    [Fact]
    [FullCheck]
    public async Task A_local_cluster_finds_its_nodes_and_keeps_the_contract()
    {
        var dev = await StartAsync(Portable);
        using var client = new ToystoreHttpClient(ToystoreHttpOptions.Parse($"{Members()[0].Http},timeout=00:01:00,listTimeout=00:01:00"));
        await ElementContract.CheckAsync(client);
        await client.SetAsync("greeting", "hello", cancellationToken: Cancel);

        Assert.Contains("is killed", (await DevAsync("kill", "n3")).Expect(0).Output, StringComparison.Ordinal);
        (await DevAsync("start", "n3")).Expect(0);
        await using (var redis = await StackExchange.Redis.ConnectionMultiplexer.ConnectAsync($"127.0.0.1:{7103 + Offset}"))
        {
            Assert.Equal("hello", await redis.GetDatabase().StringGetAsync("greeting"));
        }

        // A file that is older than the process with its id is about an earlier process.
        var pid = Path.Combine(Data, "n2", "pid");
        File.SetLastWriteTimeUtc(pid, DateTime.UtcNow.AddHours(-1));
        Assert.DoesNotContain("is killed", (await DevAsync("kill", "n2")).Output, StringComparison.Ordinal);
        File.SetLastWriteTimeUtc(pid, DateTime.UtcNow);

        (await DevAsync("stop")).Expect(0);
        (await dev.EndAsync(Cancel)).Expect(0);
    }

    [Fact]
    public async Task A_node_writes_its_log_itself_if_it_is_told_to()
    {
        var log = Path.Combine(Root, "log");
        await File.WriteAllTextAsync(log, "earlier\n", Cancel);
        var result = await ToystoreAsync("--output-to", log, "serve", "--data", Data, "--n", "x");
        Assert.Equal(("", ""), (result.Expect(2).Output, result.Error));
        Assert.Matches("^earlier\n.*--n", await File.ReadAllTextAsync(log, Cancel));
    }

    private Task<CommandResult> DevAsync(params string[] words) =>
        Keep(RunningProcess.Start(Dotnet.Host, [Dotnet.ToystoreDll, "dev", .. words, "--data", Data], environment: Portable))
            .EndAsync(Cancel);
}
