namespace Toystore.Benchmarks;

/// <summary>This build against another one, in turn, under the loads of <see cref="RedisLoads"/>.</summary>
internal static class RedisBuilds
{
    private const int FirstPort = 20_700;
    private const int Keys = 10_000;

    public static async Task<int> RunAsync(TextWriter output, string otherBuild, string[] args)
    {
        if (!File.Exists(otherBuild))
        {
            output.WriteLine($"{otherBuild} is no file. Name src/Toystore.Cli/bin/Release/publish/toystore.dll of another checkout.");
            return 2;
        }

        var rounds = args is [var first, ..] ? int.Parse(first, provider: null) : 5;
        var nodes = args is [_, var second, ..] ? int.Parse(second, provider: null) : 3;
        await using var own = new BenchCluster(nodes, FirstPort, "os");
        await using var other = new BenchCluster(nodes, FirstPort + 50, "os") { Executable = otherBuild };
        Contender[] contenders = [await StartAsync("Toystore", own), await StartAsync("the other build", other)];
        foreach (var load in RedisLoads.All.Concat(RedisLoads.Others))
        {
            output.WriteLine(await RedisComparison.CompareAsync(rounds, load, contenders, Keys));
        }

        if (nodes > 2)
        {
            await Task.WhenAll(own.KillAsync(nodes), other.KillAsync(nodes));
            await Task.WhenAll(own.RestAsync(), other.RestAsync());
            var load = RedisLoads.Benchmark("SET, 16 at a time, a node is dead", 16, 160_000, "-d", "100", "-t", "set");
            output.WriteLine(await RedisComparison.CompareAsync(rounds, load, contenders, Keys));
            load = load with { Name = "the same among 1,000,000 keys" };
            output.WriteLine(await RedisComparison.CompareAsync(rounds, load, contenders, 1_000_000));
        }

        return 0;
    }

    private static async Task<Contender> StartAsync(string name, BenchCluster cluster)
    {
        await cluster.StartAsync();
        await RedisLoads.FillAsync(cluster.RedisPortOf(1), Keys);
        await cluster.RestAsync();
        return new Contender(name, cluster.RedisPortOf(1), () => cluster.Processor);
    }
}
