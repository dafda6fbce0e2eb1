using System.Diagnostics;
using Toystore.Client;

namespace Toystore.Benchmarks;

/// <summary>The delay of a watch's events at three nodes, and the rate that pipelined <c>SET</c> keeps with watchers.</summary>
internal static class WatchCosts
{
    private const int FirstPort = 21_200;
    private const int Keys = 100_000;
    private const int Requests = 200_000;
    private const int Rounds = 3;

    public static async Task<int> RunAsync(TextWriter output)
    {
        await using var cluster = new BenchCluster(3, FirstPort, "os") { IsStandalone = true };
        await cluster.StartAsync();
        using var watcher = new ToystoreHttpClient(
            new ToystoreHttpOptions
            {
                Nodes = [new Uri($"http://127.0.0.1:{FirstPort + 2}")],
                RingInterval = null,
                ConnectionsPerNodeMax = 2000,
            }
        );
        (string Name, string[] Prefixes)[] cases =
        [
            ("one watcher of all keys", [""]),
            ("one watcher of other keys", ["other"]),
            ("1,000 watchers of other keys", [.. Enumerable.Range(0, 1000).Select(static number => $"other{number}:")]),
        ];
        await RateAsync([""]); // warms up
        var ratios = Array.ConvertAll(cases, static _ => new List<double>());
        for (var round = 0; round < Rounds; round++)
        {
            var alone = await RateAsync([]);
            foreach (var (index, each) in cases.Index())
            {
                ratios[index].Add(await RateAsync(each.Prefixes) / alone);
            }
        }

        foreach (var (each, ofRounds) in cases.Zip(ratios))
        {
            output.WriteLine($"SET with {each.Name}: {BenchCluster.Text(BenchCluster.Median(ofRounds))} of its rate without");
        }

        var delays = await DelaysAsync(cluster.Client, watcher);
        output.WriteLine(
            $"from a write's answer to its event: p50 {BenchCluster.Text(BenchCluster.Median(delays))} ms, p99 {BenchCluster.Text(delays[delays.Count * 99 / 100])} ms"
        );
        return 0;

        async Task<double> RateAsync(string[] prefixes)
        {
            using var stop = new CancellationTokenSource();
            var watches = Array.ConvertAll(prefixes, prefix => watcher.WatchAsync(prefix, null, stop.Token).GetAsyncEnumerator(stop.Token));
            await Task.WhenAll(watches.Select(static watch => watch.MoveNextAsync().AsTask()));
            var reading = Task.WhenAll(watches.Select(ReadAllAsync));
            var rate = await RedisLoads.BenchmarkAsync(cluster.RedisPortOf(1), Keys, "set", pipeline: 16, Requests);
            await stop.CancelAsync();
            await Task.WhenAny(reading);
            await Task.Delay(TimeSpan.FromSeconds(1)); // the streams close
            return rate;
        }
    }

    private static async Task ReadAllAsync(IAsyncEnumerator<WatchEvent> watch)
    {
        await using (watch)
        {
            while (await watch.MoveNextAsync()) { }
        }
    }

    // In milliseconds, sorted.
    private static async Task<List<double>> DelaysAsync(IToystore writer, IToystore watcher)
    {
        await using var events = watcher.WatchAsync("delay:").GetAsyncEnumerator();
        await events.MoveNextAsync();
        var delays = new List<double>();
        for (var number = 0; number < 1000; number++)
        {
            await writer.SetAsync($"delay:{number}", "v");
            var answered = Stopwatch.GetTimestamp();
            while (await events.MoveNextAsync() && events.Current is not WatchEvent.Written) { }

            delays.Add(Stopwatch.GetElapsedTime(answered).TotalMilliseconds);
        }

        return [.. delays.Order()];
    }
}
