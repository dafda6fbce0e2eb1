using Toystore.Node.Clients;
using Toystore.Tests.Node.Worlds;

namespace Toystore.Tests.Node.Collections;

/// <summary>Five nodes, N = 3: without a majority, a reply counts only the keys and elements that were found.</summary>
public sealed class FallbackCountTests
{
    private static readonly ClusterShape Five = new(Members: 5);

    private static readonly string[] CountingRequests =
    [
        "del KEY",
        "unlink KEY",
        "del KEY KEY2 {u}KEY",
        "exists KEY",
        "touch KEY",
        "hdel KEY f",
        "srem KEY m",
        "zrem KEY m",
        "zremrangebyscore KEY -inf +inf",
        "lrem KEY 0 m",
        "xdel KEY 1-1",
        "xtrim KEY maxlen 0",
        "expire KEY 100",
        "expire KEY -1",
        "persist KEY",
        "copy KEY KEY2 replace",
        "renamenx KEY KEY2",
        "smove KEY KEY2 m",
        "sunionstore KEY KEY2",
    ];

    [Theory]
    [InlineData(0, null)]
    [InlineData(1, null)]
    [InlineData(0, 2)]
    [InlineData(1, 2)]
    public void No_reply_counts_a_key_that_never_existed(int ownersOnSide, int? w) => Promptly.Run(Five, async cluster =>
        {
            var client = await PartAsync(cluster, ownersOnSide, w);
            foreach (var (index, request) in CountingRequests.Index())
            {
                var reply = await client.CallAsync(request.Replace("KEY", $"{{t}}{index}:", StringComparison.Ordinal));
                Assert.True(reply is "0" or "CLUSTERDOWN", $"{request} has answered {reply}");
            }
        });

    [Theory]
    [InlineData(0, null, "0")]
    [InlineData(1, null, "1")]
    [InlineData(0, 2, "0")]
    [InlineData(1, 2, "1")]
    public void A_delete_counts_a_key_only_if_its_side_has_a_copy_and_removes_it_in_any_case(int ownersOnSide, int? w, string count) =>
        Promptly.Run(Five, async cluster =>
        {
            await cluster.AskAsync(0, "set {t} v");
            var client = await PartAsync(cluster, ownersOnSide, w);
            Assert.Equal([count, "0"], [await client.CallAsync("del {t}"), await client.CallAsync("del {t}")]);
            cluster.Heal();
            await cluster.PassAsync(20_000);
            Assert.Equal("nil", await cluster.CallAsync(0, "get {t}"));
        });

    // Returns a client on a side of two nodes. One with a W of its own deletes without a job.
    private static async Task<SessionKeys> PartAsync(TestCluster cluster, int ownersOnSide, int? w)
    {
        await cluster.PassAsync(10);
        var owners = cluster.OwnersOf("{t}");
        int[] side = [.. owners.TakeLast(ownersOnSide).Concat(Enumerable.Range(0, 5).Except(owners)).Take(2)];
        cluster.Part(side);
        var client = cluster.SessionAt(side[0]);
        client.Client.W = w;
        return client;
    }
}
