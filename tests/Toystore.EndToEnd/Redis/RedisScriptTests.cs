using System.Security.Cryptography;
using System.Text;

namespace Toystore.EndToEnd.Redis;

/// <summary>Scripts on three nodes, next to a real Redis.</summary>
[Collection(nameof(SharedClusters))]
public sealed class RedisScriptTests : RealProcessTests
{
    private const string Increment = "return redis.call('incr', KEYS[1])";

    [Fact]
    public async Task Replies_are_those_of_redis()
    {
        var cluster = await SharedClusterAsync(3);
        var redis = await StartRedisAsync();
        foreach (var version in (int[])[2, 3])
        {
            await RedisComparison.RunAsync(
                (redis, cluster[version].RedisPort),
                version,
                [.. Scripts(version), .. AboutScripts($"counter{version}")],
                static (_, reply) => reply,
                Cancel
            );
        }
    }

    [Fact]
    public async Task Scripts_sent_to_all_nodes_at_once_run_one_at_a_time_and_on_any_slots()
    {
        const string ReadAndWrite = "local n = (redis.call('get', KEYS[1]) or 0) + 1 redis.call('set', KEYS[1], n) return n";
        var cluster = await SharedClusterAsync(3);
        var replies = await Task.WhenAll(Enumerable.Range(1, 3).Select(node => Task.Run(() => CountAsync(cluster[node].RedisPort))));
        Assert.Equal(Enumerable.Range(1, 300).Select(number => $":{number}\r\n").Order(), replies.SelectMany(some => some).Order());

        using var client = await RawRedis.ConnectAsync(cluster[1].RedisPort, Cancel);
        Assert.Equal(":300\r\n", client.Ask("EVAL", "return redis.call('incrby', 'b', redis.call('get', KEYS[1]))", "1", "n"));
        Assert.Equal("$3\r\n300\r\n", client.Ask("EVAL", "return redis.call('get', 'n')", "0"));

        static async Task<string[]> CountAsync(int port)
        {
            using var client = await RawRedis.ConnectAsync(port, Cancel);
            return [.. Enumerable.Range(0, 100).Select(_ => client.Ask("EVAL", ReadAndWrite, "1", "n"))];
        }
    }

    // Each script has keys of its own, so their slots and owners differ.
    private static IEnumerable<string[]> Scripts(int version) =>
        from line in File.ReadLines(Path.Combine(AppContext.BaseDirectory, "Redis/clients/scripts.txt")).Index()
        where line.Item.Length > 0 && !line.Item.StartsWith("-- ", StringComparison.Ordinal)
        let tag = $"{{{version}:{line.Index}}}"
        select (string[])["EVAL", line.Item.Replace('¶', '\n'), "3", $"{tag}a", $"{tag}b", $"{tag}c", "one", "2", "\0\u00ff\r\n"];

    private static IEnumerable<string[]> AboutScripts(string key)
    {
#pragma warning disable CA5350 // The protocol names scripts by SHA-1.
        var digest = Convert.ToHexStringLower(SHA1.HashData(Encoding.ASCII.GetBytes(Increment)));
#pragma warning restore CA5350
        return
        [
            ["EVALSHA", digest, "1", key],
            ["SCRIPT", "EXISTS", digest, "x"],
            ["SCRIPT", "LOAD", Increment],
            ["script", "exists", digest.ToUpperInvariant(), "x"],
            ["EVALSHA", digest, "1", key],
            ["EVALSHA", digest.ToUpperInvariant(), "1", key],
            ["EVALSHA_RO", digest, "1", key],
            ["EVAL_RO", "return redis.call('get', KEYS[1])", "1", key],
            ["EVAL_RO", "#!lua\nreturn 1", "0"],
            ["EVAL_RO", "#!lua flags=no-writes\nreturn 1", "0"],
            ["MULTI"],
            ["EVALSHA", digest, "1", key],
            ["EVALSHA", new string('0', 40), "1", key],
            ["EVAL", "return +", "0"],
            ["EVAL", "error('x')", "0"],
            ["EVAL", Increment, "1", key],
            ["EXEC"],
            ["SCRIPT", "FLUSH", "NOW"],
            ["SCRIPT", "FLUSH", "async"],
            ["EVALSHA", digest, "1", key],
            ["EVAL", Increment, "1", key],
            ["EVALSHA", digest, "1", key],
            ["EVALSHA", digest, "2", key],
            ["EVALSHA", "short", "x"],
            ["EVALSHA", digest],
            ["EVAL", "return 1", "-1"],
            ["EVAL", "return 1", "x"],
            ["EVAL", "return +", "1"],
            ["EVAL", "", "0"],
            ["SCRIPT", "LOAD", "return +"],
            ["SCRIPT", "LOAD"],
            ["SCRIPT", "EXISTS"],
            ["SCRIPT", "KILL"],
            ["SCRIPT", "KILL", "x"],
            ["SCRIPT", "SING"],
            ["SCRIPT", "FLUSH"],
        ];
    }
}
