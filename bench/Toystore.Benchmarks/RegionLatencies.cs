using System.CommandLine;
using System.Diagnostics;
using Toystore.Benchmarks.Soak;
using Toystore.Client;

namespace Toystore.Benchmarks;

/// <summary>
/// Two regions 80 ms apart, of which east votes, against three nodes without regions. <c>toystore dev</c> runs both clusters, so both pay
/// for its transport. Latencies are the medians of one client that sends a request every millisecond or so: without that pause, the other
/// region would take the processors that it has for itself in a real data centre.
/// </summary>
internal static class RegionLatencies
{
    private const int DelayMilliseconds = 80;
    private const int Pipeline = 100;
    private const int WarmUpRounds = 40;

    private static readonly string Payload = new('x', 100);
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(2);

    /// <summary>Runs the benchmark.</summary>
    public static Task<int> RunAsync(TextWriter output, string[] args)
    {
        var rounds = BenchOptions.Count("--rounds", 6, "The number of turns that each cluster takes, after as many to warm up.");
        var writes = BenchOptions.Count("--writes", 50_000, "The number of writes during the cut. Each leaves three hints.");
        var command = new RootCommand($"Measures two regions that are {DelayMilliseconds} ms apart.") { rounds, writes };
        command.SetAction((parsed, _) => RunAsync(output, parsed.GetValue(rounds), parsed.GetValue(writes)));
        return command.Parse(args).InvokeAsync();
    }

    private static async Task<int> RunAsync(TextWriter output, int rounds, int writes)
    {
        await using var single = new DevProcess(15_300, "--nodes", "3");
        await using var regions = new DevProcess(15_400, "--regions", "2", "--voters", "east", "--delay", $"{DelayMilliseconds}ms");
        await Task.WhenAll(single.ReadyAsync(), regions.ReadyAsync());
        var counts = new RequestCounts();
        using var alone = new InlineConnection(single.RedisPortOf(1), counts);
        using var east = new InlineConnection(regions.RedisPortOf(1), counts);
        using var west = new InlineConnection(regions.RedisPortOf(4), counts);

        // Otherwise the first row would measure code that the runtime has not optimized yet.
        InTurns($"SET carts/a {Payload}", WarmUpRounds, alone, east, west);

        output.WriteLine("| | one region | east (home) | west |\n|---|---|---|---|");
        foreach (var (name, request) in new[] { ("SET", $"SET carts/a {Payload}"), ("GET", "GET carts/a") })
        {
            var ms = InTurns(request, rounds, alone, east, west);
            Print(
                $"| local `{name}` | {ms[0]:0.000} ms | {ms[1]:0.000} ms ({ms[1] / ms[0]:0.00}x) | {ms[2]:0.000} ms ({ms[2] / ms[0]:0.00}x) |"
            );
        }

        foreach (var (name, request) in new[] { ("SET", $"SET a {Payload}"), ("GET", "GET a"), ("INCR", "INCR counter") })
        {
            var ms = InTurns(request, rounds, alone, east, west);
            Print($"| global `{name}` | {ms[0]:0.000} ms | {ms[1]:0.000} ms | {ms[2]:0} ms |");
        }

        var fromEast = UntilVisible(east, west, "carts/east", 3 * rounds);
        var fromWest = UntilVisible(west, east, "carts/west", 3 * rounds);
        Print($"| a local write is visible in the other region | | {fromEast:0} ms | {fromWest:0} ms |");
        var (hints, rate) = await DeliverHintsAsync(regions, east, writes);
        Print($"| delivery of {hints:N0} hints after a cut | | {rate:N0}/s | |");
        return counts.Errors == 0 ? 0 : 1;

        void Print(FormattableString row) => output.WriteLine(FormattableString.Invariant(row));
    }

    // Returns the median latency on each connection, in milliseconds.
    private static double[] InTurns(string request, int rounds, params InlineConnection[] connections)
    {
        var samples = connections.ToDictionary(static connection => connection, static _ => new List<double>());
        for (var round = -rounds; round < rounds; round++)
        {
            foreach (var connection in connections)
            {
                for (var turn = Stopwatch.StartNew(); turn.ElapsedMilliseconds < 150; Thread.Sleep(1))
                {
                    var begun = Stopwatch.GetTimestamp();
                    connection.Run(request);
                    if (round >= 0)
                    {
                        samples[connection].Add(Stopwatch.GetElapsedTime(begun).TotalMilliseconds);
                    }
                }

                Thread.Sleep(DelayMilliseconds / 2); // the last writes reach the other region before the next turn
            }
        }

        return [.. connections.Select(connection => BenchCluster.Median(samples[connection]))];
    }

    // Returns the median time from sending a write until the reader finds it, in milliseconds.
    private static double UntilVisible(InlineConnection writer, InlineConnection reader, string prefix, int writes)
    {
        var samples = new List<double>();
        for (var key = 0; key < writes; key++)
        {
            var watch = Stopwatch.StartNew();
            writer.Run($"SET {prefix}{key} {Payload}");
            do
            {
                RequireInTime(watch, "A write has not reached the other region");
                Thread.Sleep(1);
                reader.Send($"GET {prefix}{key}");
            } while (reader.Receive() == "-1");

            samples.Add(watch.Elapsed.TotalMilliseconds);
        }

        return BenchCluster.Median(samples);
    }

    // The clock starts at the last look before the first delivery: until then, the regions are finding each other again.
    private static async Task<(long Hints, double PerSecond)> DeliverHintsAsync(DevProcess regions, InlineConnection east, int writes)
    {
        using var client = new ToystoreHttpClient(new ToystoreHttpOptions { Nodes = [regions.HttpOf(1)] });
        await regions.RunAsync("cut", "east", "west");
        var watch = Stopwatch.StartNew();
        while ((await client.StatusAsync()).Members.Count(static member => member.Membership?.State == "dead") < 3)
        {
            RequireInTime(watch, "West was not declared dead");
            await Task.Delay(200);
        }

        foreach (var keys in Enumerable.Range(0, writes).Chunk(Pipeline))
        {
            east.Run([.. keys.Select(static key => $"SET carts/{key} {Payload}")]);
        }

        await Task.Delay(TimeSpan.FromSeconds(2)); // hints are stored in the background
        var hints = await CountAsync();
        var begun = watch.Elapsed;
        await regions.RunAsync("heal");
        for (var left = hints; left > 0; )
        {
            RequireInTime(watch, $"{left} hints were not delivered");
            await Task.Delay(50);
            var asked = watch.Elapsed;
            left = await CountAsync();
            if (left >= hints)
            {
                begun = asked;
            }
        }

        return (hints, hints / (watch.Elapsed - begun).TotalSeconds);

        async Task<long> CountAsync() => (await client.HintsAsync()).Kept.Sum(static kept => kept.Count);
    }

    private static void RequireInTime(Stopwatch watch, string problem)
    {
        if (watch.Elapsed > Limit)
        {
            throw new TimeoutException($"{problem} within {Limit.TotalSeconds:0} s.");
        }
    }

    /// <summary>A running <c>toystore dev</c> in a temporary folder.</summary>
    private sealed class DevProcess : IAsyncDisposable
    {
        private readonly string _folder = Directory.CreateTempSubdirectory("toystore-bench-").FullName;
        private readonly int _portOffset;
        private readonly Process _process;

        public DevProcess(int portOffset, params string[] options)
        {
            _portOffset = portOffset;
            _process = Begin([.. options, "--durability", "os", "--port-offset", $"{portOffset}"]);
        }

        public int RedisPortOf(int node) => 7100 + _portOffset + node;

        public Uri HttpOf(int node) => new($"http://127.0.0.1:{8100 + _portOffset + node}");

        public async Task ReadyAsync()
        {
            while (await _process.StandardOutput.ReadLineAsync() is { } line)
            {
                if (line.StartsWith("Ctrl-C", StringComparison.Ordinal))
                {
                    return;
                }
            }

            throw new InvalidOperationException("toystore dev has ended before its nodes were ready.");
        }

        public async Task RunAsync(params string[] words)
        {
            using var command = Begin(words);
            await command.WaitForExitAsync();
        }

        public async ValueTask DisposeAsync()
        {
            await RunAsync("stop");
            _process.Dispose();
            Directory.Delete(_folder, recursive: true);
        }

        private Process Begin(string[] words) => BenchCluster.Begin(["exec", BenchCluster.Toystore, "dev", .. words, "--data", _folder]);
    }
}
