using System.Globalization;
using Toystore.Cli;
using Toystore.Cli.Bench;

namespace Toystore.Benchmarks;

/// <summary>
/// Toystore beside <c>redis-server</c> and Garnet, in turn, under the same load. Needs <c>redis-server</c> and <c>redis-benchmark</c>
/// (Debian: redis-server, redis-tools), and does without Garnet where there is no <c>garnet-server</c>.
/// </summary>
internal static class RedisComparison
{
    private const int FirstPort = 20_700;
    private const int RivalPort = FirstPort - 10;

    private static readonly Setting[] Settings =
    [
        new("one node, os", 1, "os", "everysec", WithGarnet: true),
        new("one node, fsync", 1, "fsync", "always", WithGarnet: false),
        new("three nodes, N = 3, R = W = 2, os, one of them addressed", 3, "os", "no", WithGarnet: false),
    ];

    public static async Task<int> RunAsync(TextWriter output, string[] args)
    {
        var rounds = args.Length > 0 ? int.Parse(args[0], CultureInfo.InvariantCulture) : 3;
        var keys = args.Length > 1 ? int.Parse(args[1], CultureInfo.InvariantCulture) : 10_000;
        var wanted = args.Length > 2 ? args[2] : "";
        foreach (var setting in Settings.Where(setting => setting.Name.Contains(wanted, StringComparison.Ordinal)))
        {
            await output.WriteLineAsync($"{setting.Name}; {keys:N0} keys");
            await using var cluster = new BenchCluster(setting.Nodes, FirstPort, setting.Durability);
            await cluster.StartAsync();
            await using var rivals = new RedisRivals(RivalPort, setting.Redis, setting.WithGarnet);
            await rivals.StartAsync(output);
            Contender[] contenders = [new("Toystore", cluster.RedisPortOf(1), () => cluster.Processor), .. rivals.Contenders];
            foreach (var contender in contenders)
            {
                await RedisLoads.FillAsync(contender.Port, keys);
            }

            await cluster.RestAsync();
            foreach (var load in RedisLoads.All)
            {
                var before = await AllocatedAsync(cluster);
                var line = await CompareAsync(rounds, load, contenders, keys);
                var allocated = (await AllocatedAsync(cluster) - before) / rounds / load.Requests;
                await output.WriteLineAsync($"{line} | Toystore allocates {allocated} B");
            }

            if (setting.Nodes > 1)
            {
                await CompareLatenciesAsync(output, rounds, contenders);
            }
        }

        return 0;
    }

    private static async Task<long> AllocatedAsync(BenchCluster cluster) =>
        (await cluster.AskAsync("/v1/cluster/status"))
            .GetProperty("members")
            .EnumerateArray()
            .Sum(static member => member.GetProperty("node").GetProperty("allocatedBytes").GetInt64());

    // An open loop, which counts the time that a request has to wait before it is sent as well. The rivals get the same rate: their
    // percentiles show how much of the delay is the machine's.
    private static async Task CompareLatenciesAsync(TextWriter output, int rounds, Contender[] contenders)
    {
        var found = Array.ConvertAll(contenders, static _ => new List<BenchReport>());
        for (var round = -1; round < rounds; round++) // the first one compiles their code
        {
            var rate = (await BenchAsync(contenders[0], rate: null)).OperationsPerSecond / 2;
            foreach (var (contender, reports) in contenders.Zip(found))
            {
                var report = await BenchAsync(contender, rate);
                reports.AddRange(round < 0 ? [] : [report]);
            }
        }

        foreach (var (contender, reports) in contenders.Zip(found))
        {
            var rate = BenchCluster.Median(reports.Select(static report => report.Rate!.Value));
            var (reads, writes) = (reports.ConvertAll(static report => report.Reads!), reports.ConvertAll(static report => report.Writes!));
            await output.WriteLineAsync(
                string.Create(
                    CultureInfo.InvariantCulture,
                    $"  {contender.Name} at half of Toystore's highest rate, {rate:N0}/s: GET {Describe(reads)}; SET {Describe(writes)}"
                )
            );
        }
    }

    private static async Task<BenchReport> BenchAsync(Contender contender, double? rate)
    {
        var options = new BenchOptions
        {
            Nodes = [new NodeAddress("127.0.0.1", contender.Port)],
            Redis = true,
            Connections = 50,
            Rate = rate,
            Warmup = TimeSpan.FromSeconds(1),
            Duration = TimeSpan.FromSeconds(4),
        };
        var (report, problem) = await new BenchRun(options, static _ => default, TimeProvider.System).RunAsync(static _ => { }, default);
        return report is { Failed: 0 } ? report : throw new InvalidOperationException($"Requests to {contender.Name} failed. {problem}");
    }

    private static string Describe(List<Latencies> rounds)
    {
        var (middle, tails) = (
            BenchCluster.Median(rounds.Select(static one => one.P50 / 1000)),
            rounds.ConvertAll(static one => one.P99 / 1000)
        );
        return string.Create(
            CultureInfo.InvariantCulture,
            $"p50 {middle:0.00} ms, p99 {BenchCluster.Median(tails):0.0} ms ({tails.Min():0.0}-{tails.Max():0.0})"
        );
    }

    /// <summary>Runs a load on all contenders in turn, and returns a line with the first against the others.</summary>
    public static async Task<string> CompareAsync(int rounds, RedisLoad load, Contender[] contenders, int keys)
    {
        var found = contenders.Select(static _ => new List<(double Rate, double Microseconds)>()).ToList();
        for (var round = 0; round < rounds; round++)
        {
            foreach (var (contender, figures) in contenders.Zip(found))
            {
                await load.PrepareAsync(contender.Port);
                var before = contender.Processor();
                var rate = await load.RunAsync(contender.Port, keys);
                figures.Add((rate, (contender.Processor() - before).TotalMicroseconds / load.Requests));
            }
        }

        var own = found[0];
        var line = string.Create(CultureInfo.InvariantCulture, $"  {load.Name, -34} {Describe(contenders[0], own)}");
        for (var rival = 1; rival < contenders.Length; rival++)
        {
            var ratios = own.Zip(found[rival], static (ours, theirs) => ours.Rate / theirs.Rate).ToList();
            line += string.Create(
                CultureInfo.InvariantCulture,
                $" | {Describe(contenders[rival], found[rival])}, Toystore {BenchCluster.Median(ratios):0.00} times that ({ratios.Min():0.00}-{ratios.Max():0.00})"
            );
        }

        return line;
    }

    private static string Describe(Contender contender, List<(double Rate, double Microseconds)> figures) =>
        string.Create(
            CultureInfo.InvariantCulture,
            $"{contender.Name} {BenchCluster.Median(figures.Select(static figure => figure.Rate)):N0}/s, {BenchCluster.Median(figures.Select(static figure => figure.Microseconds)):0.0} µs"
        );

    private sealed record Setting(string Name, int Nodes, string Durability, string Redis, bool WithGarnet);
}

/// <summary>A server that speaks the Redis protocol.</summary>
/// <param name="Name">Its name.</param>
/// <param name="Port">Its port on this machine.</param>
/// <param name="Processor">Returns the processor time that all its processes have used.</param>
internal sealed record Contender(string Name, int Port, Func<TimeSpan> Processor);
