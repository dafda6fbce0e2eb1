using System.Net.Sockets;
using Toystore.EndToEnd.Processes;
using Toystore.EndToEnd.Redis;

namespace Toystore.EndToEnd.Changes;

/// <summary>A cluster that has grown from one node by <c>--join</c>. Only that first node is given the cluster key.</summary>
[FullCheck]
public sealed class FirstNodeTests : RealProcessTests
{
    private const string Token = "a-token-that-nobody-guesses";

    [Fact]
    public async Task Nodes_join_with_the_token_and_the_first_one_rejoins_as_it_is_told_after_losing_its_disk()
    {
        var cluster = NewCluster(new ClusterShape(1) { Token = Token, Durability = "os" });
        var first = cluster[1];
        first.Variables = [$"TOYSTORE_CLUSTER_KEYS={Convert.ToBase64String(new byte[32])}"];
        await first.StartAsync(Cancel);
        var second = cluster.NewNode(first);
        await second.StartAsync(Cancel);
        await cluster.NewNode(first).StartAsync(Cancel);
        (await second.RunAsync("cluster", "moves", "--watch", "--timeout", "120s")).Expect(0);
        Assert.Equal("+OK\r\n", await AskAsync(second, "SET", "lock", "ann", "NX"));

        // With another cluster id, as a node draws that was given none.
        await first.KillAsync();
        Directory.Delete(first.DataDirectory, recursive: true);
        first.Flags = ["--cluster-id", $"{Guid.NewGuid()}"];
        first.Start();
        await UntilRefusesAsync(first);

        // The claim is on its disk, so it needs no member to repeat it.
        await cluster.KillAllAsync();
        first.Start();
        await UntilRefusesAsync(first);

        await first.KillAsync();
        Directory.Delete(first.DataDirectory, recursive: true);
        await Task.WhenAll(cluster.Nodes.Skip(1).Select(static node => node.StartAsync(Cancel)));
        first.Variables = [];
        first.Flags =
        [
            "--join",
            second.HttpAddress,
            "--peer",
            first.PeerAddress,
            "--http",
            first.HttpAddress,
            "--redis",
            first.RedisAddress,
        ];
        await first.StartAsync(Cancel);
        await Polling.UntilAsync("n1 has the lock", async () => await AskAsync(first, "GET", "lock") == "$3\r\nann\r\n", Cancel);
    }

    private static async Task UntilRefusesAsync(RealNode node)
    {
        await Polling.UntilAsync(
            "n1 says how to bring it back",
            () => node.Process.Text.Contains($"--id n1 --peer {node.PeerAddress} --join", StringComparison.Ordinal),
            Cancel
        );
        await Polling.UntilAsync(
            "n1 refuses reads",
            async () =>
            {
                try
                {
                    return (await AskAsync(node, "GET", "lock")).Contains("has probably lost its disk", StringComparison.Ordinal);
                }
                catch (SocketException)
                {
                    return false; // it does not listen yet
                }
            },
            Cancel
        );
        Assert.StartsWith("-", await AskAsync(node, "SET", "lock", "bob", "NX"), StringComparison.Ordinal);
    }

    private static async Task<string> AskAsync(RealNode node, params string[] words)
    {
        using var redis = await RawRedis.ConnectAsync(node.RedisPort, Cancel);
        redis.Ask("AUTH", Token);
        return redis.Ask(words);
    }
}
