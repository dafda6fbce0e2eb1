using System.CommandLine;
using System.Diagnostics;
using System.Globalization;
using StackExchange.Redis;

namespace Toystore.Benchmarks;

/// <summary>
/// What a cache with ever new keys costs. Its entries are those of <c>AddStackExchangeRedisCache</c>: a hash of three fields, one of them
/// with 1 KiB of random bytes, and an expiry.
/// </summary>
internal static class ExpiringCache
{
    private const int FirstPort = 20_700;
    private const int ValueBytes = 1024;
    private const int WrittenAtOnce = 200;
    private static readonly TimeSpan BetweenLines = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan RemovalMax = TimeSpan.FromMinutes(6);

    /// <summary>Compares the processor time of writing entries with that of removing them once they have expired.</summary>
    public static Task<int> RemoveAsync(TextWriter output, string[] args)
    {
        var entries = BenchOptions.Count("--entries", 50_000, "The number of entries.");
        var builds = BenchOptions.Builds();
        var command = new RootCommand("Measures what the removal of expired cache entries costs.") { entries, builds };
        command.SetAction(
            async (parsed, _) =>
            {
                foreach (var build in parsed.GetValue(builds)!.Prepend(new Build("this build", BenchCluster.Toystore)))
                {
                    await RemoveAsync(output, build, parsed.GetValue(entries));
                }
            }
        );
        return command.Parse(args).InvokeAsync();
    }

    /// <summary>Writes new entries at a steady rate, and prints memory and disk space over time.</summary>
    public static Task<int> ChurnAsync(TextWriter output, string[] args)
    {
        var rate = BenchOptions.Count("--rate", 500, "New entries a second.");
        var life = BenchOptions.Count("--life", 30, "The seconds after which an entry expires.");
        var seconds = BenchOptions.Count("--seconds", 900, "The length of the run.");
        var nodes = BenchOptions.Count("--nodes", 1, "The number of nodes.");
        var command = new RootCommand("Shows memory and disk space of a cache with ever new keys.") { rate, life, seconds, nodes };
        command.SetAction(
            (parsed, _) =>
                ChurnAsync(
                    output,
                    parsed.GetValue(nodes),
                    parsed.GetValue(rate),
                    TimeSpan.FromSeconds(parsed.GetValue(life)),
                    TimeSpan.FromSeconds(parsed.GetValue(seconds))
                )
        );
        return command.Parse(args).InvokeAsync();
    }

    // The removal counts until nine tenths of the disk space are free, and includes whatever else the node does meanwhile.
    private static async Task RemoveAsync(TextWriter output, Build build, int entries)
    {
        await using var cluster = new BenchCluster(1, FirstPort, "os") { Executable = build.Path };
        await cluster.StartAsync();
        using var connection = await ConnectAsync(cluster);
        await cluster.RestAsync();
        var began = Stopwatch.GetTimestamp();
        var before = cluster.Processor;
        await WriteAsync(connection.GetDatabase(), 0, entries, TimeSpan.FromSeconds(5));
        var written = cluster.Processor;
        var full = cluster.DiskBytes;
        while (cluster.DiskBytes > full / 10 && Stopwatch.GetElapsedTime(began) < RemovalMax)
        {
            await Task.Delay(TimeSpan.FromSeconds(1));
        }

        await cluster.RestAsync();
        var writing = (written - before) / entries;
        var removing = (cluster.Processor - written) / entries;
        output.WriteLine(
            string.Create(
                CultureInfo.InvariantCulture,
                $"{build.Name}: {writing.TotalMicroseconds:0} µs to write an entry, {removing.TotalMicroseconds:0} µs to remove it ({removing / writing:0.00} times that); disk {full >> 20} MiB, and {cluster.DiskBytes >> 20} MiB after {Stopwatch.GetElapsedTime(began).TotalSeconds:0} s"
            )
        );
    }

    private static async Task ChurnAsync(TextWriter output, int nodes, int rate, TimeSpan life, TimeSpan duration)
    {
        await using var cluster = new BenchCluster(nodes, FirstPort, "os");
        await cluster.StartAsync();
        using var connection = await ConnectAsync(cluster);
        output.WriteLine("| seconds | entries written | memory, MiB | disk, MiB | processor time, s |\n|---|---|---|---|---|");
        var began = Stopwatch.GetTimestamp();
        var before = cluster.Processor;
        var written = 0L;
        for (var line = BetweenLines; line < duration + BetweenLines; line += BetweenLines)
        {
            while (Stopwatch.GetElapsedTime(began) < line)
            {
                await Task.Delay(TimeSpan.FromMilliseconds(100));
                var count = (int)Math.Min(rate, (Stopwatch.GetElapsedTime(began).TotalSeconds * rate) - written);
                await WriteAsync(connection.GetDatabase(), written, count, life);
                written += count;
            }

            output.WriteLine(
                string.Create(
                    CultureInfo.InvariantCulture,
                    $"| {line.TotalSeconds:0} | {written:N0} | {cluster.MemoryBytes >> 20} | {cluster.DiskBytes >> 20} | {(cluster.Processor - before).TotalSeconds:0.0} |"
                )
            );
        }
    }

    private static async Task WriteAsync(IDatabase database, long first, int count, TimeSpan life)
    {
        foreach (var some in Enumerable.Range(0, count).Chunk(WrittenAtOnce))
        {
            var writes = new List<Task>();
            foreach (var number in some)
            {
                var key = $"cache:{first + number}";
                var value = new byte[ValueBytes];
                Random.Shared.NextBytes(value);
                writes.Add(database.HashSetAsync(key, [new("absexp", -1), new("sldexp", life.Ticks), new("data", value)]));
                writes.Add(database.KeyExpireAsync(key, life));
            }

            await Task.WhenAll(writes);
        }
    }

    private static Task<ConnectionMultiplexer> ConnectAsync(BenchCluster cluster) =>
        ConnectionMultiplexer.ConnectAsync($"127.0.0.1:{cluster.RedisPortOf(1)},$CLUSTER=,asyncTimeout=100000");
}
