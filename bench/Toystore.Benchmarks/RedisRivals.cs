using System.ComponentModel;
using System.Diagnostics;
using System.Net.Sockets;

namespace Toystore.Benchmarks;

/// <summary>
/// <c>redis-server</c>, and Garnet with its log if that is wanted, as processes of this machine. Dispose it: it kills what it started.
/// </summary>
/// <param name="port">The port of Redis; Garnet and the replicas have the next ones.</param>
/// <param name="syncs">When Redis syncs its log: its <c>appendfsync</c>, or <c>no</c> for no log at all.</param>
/// <param name="withGarnet">True to start Garnet, too.</param>
internal sealed class RedisRivals(int port, string syncs, bool withGarnet) : IAsyncDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("toystore-bench-redis-").FullName;
    private readonly List<Process> _processes = [];

    /// <summary>Those that run.</summary>
    public List<Contender> Contenders { get; } = [];

    /// <summary>Starts them, and waits until they answer.</summary>
    public async Task StartAsync(TextWriter output)
    {
        await StartRedisAsync($"Redis ({syncs})", port);
        if (!withGarnet)
        {
            return;
        }

        try
        {
            // Its own access to the disk needs a newer C library than Debian 12 has.
            string[] words = ["--port", $"{port + 1}", "--aof", "--device-type", "RandomAccess", "--checkpointdir", _folder];
            await StartAsync("Garnet (log)", port + 1, "garnet-server", words);
        }
        catch (Win32Exception)
        {
            await output.WriteLineAsync("  Garnet is not on the PATH: dotnet tool install --global garnet-server");
        }
    }

    /// <summary>Starts replicas of Redis, which need some seconds until they follow it.</summary>
    public async Task StartReplicasAsync(int count)
    {
        for (var replica = 1; replica <= count; replica++)
        {
            await StartRedisAsync($"replica {replica}", port + 1 + replica, "--replicaof", "127.0.0.1", $"{port}");
        }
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

    private Task StartRedisAsync(string name, int at, params string[] words)
    {
        var folder = Directory.CreateDirectory(Path.Combine(_folder, $"{at}")).FullName;
        string[] log = syncs == "no" ? ["--appendonly", "no"] : ["--appendonly", "yes", "--appendfsync", syncs];
        return StartAsync(name, at, "redis-server", ["--port", $"{at}", "--save", "", "--dir", folder, .. log, .. words]);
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
