using System.ComponentModel;
using System.Diagnostics;
using System.Net.Sockets;
using StackExchange.Redis;

namespace Toystore.Benchmarks;

/// <summary>
/// Other servers for Redis clients as processes of this machine: Redis, Garnet, Valkey and Kvrocks. Dispose it: it kills what it started.
/// </summary>
/// <param name="port">The port of Redis; the other servers and the replicas have the next ones.</param>
/// <param name="syncs">When Redis and Valkey sync their logs: their <c>appendfsync</c>, or <c>no</c> for no log at all.</param>
/// <param name="withGarnet">True to start Garnet, too.</param>
internal sealed class RedisRivals(int port, string syncs, bool withGarnet) : IAsyncDisposable
{
    private const string Redis = "redis-server";

    private readonly string _folder = Directory.CreateTempSubdirectory("toystore-bench-redis-").FullName;
    private readonly List<Process> _processes = [];

    /// <summary>Those that run.</summary>
    public List<Contender> Contenders { get; } = [];

    /// <summary>Starts Redis, and Garnet if that is wanted, and waits until they answer.</summary>
    public async Task StartAsync(TextWriter output, string program = Redis)
    {
        await StartRedisAsync($"Redis ({syncs})", port, program);
        if (withGarnet)
        {
            await StartGarnetAsync(output, port + 1);
        }
    }

    /// <summary>Starts Garnet on a port, or says that it cannot be found.</summary>
    public async Task StartGarnetAsync(TextWriter output, int at)
    {
        try
        {
            // Its own access to the disk needs a newer C library than Debian 12 has.
            string[] words =
            [
                "--port",
                $"{at}",
                "--bind",
                "127.0.0.1",
                "--lua",
                "--aof",
                "--device-type",
                "RandomAccess",
                "--checkpointdir",
                _folder,
            ];
            await StartAsync("Garnet (log)", at, "garnet-server", words);
        }
        catch (Win32Exception)
        {
            output.WriteLine("  Garnet is not on the PATH: dotnet tool install --global garnet-server");
        }
    }

    /// <summary>Starts Garnet, and the other servers by their paths or names on the PATH. Says which of them cannot be found.</summary>
    public async Task StartThoseFoundAsync(TextWriter output, string redis, string valkey, string kvrocks)
    {
        await TryAsync("Redis", "--redis", redis, () => StartRedisAsync($"Redis ({syncs})", port, redis));
        await TryAsync("Valkey", "--valkey", valkey, () => StartRedisAsync($"Valkey ({syncs})", port + 1, valkey));

        // By default Kvrocks hands its log to the operating system and does not sync it, like the durability "os".
        string[] words = ["--port", $"{port + 2}", "--bind", "127.0.0.1", "--dir", FolderOf(port + 2)];
        await TryAsync("Kvrocks", "--kvrocks", kvrocks, () => StartAsync("Kvrocks", port + 2, kvrocks, words));
        await StartGarnetAsync(output, port + 3);

        async Task TryAsync(string name, string option, string program, Func<Task> startAsync)
        {
            try
            {
                output.WriteLine($"{name}: {await VersionOfAsync(program)}");
                await startAsync();
            }
            catch (Win32Exception)
            {
                output.WriteLine($"{name} is left out: {program} was not found. Put it on the PATH, or name it with {option}.");
            }
        }
    }

    /// <summary>Starts Redis and its replicas, waits until they follow it, and returns them as one server.</summary>
    /// <exception cref="TimeoutException">A replica does not follow.</exception>
    public async Task<Contender> StartWithReplicasAsync(TextWriter output, int count, string program = Redis)
    {
        await StartAsync(output, program);
        for (var replica = 1; replica <= count; replica++)
        {
            await StartRedisAsync($"replica {replica}", port + 1 + replica, program, "--replicaof", "127.0.0.1", $"{port}");
        }

        await using var redis = await ConnectionMultiplexer.ConnectAsync($"127.0.0.1:{port},asyncTimeout=60000");
        await redis.GetDatabase().StringSetAsync("replicated", 1);
        if ((int)await redis.GetDatabase().ExecuteAsync("WAIT", count, 30_000) < count)
        {
            throw new TimeoutException($"The replicas of the Redis at port {port} do not follow it.");
        }

        return new Contender($"Redis ({syncs}), {count} replicas", port, () =>
            new TimeSpan(Contenders.Sum(static each => each.Processor().Ticks))
        );
    }

    /// <summary>
    /// Starts a Redis that has <c>WAITAOF</c> and two replicas, and returns them as one server. Without such a Redis, says how to get one
    /// and returns none.
    /// </summary>
    public async Task<List<Contender>> StartForWaitAofAsync(TextWriter output, string program)
    {
        const string Advice = "Install Redis 8, such as conda-forge's package redis-server, and name its program with --redis.";
        string text;
        try
        {
            text = await VersionOfAsync(program);
        }
        catch (Win32Exception)
        {
            output.WriteLine($"Redis with WAITAOF is left out: {program} was not found. {Advice}");
            return [];
        }

        // For example "Redis server v=8.8.0 sha=00000000:0 malloc=jemalloc-5.3.0".
        var number = text.Split(' ', '=') is ["Redis", "server", "v", var word, ..] ? word : "";
        if (!Version.TryParse(number, out var version) || version < new Version(7, 2))
        {
            output.WriteLine($"Redis with WAITAOF is left out: {program} is not Redis 7.2 or later. {Advice}");
            return [];
        }

        output.WriteLine($"Redis: {text}");
        var redis = await StartWithReplicasAsync(output, 2, program);
        return [redis with { Name = $"Redis {number} ({syncs}), 2 replicas, WAITAOF 1 1 0" }];
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        foreach (var process in _processes)
        {
            process.Kill(entireProcessTree: true);
            await process.WaitForExitAsync();
            process.Dispose();
        }

        Directory.Delete(_folder, recursive: true);
    }

    private static async Task<string> VersionOfAsync(string program)
    {
        using var process = Process.Start(new ProcessStartInfo(program, "--version") { RedirectStandardOutput = true })!;
        return (await process.StandardOutput.ReadToEndAsync()).Trim();
    }

    private string FolderOf(int at) => Directory.CreateDirectory(Path.Combine(_folder, $"{at}")).FullName;

    private Task StartRedisAsync(string name, int at, string program, params string[] words)
    {
        string[] log = syncs == "no" ? ["--appendonly", "no"] : ["--appendonly", "yes", "--appendfsync", syncs];
        return StartAsync(
            name,
            at,
            program,
            ["--port", $"{at}", "--bind", "127.0.0.1", "--save", "", "--dir", FolderOf(at), .. log, .. words]
        );
    }

    private async Task StartAsync(string name, int at, string program, string[] words)
    {
        var process = Process.Start(new ProcessStartInfo(program, words) { RedirectStandardOutput = true })!;
        _processes.Add(process);
        _ = process.StandardOutput.ReadToEndAsync(); // or it would wait for a reader
        for (var attempt = 0; ; attempt++)
        {
            try
            {
                using var client = new TcpClient("127.0.0.1", at);
                break;
            }
            catch (SocketException) when (attempt < 100)
            {
                await Task.Delay(100);
            }
        }

        Contenders.Add(new Contender(name, at, () =>
            {
                process.Refresh();
                return process.TotalProcessorTime;
            }));
    }
}
