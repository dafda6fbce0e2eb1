using System.Net;
using System.Net.Sockets;
using System.Text;

namespace Toystore.Cli.Dev;

/// <summary>
/// The collections of a stored cluster: the Redis commands that make them, and those whose replies later releases must repeat.
/// </summary>
internal static class StoredCollections
{
    /// <summary>The name of the file that has the reply to each read, in version 2 of the protocol.</summary>
    public const string Expected = "replies.json";

    private const string End = "+PONG\r\n";

    // A script that spans slots. A request here is split at spaces, so it has none.
    private const string Transfer = "redis.call(ARGV[1],KEYS[1],ARGV[2],-30);redis.call(ARGV[1],KEYS[2],ARGV[2],30)";

    private static readonly string Long = new('n', 600);

    /// <summary>The writes while all nodes are up.</summary>
    public static IEnumerable<string> Writes =>
        [
            $"HSET hash a 1 b 2 gone 3 {Long} long large {new string('v', 20_000)}",
            "HDEL hash gone",
            "PEXPIREAT hash 32503680000000",
            $"SADD set x y gone {Long}",
            "ZADD sorted 2.5 b -1 a inf c",
            "RPUSH list b d",
            "LPUSH list a",
            "LINSERT list BEFORE d c",
            "XADD stream 1-1 f one",
            "XADD stream 2-1 f two",
            "XGROUP CREATE stream group 0",
            "XREADGROUP GROUP group reader COUNT 1 STREAMS stream >",
            "SADD again old",
            "SET again text",
            "DEL again",
            "SADD again new",
            "HSET fields stays 1 expires 2",
            "HPEXPIREAT fields 32503680000000 FIELDS 1 expires",
            "HINCRBY bank:a total 100",
            "RPUSH jobs one two",
            "RPUSH grown packed",
            $"RPUSH grown {string.Join(' ', Enumerable.Range(1, 40))}",
        ];

    /// <summary>The writes while a node is down.</summary>
    public static IEnumerable<string> Missed =>
        [
            "SREM set gone",
            "RPUSH list e",
            "HSET hash b later",
            "LMOVE jobs taken LEFT LEFT",
            $"EVAL {Transfer} 2 bank:a bank:b HINCRBY total",
        ];

    /// <summary>The reads, none of which has a choice of order.</summary>
    public static IEnumerable<string> Reads =>
        [
            $"HMGET hash a b gone {Long}",
            "HSTRLEN hash large",
            "HLEN hash",
            "PEXPIRETIME hash",
            $"SMISMEMBER set x y gone {Long}",
            "ZRANGE sorted 0 -1 WITHSCORES",
            "LRANGE list 0 -1",
            "XRANGE stream - +",
            "XPENDING stream group",
            "SMEMBERS again",
            "HPEXPIRETIME fields FIELDS 2 stays expires",
            "HINCRBY bank:a total 0",
            "HINCRBY bank:b total 0",
            "LRANGE jobs 0 -1",
            "LRANGE taken 0 -1",
            "LRANGE grown 0 -1",
        ];

    /// <summary>Sends requests to a node, one after the other, and returns the reply to each.</summary>
    /// <exception cref="IOException">A request has failed.</exception>
    public static async Task<Dictionary<string, string>> AskAsync(
        string address,
        IEnumerable<string> requests,
        CancellationToken cancellationToken
    )
    {
        using var client = new TcpClient();
        await client.ConnectAsync(IPEndPoint.Parse(address), cancellationToken);
        using var lines = new StreamReader(client.GetStream());
        var replies = new Dictionary<string, string>();
        foreach (var request in requests)
        {
            await client.GetStream().WriteAsync(Encoding.ASCII.GetBytes($"{request}\r\nPING\r\n"), cancellationToken);
            var reply = "";
            while (!reply.EndsWith(End, StringComparison.Ordinal))
            {
                reply +=
                    (await lines.ReadLineAsync(cancellationToken) ?? throw new IOException("The node has closed the connection.")) + "\r\n";
            }

            replies[request] =
                reply[0] == '-' ? throw new IOException($"{reply} Delete the directory and start over.") : reply[..^End.Length];
        }

        return replies;
    }
}
