using System.Diagnostics;
using System.Net;
using StackExchange.Redis;
using Toystore.EndToEnd.Dev;
using Toystore.EndToEnd.Processes;
using Toystore.EndToEnd.Redis;

namespace Toystore.EndToEnd.Programs;

/// <summary>Redis clients with their default settings, on the five nodes of <c>toystore dev</c>.</summary>
[Collection(nameof(TimedTests))]
[ManyProcessors]
public sealed class SentinelFailoverTests : LocalClusterTests
{
    private static readonly TimeSpan OutageMax = TimeSpan.FromSeconds(10);

    [Fact]
    public async Task Clients_write_again_within_ten_seconds_when_their_node_is_cut_off_or_killed()
    {
        var folder = SingleServerTests.CopyPrograms(Root);
        var python = Machine.RequireProgram("/usr/bin/python3");
        Machine.Require(
            (await Keep(RunningProcess.Start(python, ["-c", "import redis"])).EndAsync(Cancel)).ExitCode == 0,
            "This test needs redis-py."
        );
        (
            await Keep(RunningProcess.Start(Machine.RequireProgram("npm"), ["install", "--no-audit", "--no-fund"], directory: folder))
                .EndAsync(Cancel)
        ).Expect(0);
        var dev = await StartAsync();

        // The worst order: each client asks the node that fails first.
        var master = await AgreedMasterAsync();
        var nodes = Enumerable.Range(1, 5).OrderBy(node => node != master).ToList();
        var ports = nodes.ConvertAll(node => $"{6100 + Offset + node}");
        var programs = StartPrograms();
        await using var referred = await ConnectionMultiplexer.ConnectAsync(Addresses(nodes, 6100) + ",serviceName=mymaster");
        await using var listed = await ConnectionMultiplexer.ConnectAsync(Addresses(nodes, 7100));
        await QueueProgramTests.UntilProgressAsync(programs);

        (await ToystoreAsync("dev", "cut", $"n{master}", "--data", Data)).Expect(0);
        await Task.WhenAll(UntilWritesAsync(referred), UntilWritesAsync(listed), QueueProgramTests.UntilProgressAsync(programs));

        // The other Sentinels may have moved the clients before the node itself has noticed the cut.
        await Polling.UntilAsync(
            "the cut-off node reports that it cannot write",
            async () => await WritableAsync(master) == HttpStatusCode.ServiceUnavailable,
            Cancel,
            OutageMax
        );
        Assert.Equal(HttpStatusCode.OK, await WritableAsync(nodes[1]));

        (await ToystoreAsync("dev", "heal", "--data", Data)).Expect(0);
        foreach (var node in nodes)
        {
            await Polling.UntilAsync("the node is the master again", async () => await MasterAsync(node) == master, Cancel);
        }

        await QueueProgramTests.UntilProgressAsync(programs);
        var later = StartPrograms(); // the first ones may have stayed at another node
        await QueueProgramTests.UntilProgressAsync(later);
        (await ToystoreAsync("dev", "kill", $"n{master}", "--data", Data)).Expect(0);
        await QueueProgramTests.UntilProgressAsync(later);
        dev.Interrupt();
        (await dev.EndAsync(Cancel)).Expect(0);

        RunningProcess[] StartPrograms() =>
            [
                Keep(RunningProcess.Start(python, ["sentinel.py", .. ports], directory: folder)),
                Keep(RunningProcess.Start("node", ["sentinel.js", "ioredis", "20", .. ports], directory: folder)),
                Keep(RunningProcess.Start("node", ["sentinel.js", "node-redis", "20", .. ports], directory: folder)),
                // It is usually idle when its node disconnects it, and then reconnects without asking a Sentinel.
                Keep(RunningProcess.Start("node", ["sentinel.js", "node-redis", "700", .. ports], directory: folder)),
            ];
    }

    [Fact]
    [FullCheck]
    public async Task A_joining_node_inherits_the_mode_and_a_Sentinel_and_keeps_them()
    {
        var dev = await StartAsync();
        string[] join =
        [
            .. $"serve --join {Addresses([1], 8100)} --peer {Addresses([6], 9100)} --http {Addresses([6], 8100)} --redis {Addresses([6], 7100)}".Split(
                ' '
            ),
            "--data",
            Path.Combine(Root, "n6"),
        ];
        var joined = Keep(RunningProcess.Toystore(join));
        await Polling.UntilAsync("the node has joined", async () => await WritableAsync(6) == HttpStatusCode.OK, Cancel);
        await Polling.UntilAsync("its Sentinel names a master", async () => await MasterAsync(asked: 6) is not null, Cancel);
        Assert.DoesNotContain("must be the same", await StatusAsync(), StringComparison.Ordinal);

        await joined.KillAsync();
        Keep(RunningProcess.Toystore([.. join, "--stale-reads", "on"]));
        await Polling.UntilAsync("the node is back", async () => await WritableAsync(6) == HttpStatusCode.OK, Cancel);
        using var redis = await RawRedis.ConnectAsync(7106 + Offset, Cancel);
        Assert.Equal("+OK\r\n", redis.Ask("SELECT", "1"));
        await Polling.UntilAsync(
            "the status warns",
            async () => (await StatusAsync()).Contains("--stale-reads must be the same", StringComparison.Ordinal),
            Cancel
        );
        dev.Interrupt();
        (await dev.EndAsync(Cancel)).Expect(0);
    }

    // Ten in a row, because a client that still uses the failed node for some of its requests has not moved.
    private static async Task UntilWritesAsync(ConnectionMultiplexer redis)
    {
        var outage = Stopwatch.StartNew();
        await Polling.UntilAsync(
            "StackExchange.Redis writes",
            async () =>
            {
                try
                {
                    await Task.WhenAll(Enumerable.Range(0, 10).Select(key => redis.GetDatabase().StringSetAsync($"key{key}", 1)))
                        .WaitAsync(TimeSpan.FromSeconds(1), Cancel);
                    return true;
                }
                catch (Exception failure)
                    when (failure is RedisException or TimeoutException or ObjectDisposedException or RedisCommandException)
                {
                    Assert.True(
                        outage.Elapsed < OutageMax,
                        $"{ConfigurationOptions.Parse(redis.Configuration).ToString(includePassword: false)}: {failure}"
                    );
                    return false;
                }
            },
            Cancel
        );
        TestContext.Current.TestOutputHelper?.WriteLine(
            $"{ConfigurationOptions.Parse(redis.Configuration).ToString(includePassword: false)} writes after {outage.Elapsed}."
        );
    }

    private string Addresses(IEnumerable<int> nodes, int ports) =>
        string.Join(',', nodes.Select(node => $"127.0.0.1:{ports + Offset + node}"));

    private async Task<string> StatusAsync() => (await ToystoreAsync("status", "--node", Addresses([6], 8100))).Output;

    // Nodes that have just started may not have heard from each other yet.
    private async Task<int> AgreedMasterAsync()
    {
        int?[] named = [];
        await Polling.UntilAsync(
            "all Sentinels name the same master",
            async () =>
            {
                named = await Task.WhenAll(Enumerable.Range(1, 5).Select(MasterAsync));
                return named.All(master => master is not null && master == named[0]);
            },
            Cancel
        );
        return named[0]!.Value;
    }

    private async Task<int?> MasterAsync(int asked)
    {
        using var sentinel = await RawRedis.ConnectAsync(6100 + Offset + asked, Cancel);
        var lines = sentinel.Ask("SENTINEL", "GET-MASTER-ADDR-BY-NAME", "mymaster").Split("\r\n");
        return int.TryParse(lines[^2], out var port) ? port - 7100 - Offset : null;
    }

    private async Task<HttpStatusCode?> WritableAsync(int node)
    {
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        try
        {
            using var response = await http.GetAsync(new Uri($"http://{Addresses([node], 8100)}/health/writable"), Cancel);
            return response.StatusCode;
        }
        catch (HttpRequestException)
        {
            return null; // it does not listen yet
        }
    }
}
