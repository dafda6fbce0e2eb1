using System.Globalization;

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
                var before = await cluster.AllocatedAsync();
                var line = await CompareAsync(rounds, load, contenders, keys);
                var allocated = (await cluster.AllocatedAsync() - before) / (rounds + 1) / load.Requests;
                await output.WriteLineAsync($"{line} | Toystore allocates {allocated} B");
            }
        }

        return 0;
    }

    /// <summary>Runs a load on all contenders in turn, and returns the figures of each, round by round.</summary>
    public static async Task<List<List<RunFigures>>> MeasureAsync(int rounds, RedisLoad load, IReadOnlyList<Contender> contenders, int keys)
    {
        var found = contenders.Select(static _ => new List<RunFigures>()).ToList();
        for (var round = -1; round < rounds; round++) // in the first one they still compile their code
        {
            foreach (var (contender, figures) in contenders.Zip(found))
            {
                await load.PrepareAsync(contender.Port);
                var allocatedAsync = contender.AllocatedAsync ?? (static () => Task.FromResult(0L));
                var (allocated, before) = (await allocatedAsync(), contender.Processor());
                var rate = await load.RunAsync(contender.Port, keys);
                var microseconds = (contender.Processor() - before).TotalMicroseconds / load.Requests;
                var run = new RunFigures(rate, microseconds, (double)(await allocatedAsync() - allocated) / load.Requests);
                figures.AddRange(round < 0 ? [] : [run]);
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

    private static string Describe(Contender contender, List<RunFigures> figures) =>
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
internal sealed record Contender(string Name, int Port, Func<TimeSpan> Processor)
{
    /// <summary>Returns the bytes that all its processes have allocated; null for a server that does not tell.</summary>
    public Func<Task<long>>? AllocatedAsync { get; init; }
}

/// <summary>The figures of one run: requests a second, and the server's processor time and allocations for each request.</summary>
internal readonly record struct RunFigures(double Rate, double Microseconds, double AllocatedBytes);
