using System.Globalization;
using StackExchange.Redis;

namespace Toystore.Benchmarks;

/// <summary>What <c>GET</c> and <c>SET</c> cost a user with one prefix, against a node that has no users.</summary>
internal static class RedisUsers
{
    private const int FirstPort = 20_800;
    private const int Keys = 10_000;

    private static readonly string Secret = new('a', 64);

    /// <summary>Loads the two nodes in turn.</summary>
    public static async Task<int> RunAsync(TextWriter output, string[] args)
    {
        var rounds = args.Length > 0 ? int.Parse(args[0], CultureInfo.InvariantCulture) : 5;
        await using var open = new BenchCluster(1, FirstPort, "os");
        await using var guarded = new BenchCluster(1, FirstPort + 50, "os");
        foreach (var cluster in (BenchCluster[])[open, guarded])
        {
            await cluster.StartAsync();
            await RedisLoads.FillAsync(cluster.RedisPortOf(1), Keys);
        }

        using (var connection = await ConnectionMultiplexer.ConnectAsync($"127.0.0.1:{guarded.RedisPortOf(1)},allowAdmin=true"))
        {
            await connection.GetDatabase().ExecuteAsync("ACL", "SETUSER", "u", "on", $">{Secret}", "+%writer", "~key:*", "+acl|setuser");
        }

        foreach (var (verb, pipeline) in ((string, int)[])[("set", 1), ("get", 1), ("set", 16), ("get", 16)])
        {
            var found = new List<(double Open, double Guarded)>();
            for (var round = 0; round <= rounds; round++)
            {
                var without = await CostAsync(open, ["-t", verb], pipeline);
                found.Add((without, await CostAsync(guarded, ["--user", "u", "-a", Secret, "-t", verb], pipeline)));
            }

            found.RemoveAt(0); // the first round compiles their code
            var times = found.ConvertAll(static each => each.Guarded / each.Open);
            output.WriteLine(
                string.Create(
                    CultureInfo.InvariantCulture,
                    $"{verb.ToUpperInvariant()}, {pipeline} at a time: {BenchCluster.Median(found.Select(static each => each.Open)):0.0} µs of processor time without users, {BenchCluster.Median(times):0.00} times that with ({times.Min():0.00} to {times.Max():0.00})"
                )
            );
        }

        return 0;
    }

    private static async Task<double> CostAsync(BenchCluster cluster, string[] load, int pipeline)
    {
        var before = cluster.Processor;
        var requests = pipeline == 1 ? 60_000 : 600_000;
        await RedisLoads.BenchmarkAsync(cluster.RedisPortOf(1), Keys, ["-d", "100", .. load], pipeline, requests);
        return (cluster.Processor - before).TotalMicroseconds / requests;
    }
}
