using System.Text.Json;
using Microsoft.Extensions.Options;
using Toystore.Node;
using Toystore.Tests.Server.Resp;

namespace Toystore.Tests.Server.Access;

/// <summary>The reports on slow, hot and big keys, as users get them over HTTP.</summary>
public sealed class InsightRightsTests
{
    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_user_sees_only_keys_that_it_may_read_and_nobody_sees_values()
    {
        await using var server = await GuardedServer.StartAsync();
        await server.SetAsync("u", "+@all ~own:* %W~secret:* db=0");
        await using var admin = await server.ConnectAsync();
        await admin.AskAsync("SET own:1 hunter2");
        await admin.AskAsync("HSET secret:1 field hunter2");
        await RunSlowScriptAsync(admin, "own:1");
        await RunSlowScriptAsync(admin, "secret:1");
        await server.SendAsync("token", "PUT /v1/keys/own:secret?database=1", new StringContent("hunter2"));
        foreach (var report in new[] { "slow", "hot", "big" })
        {
            var all = (await server.SendAsync("token", $"GET /v1/cluster/{report}")).Text;
            var own = (await server.SendAsync("u", $"GET /v1/cluster/{report}")).Text;
            Assert.Contains("secret:1", all, StringComparison.Ordinal);
            Assert.DoesNotContain("hunter2", all, StringComparison.Ordinal);
            Assert.Contains("own:1", own, StringComparison.Ordinal);
            Assert.DoesNotMatch("secret|hset|hash", own);
        }

        Assert.Equal(3, (await GetAsync<BigReport>(server, "token", "big")).Keys);
        var sizes = await GetAsync<BigReport>(server, "u", "big");
        Assert.Equal((1, Assert.Single(sizes.Largest).Bytes), (sizes.Keys, sizes.Bytes));
    }

    [Fact]
    public async Task Requests_are_counted_once_on_every_path()
    {
        await using var server = await GuardedServer.StartAsync();
        await using var client = await server.ConnectAsync();
        string[] requests = ["SET plain v", "GET plain", "MGET plain", "HSET packed f v", "HGET packed f", "MULTI", "INCR queued", "EXEC"];
        foreach (var request in requests.Append("PING"))
        {
            await client.AskAsync(request);
        }

        await server.SendAsync("token", "GET /v1/keys/http");
        var embedded = new HostedStore(server.Node, Options.Create(new ToystoreOptions()), TimeProvider.System, static _ =>
            Task.CompletedTask
        );
        await embedded.ExecuteAsync(KeyCommand.Of("INCR", "embedded"), Cancel);
        await embedded.RunAsync(new CommandRequest([ToystoreCommand.Of("EVAL", "return 1", 1, "embedded")]), Cancel);
        await embedded.ExecuteAsync(KeyCommand.Of("NONSENSE", "embedded"), Cancel);
        var hot = await GetAsync<HotReport>(server, "token", "hot");
        Assert.Equal(
            ["embedded 2 eval,incr", "http 1 get", "packed 2 hget,hset", "plain 3 get,mget,set", "queued 1 exec"],
            hot.Keys.Select(static key => $"{key.Key} {key.Requests} {string.Join(',', key.Commands.Order())}").Order()
        );
    }

    [Fact]
    public async Task The_time_that_a_command_blocks_is_not_slow()
    {
        await using var server = await GuardedServer.StartAsync();
        await using var client = await server.ConnectAsync();
        await client.AskAsync("BLPOP empty 0.05");
        await RunSlowScriptAsync(client, "k");
        Assert.DoesNotContain("BLPOP", await client.AskAsync("SLOWLOG GET"), StringComparison.Ordinal);
        Assert.Contains((await GetAsync<SlowReport>(server, "token", "slow")).Commands, static slow => slow.Key == "k");
        await client.AskAsync("SLOWLOG RESET");
        Assert.DoesNotContain((await GetAsync<SlowReport>(server, "token", "slow")).Commands, static slow => slow.Key == "k");
    }

    [Fact]
    public async Task A_slow_command_in_the_middle_of_a_pipeline_is_logged()
    {
        await using var server = await GuardedServer.StartAsync();
        await using var client = await server.ConnectAsync();
        await client.AskAsync("SETRANGE {a}text 8000 x");
        await client.SendAsync("INCR {a}n\r\nLCS {a}text {a}text LEN\r\n");
        Assert.Equal(":1 :8001", $"{await client.ReplyAsync()} {await client.ReplyAsync()}");
        var report = await GetAsync<SlowReport>(server, "token", "slow");
        Assert.Contains(report.Commands, static slow => slow is { Command: "lcs", Spent.Run: > 0 });
    }

    [Fact]
    public async Task Invalid_parameters_are_refused()
    {
        await using var server = await GuardedServer.StartAsync();
        string[] targets = ["slow?last=3601", "slow?limit=0", "hot?limit=101", "hot?prefix=a", $"big?prefix={new string('a', 257)}"];
        foreach (var target in targets)
        {
            Assert.Equal((target, 400), (target, (await server.SendAsync("token", $"GET /v1/cluster/{target}")).Status));
        }
    }

    /// <summary>Runs a script that is slow on any machine, with the argument <c>hunter2</c>.</summary>
    internal static async Task RunSlowScriptAsync(RespClient client, string key)
    {
        await client.SendAsync($"EVAL \"local n = 0 for i = 1, 3e6 do n = n + i % 7 end return 1\" 1 {key} hunter2\r\n");
        Assert.Equal(":1", await client.ReplyAsync());
    }

    private static async Task<T> GetAsync<T>(GuardedServer server, string user, string report) =>
        JsonSerializer.Deserialize<T>((await server.SendAsync(user, $"GET /v1/cluster/{report}")).Text, JsonSerializerOptions.Web)!;
}
