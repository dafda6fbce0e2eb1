using System.Net.Sockets;
using Toystore.EndToEnd.Processes;

namespace Toystore.EndToEnd.Redis;

/// <summary>Starts a redis-server on a port of this machine.</summary>
internal static class RealRedis
{
    /// <summary>Starts the Redis of this machine, with settings as in redis.conf, and returns when it answers.</summary>
    public static Task<RunningProcess> StartAsync(
        int port,
        string directory,
        CancellationToken cancellationToken,
        params string[] settings
    ) => StartAsync("redis-server", port, directory, settings, cancellationToken);

    /// <summary>Starts the Redis 8 whose replies ours are compared with. Without it the test is skipped, or fails with CI=true.</summary>
    public static Task<RunningProcess> StartNewestAsync(
        int port,
        string directory,
        CancellationToken cancellationToken,
        params string[] settings
    )
    {
        var program = Path.Combine(Machine.Cache, "redis8", "bin", "redis-server");
        Machine.Require(File.Exists(program), "This test needs Redis 8. tests/install-tools installs it if micromamba is on the PATH.");
        return StartAsync(program, port, directory, ["--databases", "16", "--enable-debug-command", "yes", .. settings], cancellationToken);
    }

    private static async Task<RunningProcess> StartAsync(
        string program,
        int port,
        string directory,
        string[] settings,
        CancellationToken cancellationToken
    )
    {
        var server = RunningProcess.Start(
            program,
            ["--port", $"{port}", "--save", "", "--databases", "1", "--dir", directory, .. settings]
        );
        await Polling.UntilAsync(
            "redis-server answers",
            async () =>
            {
                try
                {
                    using var connection = await RawRedis.ConnectAsync(port, cancellationToken);
                    return connection.Ask("PING") is "+PONG\r\n" or ['-', 'N', 'O', 'A', ..];
                }
                catch (SocketException)
                {
                    return false;
                }
            },
            cancellationToken
        );
        return server;
    }
}
