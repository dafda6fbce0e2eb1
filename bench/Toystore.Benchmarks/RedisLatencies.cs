using System.Globalization;

namespace Toystore.Benchmarks;

/// <summary>
/// The latencies of three nodes at half their highest rate. Three processes of Redis that wait for a second copy of each write are measured
/// in turn, at half of theirs: that shows how much of the delay is the machine's.
/// </summary>
internal static class RedisLatencies
{
    private const int FirstPort = 20_700;
    private const int Keys = 10_000;
    private const int WarmUpRounds = 3; // in which the nodes compile their code
    private static readonly TimeSpan Round = TimeSpan.FromSeconds(4);

    public static async Task<int> RunAsync(TextWriter output, int rounds)
    {
        await using var cluster = new BenchCluster(3, FirstPort, "os");
        await cluster.StartAsync();
        await using var rivals = new RedisRivals(FirstPort - 10, "everysec", withGarnet: false);
        await rivals.StartWithReplicasAsync(output, 2);
        await RedisLoads.FillAsync(cluster.RedisPortOf(1), Keys);
        await RedisLoads.FillAsync(rivals.Contenders[0].Port, Keys);
        using var own = new TimedLoad(cluster.RedisPortOf(1), Keys, waitsForReplica: false);
        using var other = new TimedLoad(rivals.Contenders[0].Port, Keys, waitsForReplica: true);
        (string Name, TimedLoad Load, List<TimedLoad.Result> Found)[] contenders =
        [
            ("Toystore, three nodes", own, []),
            ("Redis, two replicas, WAIT 1", other, []),
        ];
        for (var round = -WarmUpRounds; round < rounds; round++)
        {
            foreach (var (_, load, found) in contenders)
            {
                var highest = load.Run(rate: null, Round / 2).Rate;
                var result = load.Run(highest / 2, Round);
                found.AddRange(round < 0 ? [] : [result]);
            }
        }

        foreach (var (name, _, found) in contenders)
        {
            var rate = BenchCluster.Median(found.Select(static result => result.Rate));
            var reads = found.ConvertAll(static result => result.Reads);
            var writes = found.ConvertAll(static result => result.Writes);
            output.WriteLine(
                string.Create(CultureInfo.InvariantCulture, $"{name, -28} {rate:N0}/s: GET {Describe(reads)}; SET {Describe(writes)}")
            );
        }

        return 0;
    }

    private static string Describe(List<double[]> rounds)
    {
        var tails = Percentile(99);
        var invariant = CultureInfo.InvariantCulture;
        var usual = string.Create(
            invariant,
            $"p50 {BenchCluster.Median(Percentile(50)):0.00} ms, p90 {BenchCluster.Median(Percentile(90)):0.00} ms"
        );
        return string.Create(invariant, $"{usual}, p99 {BenchCluster.Median(tails):0.0} ms ({tails.Min():0.0}-{tails.Max():0.0})");

        List<double> Percentile(int percent) => rounds.ConvertAll(sorted => sorted[sorted.Length * percent / 100]);
    }
}
