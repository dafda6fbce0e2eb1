using System.Diagnostics;
using System.Globalization;
using System.Net.Sockets;
using System.Text;
using System.Text.RegularExpressions;
using StackExchange.Redis;

namespace Toystore.Benchmarks;

/// <summary>A load on a server that speaks the Redis protocol.</summary>
/// <param name="Name">What is asked, and how.</param>
/// <param name="Requests">The number of requests in a run.</param>
/// <param name="RunAsync">Runs it against a port, on so many keys; returns the requests per second.</param>
internal sealed record RedisLoad(string Name, int Requests, Func<int, int, Task<double>> RunAsync)
{
    /// <summary>The work before each run, which is not measured. It is given the port.</summary>
    public Func<int, Task> PrepareAsync { get; init; } = static _ => Task.CompletedTask;
}

/// <summary>The loads that <see cref="RedisComparison"/> compares.</summary>
internal static partial class RedisLoads
{
    private const int Callers = 200;
    private const int Fillers = 10;
    private const int ValueBytes = 100;

    /// <summary>The everyday loads.</summary>
    public static RedisLoad[] All { get; } =
    [
        Benchmark("set", 1, 100_000),
        Benchmark("get", 1, 100_000),
        Benchmark("set", 16, 500_000),
        Benchmark("get", 16, 1_000_000),
        new("80 % GET, 200 callers, 1 connection", 400_000, (port, keys) => CallAsync(port, keys, 400_000)),
    ];

    /// <summary>Loads of other commands, and with longer values, which they leave behind.</summary>
    public static RedisLoad[] Others { get; } =
    [
        Benchmark("MGET of 10 keys", 1, 40_000, ["MGET", .. Enumerable.Repeat("key:__rand_int__", 10)]),
        Benchmark("MSET of 10 keys", 1, 15_000, "-d", $"{ValueBytes}", "-t", "mset"),
        Benchmark("EXISTS, 16 at a time", 16, 150_000, "EXISTS", "key:__rand_int__"),
        new("DEL among 100,000, 16 at a time", 40_000, static (port, _) =>
            BenchmarkAsync(port, 100_000, ["DEL", "key:__rand_int__"], 16, 40_000)
        )
        {
            PrepareAsync = static port => FillAsync(port, 0, 100_000),
        },
        Benchmark("SET of 8 KB, 4 at a time", 4, 15_000, "-d", "8000", "-t", "set"),
        Benchmark("GET of 8 KB, 4 at a time", 4, 50_000, "-t", "get"),
    ];

    /// <summary>Returns a load of <c>redis-benchmark</c> with its last arguments.</summary>
    public static RedisLoad Benchmark(string name, int pipeline, int requests, params string[] load) =>
        new(name, requests, (port, keys) => BenchmarkAsync(port, keys, load, pipeline, requests));

    /// <summary>Writes every key that the loads use, and warms up the server. Returns the number of new keys a second.</summary>
    public static async Task<double> FillAsync(int port, int keys)
    {
        var began = Stopwatch.GetTimestamp();
        await Task.WhenAll(Enumerable.Range(0, Fillers).Select(filler => FillAsync(port, keys / Fillers * filler, keys / Fillers)));
        var rate = keys / Stopwatch.GetElapsedTime(began).TotalSeconds;
        foreach (var load in All)
        {
            _ = await load.RunAsync(port, keys);
        }

        return rate;
    }

    private static async Task FillAsync(int port, int first, int count)
    {
        using var client = new TcpClient("127.0.0.1", port);
        var stream = client.GetStream();
        var value = new string('x', ValueBytes);
        using var replies = new StreamReader(stream);
        foreach (var some in Enumerable.Range(first, count).Chunk(100))
        {
            var requests = some.Select(key => $"*3\r\n$3\r\nSET\r\n$16\r\nkey:{key:000000000000}\r\n${ValueBytes}\r\n{value}\r\n");
            await stream.WriteAsync(Encoding.ASCII.GetBytes(string.Concat(requests)));
            foreach (var key in some)
            {
                var reply = await replies.ReadLineAsync();
                if (reply != "+OK")
                {
                    throw new InvalidOperationException($"Key {key} was not written: {reply}");
                }
            }
        }
    }

    private static RedisLoad Benchmark(string verb, int pipeline, int requests) =>
        Benchmark($"{verb.ToUpperInvariant()}, {pipeline} at a time", pipeline, requests, "-d", $"{ValueBytes}", "-t", verb);

    /// <summary>Runs one of the tests of <c>redis-benchmark</c>; returns the requests per second.</summary>
    public static Task<double> BenchmarkAsync(int port, int keys, string verb, int pipeline, long requests) =>
        BenchmarkAsync(port, keys, ["-d", $"{ValueBytes}", "-t", verb], pipeline, requests);

    /// <summary>Runs <c>redis-benchmark</c> with its last arguments, which may be a request; returns the requests per second.</summary>
    /// <exception cref="InvalidOperationException">The server has replied with an error.</exception>
    public static async Task<double> BenchmarkAsync(int port, int keys, string[] load, int pipeline, long requests, int clients = 50)
    {
        // With -e, versions before 6.2 report error replies too. Later ones stop at the first.
        string[] words =
        [
            "-p",
            $"{port}",
            "-c",
            $"{clients}",
            "-r",
            $"{keys}",
            "-q",
            "-e",
            "-n",
            $"{requests}",
            "-P",
            $"{pipeline}",
            .. load,
        ];
        var start = new ProcessStartInfo("redis-benchmark", words) { RedirectStandardOutput = true, RedirectStandardError = true };
        using var benchmark = Process.Start(start)!;
        var text = string.Concat(await Task.WhenAll(benchmark.StandardOutput.ReadToEndAsync(), benchmark.StandardError.ReadToEndAsync()));
        await benchmark.WaitForExitAsync();
        var hasFailed = benchmark.ExitCode != 0 || text.Contains("Error from server", StringComparison.Ordinal);
        return !hasFailed && Rate().Match(text) is { Success: true } match
            ? double.Parse(match.Groups[1].Value, CultureInfo.InvariantCulture)
            : throw new InvalidOperationException(
                $"The run on port {port} has failed, and has no rate. redis-benchmark said: {text[(text.LastIndexOf('\r') + 1)..]}"
            );
    }

    // As in a web application: all callers of the process share one connection.
    private static async Task<double> CallAsync(int port, int keys, int requests)
    {
        using var connection = await ConnectionMultiplexer.ConnectAsync($"127.0.0.1:{port}");
        var database = connection.GetDatabase();
        var value = new byte[ValueBytes];
        var began = Stopwatch.GetTimestamp();
        await Task.WhenAll(
            Enumerable
                .Range(0, Callers)
                .Select(async caller =>
                {
                    var random = new Random(caller);
                    for (var request = 0; request < requests / Callers; request++)
                    {
                        RedisKey key = $"key:{random.Next(keys):000000000000}";
                        if (random.Next(5) == 0)
                        {
                            await database.StringSetAsync(key, value);
                        }
                        else
                        {
                            await database.StringGetAsync(key);
                        }
                    }
                })
        );
        return requests / Stopwatch.GetElapsedTime(began).TotalSeconds;
    }

    [GeneratedRegex(@": ([0-9.]+) requests per second")]
    private static partial Regex Rate();
}
