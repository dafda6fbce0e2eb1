using System.Diagnostics;
using System.Text.Json;
using Toystore.EndToEnd.Processes;

namespace Toystore.EndToEnd.Hosting;

/// <summary>samples/AppHost, run by Aspire's own orchestrator.</summary>
public sealed class AspireTests : RealProcessTests
{
    private readonly int[] _ports = FreePorts.Take(4);

    private string Data => Path.Combine(Root, "data");

    [Fact]
    [FullCheck]
    public async Task The_app_host_runs_three_nodes_for_both_clients_and_keeps_their_data()
    {
        // Aspire builds the game first, and its proxy holds requests until then.
        using var game = new HttpClient { BaseAddress = new Uri($"http://localhost:{_ports[0]}"), Timeout = 3 * Polling.Limit };
        var host = StartHost();
        var contract = new GameContract(game);
        await contract.CheckAsync(async () =>
        {
            await UseAsRedisAsync();
            using var node = Process.GetProcessById(ProcessWith($"TOYSTORE_DATA={Path.Combine(Data, "n1")}").Id);
            node.Kill();
            await node.WaitForExitAsync(Cancel);
        });
        await StopAsync(host);

        host = StartHost();
        await contract.VisitAsync();
        await StopAsync(host);
    }

    [Fact]
    public async Task A_published_app_host_has_containers_that_know_each_other_and_share_a_token()
    {
        var file = Path.Combine(Root, "manifest.json");
        (await StartHost("--operation", "publish", "--publisher", "manifest", "--output-path", file).EndAsync(Cancel)).Expect(0);

        var resources = JsonElement.Parse(await File.ReadAllTextAsync(file, Cancel)).GetProperty("resources");
        var node = resources.GetProperty("store-n2");
        var client = resources.GetProperty("game").GetProperty("env");
        string? Variable(string name) => node.GetProperty("env").GetProperty(name).GetString();
        Assert.Equal(
            ("toystore:latest", "/home/app"),
            (node.GetProperty("image").GetString(), node.GetProperty("volumes")[0].GetProperty("target").GetString())
        );
        Assert.Equal(
            ("n2", "{store-token.value}", "{store-key.value}A="),
            (Variable("TOYSTORE_ID"), Variable("TOYSTORE_TOKEN"), Variable("TOYSTORE_CLUSTER_KEYS"))
        );
        static string Address(string name) => $"{name}={{store-n3.bindings.{name}.host}}:{{store-n3.bindings.{name}.targetPort}}";
        Assert.Equal($"n3,{Address("peer")},{Address("http")},{Address("redis")}", Variable("TOYSTORE_MEMBERS")!.Split(';')[2]);
        Assert.Equal(
            ["8101/tcp", "7101/tcp", "9101/tcp", "9101/udp"],
            from binding in node.GetProperty("bindings").EnumerateObject()
            select $"{binding.Value.GetProperty("targetPort")}/{binding.Value.GetProperty("protocol")}"
        );
        Assert.EndsWith(
            "{store-n3.bindings.http.port},password={store-token.value},ringInterval=",
            client.GetProperty("STORE_TOYSTORE").GetString(),
            StringComparison.Ordinal
        );
        Assert.EndsWith(
            "{store-n3.bindings.redis.port},password={store-token.value}",
            resources.GetProperty("store").GetProperty("connectionString").GetString(),
            StringComparison.Ordinal
        );
    }

    [Theory]
    [InlineData("emptyDir", "store-n2-data")]
    [InlineData("pvc", "pvc")]
    public async Task In_Kubernetes_a_node_gets_a_claim_unless_the_app_host_has_chosen_its_storage(string storage, string expected)
    {
        string[] publish = ["--operation", "publish", "--publisher", "manifest", "--output-path", Path.Combine(Root, "manifest.json")];
        var host = Keep(RunningProcess.Start(Dotnet.Host, [Dotnet.KubernetesHostDll, "--Storage", storage, .. publish], directory: Root));
        Assert.Contains(
            $"store-n2 runs registry.example:5000/toystore:1 with /home/app on {expected}",
            (await host.EndAsync(Cancel)).Expect(0).Output.Split('\n')
        );
    }

    [Fact]
    public async Task An_app_host_without_the_command_says_how_to_get_it() =>
        Assert.Contains(
            "dotnet tool install",
            (await StartHost("--Toystore:Executable", "nowhere").EndAsync(Cancel)).Error,
            StringComparison.Ordinal
        );

    // The orchestrator starts the processes, so they are found by a variable that only this test has set.
    private static (int Id, string[] Variables) ProcessWith(string variable) =>
        Directory
            .EnumerateDirectories("/proc")
            .Select(Path.GetFileName)
            .Select(static name => int.TryParse(name, out var id) ? (id, VariablesOf(id)) : (0, []))
            .FirstOrDefault(process => process.Item2.Any(each => each.StartsWith(variable, StringComparison.Ordinal)));

    private static string[] VariablesOf(int process)
    {
        try
        {
            return File.ReadAllText($"/proc/{process}/environ").Split('\0');
        }
        catch (Exception problem) when (problem is IOException or UnauthorizedAccessException)
        {
            return [];
        }
    }

    private async Task UseAsRedisAsync()
    {
        const string Name = "ConnectionStrings__store=";
        var first = (await File.ReadAllTextAsync(Path.Combine(Data, "ports"), Cancel)).Split(' ')[1];
        var given = ProcessWith($"{Name}127.0.0.1:{first},")
            .Variables.Single(static each => each.StartsWith(Name, StringComparison.Ordinal));
        await using var redis = await StackExchange.Redis.ConnectionMultiplexer.ConnectAsync(given[Name.Length..]);
        Assert.Equal([true, false], (await redis.GetDatabase().StringGetAsync(["visits", "other"])).Select(static value => value.HasValue));
    }

    private RunningProcess StartHost(params string[] more) =>
        Keep(
            RunningProcess.Start(
                Dotnet.Host,
                [Dotnet.AppHostDll, "--Data", Data, "--Port", $"{_ports[0]}", "--Toystore:Executable", Dotnet.ToystoreDll, .. more],
                directory: Root,
                environment:
                [
                    new("ASPIRE_ALLOW_UNSECURED_TRANSPORT", "true"),
                    new("ASPIRE_VERSION_CHECK_DISABLED", "true"),
                    new("ASPIRE_DASHBOARD_TELEMETRY_OPTOUT", "true"),
                    new("ASPNETCORE_URLS", $"http://localhost:{_ports[1]}"),
                    new("ASPIRE_DASHBOARD_OTLP_ENDPOINT_URL", $"http://localhost:{_ports[2]}"),
                    new("ASPIRE_RESOURCE_SERVICE_ENDPOINT_URL", $"http://localhost:{_ports[3]}"),
                ]
            )
        );

    private async Task StopAsync(RunningProcess host)
    {
        host.Interrupt();
        (await host.EndAsync(Cancel)).Expect(0);
        await Polling.UntilAsync("the nodes have stopped", () => ProcessWith($"TOYSTORE_DATA={Data}").Id == 0, Cancel);
    }
}
