using System.Globalization;
using static System.FormattableString;

namespace Toystore.Benchmarks;

/// <summary>
/// Toystore beside <c>redis-server</c> and Garnet, in turn, under the same load. Needs <c>redis-server</c> and <c>redis-benchmark</c>
/// (Debian: redis-server, redis-tools), and does without Garnet where there is no <c>garnet-server</c>.
/// </summary>
internal static class RedisComparison
{
    private const int FirstPort = 20_700;
    private const int RivalPort = FirstPort - 10;

    private const int WarmUpsMax = 12;
    private const int LevelRuns = 2;
    private const double Gain = 1.05;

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
            output.WriteLine($"{setting.Name}; {keys:N0} keys");
            await using var cluster = new BenchCluster(setting.Nodes, FirstPort, setting.Durability);
            await cluster.StartAsync();
            await using var rivals = new RedisRivals(RivalPort, setting.Redis, setting.WithGarnet);
            await rivals.StartAsync(output);
            Contender[] contenders = [cluster.AsContender("Toystore"), .. rivals.Contenders];
            foreach (var contender in contenders)
            {
                await RedisLoads.FillAsync(contender.Port, keys);
            }

            await cluster.RestAsync();
            foreach (var load in RedisLoads.All)
            {
                output.WriteLine(await CompareAsync(rounds, load, contenders, keys));
            }
        }

        return 0;
    }

    /// <summary>Warms the contenders up, runs a load on them in turn, and returns the figures of each, round by round.</summary>
    public static async Task<List<List<RunFigures>>> MeasureAsync(int rounds, RedisLoad load, IReadOnlyList<Contender> contenders, int keys)
    {
        foreach (var contender in contenders)
        {
            await WarmUpAsync(load, contender, keys);
        }

        var found = contenders.Select(static _ => new List<RunFigures>()).ToList();
        for (var round = 0; round < rounds; round++)
        {
            foreach (var (contender, figures) in contenders.Zip(found))
            {
                figures.Add(await RunOnceAsync(load, contender, keys));
            }
        }

        return found;
    }

    /// <summary>Runs a load on all contenders in turn, and returns a line with the first against the others.</summary>
    public static async Task<string> CompareAsync(int rounds, RedisLoad load, Contender[] contenders, int keys)
    {
        var found = await MeasureAsync(rounds, load, contenders, keys);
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

    // A server that still compiles its code gets faster with each run. Its rate is level once two runs in a row set no record.
    private static async Task WarmUpAsync(RedisLoad load, Contender contender, int keys)
    {
        var best = 0.0;
        var level = 0;
        for (var run = 0; run < WarmUpsMax && level < LevelRuns; run++)
        {
            var rate = (await RunOnceAsync(load, contender, keys)).Rate;
            level = rate > Gain * best ? 0 : level + 1;
            best = Math.Max(best, rate);
        }
    }

    private static async Task<RunFigures> RunOnceAsync(RedisLoad load, Contender contender, int keys)
    {
        await load.PrepareAsync(contender.Port);
        var allocatedAsync = contender.AllocatedAsync ?? (static () => Task.FromResult(0L));
        var allocated = await allocatedAsync();
        var processor = contender.Processor();
        var rate = await load.RunAsync(contender.Port, keys);
        var microseconds = (contender.Processor() - processor).TotalMicroseconds / load.Requests;
        return new RunFigures(rate, microseconds, (double)(await allocatedAsync() - allocated) / load.Requests);
    }

    private static string Describe(Contender contender, List<RunFigures> figures)
    {
        var allocated = contender.AllocatedAsync is null ? "" : Invariant($", {Median(static run => run.AllocatedBytes):N0} B allocated");
        return Invariant(
            $"{contender.Name} {Median(static run => run.Rate):N0}/s, {Median(static run => run.Microseconds):0.0} µs{allocated}"
        );

        double Median(Func<RunFigures, double> figure) => BenchCluster.Median(figures.Select(figure));
    }

    private sealed record Setting(string Name, int Nodes, string Durability, string Redis, bool WithGarnet);
}

/// <summary>A server that speaks the Redis protocol.</summary>
/// <param name="Name">Its name.</param>
/// <param name="Port">Its port on this machine.</param>
/// <param name="Processor">Returns the processor time that all its processes have used.</param>
internal sealed record Contender(string Name, int Port, Func<TimeSpan> Processor)
{
    /// <summary>Returns the bytes that all its processes have allocated; null for a server that does not tell.</summary>
    public Func<Task<long>>? AllocatedAsync { get; init; }
}

/// <summary>The figures of one run: requests a second, and the server's processor time and allocations for each request.</summary>
internal readonly record struct RunFigures(double Rate, double Microseconds, double AllocatedBytes);
