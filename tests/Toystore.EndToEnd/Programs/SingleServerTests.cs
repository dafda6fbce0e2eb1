using Medallion.Threading.Redis;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using StackExchange.Redis;
using Toystore.EndToEnd.Processes;

namespace Toystore.EndToEnd.Programs;

/// <summary>Programs for a single Redis server on five nodes, with nothing changed but the address.</summary>
public sealed class SingleServerTests : RealProcessTests
{
    private const string Python = "/usr/bin/python3";

    private static readonly ClusterShape Five = new(5) { Durability = "os", IsStandalone = true };

    [Theory]
    [InlineData("2.7.27")]
    [InlineData("2.13.26", Traits = ["Category", "FullCheck"])]
    public async Task Programs_for_dotnet_run_and_go_on_when_their_node_is_killed(string earlierVersion)
    {
        var earlier = await BuildAsync(earlierVersion);
        var cluster = await StartClusterAsync(Five);
        var all = string.Join(',', cluster.Nodes.Select(static node => node.RedisAddress));
        var sentinels = string.Join(',', cluster.Nodes.Select(static node => $"127.0.0.1:{node.SentinelPort}")) + ",serviceName=mymaster";
        foreach (var (index, configuration) in ((string[])[cluster[2].RedisAddress, all, sentinels]).Index())
        {
            await SingleServerProgram.RunAsync(configuration, $"newest{index}");
            (await Keep(RunningProcess.Start(Dotnet.Host, [earlier, configuration, $"earlier{index}"])).EndAsync(Cancel)).Expect(0);
        }

        await CheckHealthAsync(cluster[3].RedisAddress);
        await CheckHealthAsync(all);
        await CheckReaderWriterLockAsync(cluster[4].RedisAddress);
        await FailOverAsync(cluster, all);
        await FailOverAsync(cluster, sentinels);
    }

    [Fact]
    [FullCheck]
    public async Task Django_Sidekiq_and_Laravel_use_their_databases_and_the_exporter_finds_its_metrics()
    {
        var folder = CopyPrograms(Root);
        var node = (await StartClusterAsync(Five))[3];
        foreach (
            var (program, file) in ((string, string)[])[(Python, "django_cache.py"), ("ruby", "sidekiq_jobs.rb"), ("php", "laravel.php")]
        )
        {
            (await Keep(RunningProcess.Start(program, [file, $"{node.RedisPort}"], directory: folder)).EndAsync(Cancel)).Expect(0);
        }

        var address = $"127.0.0.1:{FreePorts.Take(1)[0]}";
        var exporter = Keep(
            RunningProcess.Start("prometheus-redis-exporter", ["-redis.addr", node.RedisAddress, "-web.listen-address", address])
        );
        await Polling.UntilAsync("the exporter listens", () => exporter.Text.Contains("Providing", StringComparison.Ordinal), Cancel);
        var page = await Keep(
                RunningProcess.Start("curl", ["-s", "--noproxy", "*", "--retry-connrefused", "--retry", "9", $"http://{address}/metrics"])
            )
            .EndAsync(Cancel);
        string[] wanted =
        [
            "up 1",
            "keyspace_hits_total",
            "keyspace_misses_total",
            "expired_keys_total",
            "net_input_bytes_total",
            "rejected_connections_total",
            "db_keys{db=\"db0\"}",
        ];
        Assert.All(wanted, metric => Assert.Contains($"\nredis_{metric}", page.Output, StringComparison.Ordinal));
    }

    private static async Task CheckHealthAsync(string configuration)
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Configuration["ConnectionStrings:cache"] = configuration;
        builder.AddRedisClient("cache");
        builder.Services.AddHealthChecks().AddRedis(configuration, "plain");
        using var host = builder.Build();
        var report = await host.Services.GetRequiredService<HealthCheckService>().CheckHealthAsync(Cancel);
        Assert.Equal([HealthStatus.Healthy, HealthStatus.Healthy], report.Entries.Values.Select(static entry => entry.Status));
    }

    private static async Task CheckReaderWriterLockAsync(string configuration)
    {
        await using var redis = await ConnectionMultiplexer.ConnectAsync(configuration);
        var shared = new RedisDistributedReaderWriterLock("report", redis.GetDatabase());
        await using (await shared.AcquireReadLockAsync(cancellationToken: Cancel))
        await using (await shared.AcquireReadLockAsync(cancellationToken: Cancel))
        {
            Assert.Null(await shared.TryAcquireWriteLockAsync(cancellationToken: Cancel));
        }

        await using var writer = await shared.AcquireWriteLockAsync(cancellationToken: Cancel);
        Assert.Null(await shared.TryAcquireReadLockAsync(cancellationToken: Cancel));
    }

    private static async Task FailOverAsync(RealCluster cluster, string configuration)
    {
        await using var redis = await ConnectionMultiplexer.ConnectAsync(configuration);
        var database = redis.GetDatabase();
        var used = await Task.WhenAll(Enumerable.Range(0, 50).Select(number => database.IdentifyEndpointAsync($"key{number}")));
        var victim = cluster.Nodes.Single(node => node.RedisAddress == $"{Assert.Single(used.Distinct())}");
        var outage = new Outage();
        var before = await database.StringIncrementAsync("visits");
        outage.Begin();
        await victim.KillAsync();
        Assert.True(await new Retries(outage).CallAsync(() => database.StringIncrementAsync("visits")) > before);
        await victim.StartAsync(Cancel);
        await RealCluster.UntilStatusAsync(victim, "all is well again", static status => status.Healthy, Cancel);
    }

    // Builds SingleServerProgram with a version of StackExchange.Redis, and returns its path.
    private async Task<string> BuildAsync(string version)
    {
        var folder = Directory.CreateDirectory(Path.Combine(Root, version)).FullName;
        File.WriteAllText(Path.Combine(folder, "Program.cs"), $"await {typeof(SingleServerProgram).FullName}.RunAsync(args[0], args[1]);");
        File.WriteAllText(
            Path.Combine(folder, "single.csproj"),
            $"""
            <Project Sdk="Microsoft.NET.Sdk">
              <PropertyGroup>
                <OutputType>Exe</OutputType>
                <TargetFramework>net11.0</TargetFramework>
                <ImplicitUsings>enable</ImplicitUsings>
                <NuGetAudit>false</NuGetAudit>
              </PropertyGroup>
              <ItemGroup>
                <PackageReference Include="StackExchange.Redis" Version="[{version}]" />
                <Compile Include="{Dotnet.Repository}/tests/Toystore.EndToEnd/Programs/SingleServerProgram.cs" />
              </ItemGroup>
            </Project>
            """
        );
        string[] words = ["build", "-o", "out", "-nodeReuse:false", "-p:RunAnalyzers=false"];
        (
            await Keep(RunningProcess.Start(Dotnet.Host, words, directory: folder, environment: Dotnet.ForBuilds))
                .EndAsync(Cancel, TimeSpan.FromMinutes(10))
        ).Expect(0);
        return Path.Combine(folder, "out", "single.dll");
    }

    internal static string CopyPrograms(string root)
    {
        var folder = Directory.CreateDirectory(Path.Combine(root, "single")).FullName;
        foreach (var file in Directory.EnumerateFiles(Path.Combine(AppContext.BaseDirectory, "Programs", "single")))
        {
            File.Copy(file, Path.Combine(folder, Path.GetFileName(file)));
        }

        return folder;
    }
}
