using System.Text;
using StackExchange.Redis;
using Toystore.Client;
using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.EndToEnd.Processes;
using Toystore.EndToEnd.Redis;
using Toystore.EndToEnd.Workloads;

namespace Toystore.EndToEnd.Upgrades;

/// <summary>
/// The last release and this build in one cluster. Nodes are replaced one by one, without a word to their clients. What these were told is
/// the judge: nothing acknowledged is lost, and a request that failed is answered when it is sent again.
/// </summary>
[Collection(nameof(EarlierBuild))]
public sealed class UpgradeTests : RealProcessTests
{
    private const int KeysBefore = 300;
    private const int HttpClients = 6;
    private const int RedisClients = 3;

    private readonly WriteHistory _history = new();
    private readonly WriteHistory _lastWrites = new(); // of Redis clients
    private readonly DateTimeOffset _later = DateTimeOffset.FromUnixTimeSeconds(DateTimeOffset.UtcNow.ToUnixTimeSeconds()).AddDays(1);

    // The last release runs a cluster that it has founded, or one of an older level. Four nodes have stand-ins.
    [Theory]
    [InlineData(EarlierBuild.OldestPeer, 7, 4)]
    [InlineData("f0b1760", 6, 3)]
    public async Task A_cluster_is_upgraded_and_rolled_back_under_load_and_nothing_is_lost(string founder, int level, int nodes)
    {
        var cluster = await StartEarlierAsync(founder, new ClusterShape(nodes) { HasManyProcessors = level == ClusterLevel.Newest });
        await Copies.WriteAsync(cluster[1], _history, KeysBefore, longest: 500);
        foreach (var node in cluster.Nodes)
        {
            using var client = node.Connect();
            await WriteAsync(client, _history, "siblings", new Value(Encoding.UTF8.GetBytes(node.Id)));
        }

        if (founder != EarlierBuild.OldestPeer)
        {
            await RestartWithLastReleaseAsync(cluster);
        }

        var earlier = cluster[1].Program;
        Assert.All(cluster.Nodes, node => Assert.Equal(level, node.Level));
        await UseAsync(cluster, "there", () => ReplaceAsync(cluster, Dotnet.ToystoreDll));
        await ExpectAllNamesAsync(cluster);
        await UseAsync(cluster, "back", () => ReplaceAsync(cluster, earlier));
    }

    // An earlier release may have written keys without their names.
    private static async Task ExpectAllNamesAsync(RealCluster cluster)
    {
        using var client = cluster[1].Connect();
        var all = (await ListAsync(client, ListOrder.Store)).Order().ToList();
        await Polling.UntilAsync(
            "all keys are listed by name",
            async () => (await ListAsync(client, ListOrder.Name)).SequenceEqual(all),
            Cancel
        );
    }

    private static async Task<List<Key>> ListAsync(ToystoreHttpClient client, ListOrder order)
    {
        var keys = new List<Key>();
        for (Key? after = null; ; )
        {
            if (await client.ListAsync(new ListOptions { Order = order, After = after }, Cancel) is not ListOutcome.Page page)
            {
                return [];
            }

            keys.AddRange(page.Keys);
            after = page.Next;
            if (after is null)
            {
                return keys;
            }
        }
    }

    // As a supervisor does it: stopped, and started again at once. What the others keep for it meanwhile is given to the other release.
    private static async Task ReplaceAsync(RealCluster cluster, string program)
    {
        foreach (var node in cluster.Nodes)
        {
            var other = cluster.Nodes.First(other => other != node);
            using var client = other.Connect();
            await node.StopAsync(Cancel);
            await Polling.UntilAsync(
                $"something is kept for {node.Id}",
                async () => (await client.HintsAsync(Cancel)).Kept.Any(kept => kept.Target == node.Id),
                Cancel
            );
            node.Program = program;
            await node.StartAsync(Cancel);
            Assert.Equal(ClusterLevel.Newest, node.Level); // the first node of this build raises it
            await Copies.UntilNoHintsAsync(other, node.Id);
        }
    }

    // Has clients of both kinds write, read and delete while something happens, and reads all that was ever written through every node.
    private async Task UseAsync(RealCluster cluster, string stage, Func<Task> happens)
    {
        using var http = new ToystoreHttpClient(new ToystoreHttpOptions { Nodes = [.. cluster.Nodes.Select(node => node.Http)] });
        await using var connection = await ConnectionMultiplexer.ConnectAsync(
            string.Join(',', cluster.Nodes.Select(node => node.RedisAddress)) + ",$CLUSTER=,syncTimeout=20000,asyncTimeout=20000"
        );
        var redis = new RedisToystore(connection.GetDatabase());
        using var httpLoad = new Load(_history)
        {
            Timeout = TimeSpan.FromSeconds(5),
            DeleteEvery = 7,
            Retries = 1,
            SharedKeys = 10,
        };
        using var redisLoad = new Load(_lastWrites) { DeleteEvery = 7, Retries = 30 }; // StackExchange.Redis needs some 6 s to leave a node
        await WriteExpiringAsync(http, _history, $"{stage}/http");
        await WriteExpiringAsync(redis, _lastWrites, $"{stage}/redis");
        var clients = Task.WhenAll([
            .. Enumerable.Range(0, HttpClients).Select(i => httpLoad.RunAsync(http, $"{stage}/http{i}")),
            .. Enumerable.Range(0, RedisClients).Select(i => redisLoad.RunAsync(redis, $"{stage}/redis{i}")),
        ]);
        await happens();
        httpLoad.End();
        redisLoad.End();
        await clients;
        string[] failures = [.. httpLoad.Failures, .. redisLoad.Failures];
        Assert.True(failures.Length == 0, string.Join('\n', failures));
        foreach (var node in cluster.Nodes)
        {
            await Copies.CheckAsync(node, _history, r: null);
            await Copies.CheckAsync(node, _lastWrites, r: null, ConflictPolicy.LastWriteWins);
            using var client = node.Connect();
            Assert.Equal(
                _later,
                Assert
                    .IsType<ReadOutcome.Found>(await client.GetAsync($"{stage}/redis/expires", cancellationToken: Cancel))
                    .Values.Single()
                    .ExpiresAt
            );
        }
    }

    // One value that expires long before this is over, and one that does not.
    private async Task WriteExpiringAsync(IToystore client, WriteHistory history, string name)
    {
        await WriteAsync(client, history, $"{name}/expires", new Value("later"u8.ToArray(), ExpiresAt: _later));
        await WriteAsync(client, history, $"{name}/expired", new Value("soon"u8.ToArray(), ExpiresAt: DateTimeOffset.UtcNow.AddSeconds(1)));
        history.BeginDelete($"{name}/expired", "expiry", ["soon"]);
        history.Acknowledge($"{name}/expired", "expiry");
    }

    private static async Task WriteAsync(IToystore client, WriteHistory history, string key, Value value)
    {
        var text = Encoding.UTF8.GetString(value.Bytes.Span);
        history.Begin(key, text, []);
        Expect.Done(await client.PutAsync(key, value, new WriteOptions { Timeout = TimeSpan.FromSeconds(60) }, Cancel));
        history.Acknowledge(key, text);
    }
}
