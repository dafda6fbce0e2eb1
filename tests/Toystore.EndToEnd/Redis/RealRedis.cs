using System.Net.Sockets;
using Toystore.EndToEnd.Processes;

namespace Toystore.EndToEnd.Redis;

/// <summary>Starts a redis-server on a port of this machine.</summary>
internal static class RealRedis
{
    /// <summary>Returns when it answers. Settings as in redis.conf.</summary>
    public static async Task<RunningProcess> StartAsync(
        int port,
        string directory,
        CancellationToken cancellationToken,
        params string[] settings
    )
    {
        var server = RunningProcess.Start(
            "redis-server",
            ["--port", $"{port}", "--save", "", "--databases", "1", "--dir", directory, .. settings]
        );
        await Patience.UntilAsync(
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
