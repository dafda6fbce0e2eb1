using System.Collections.Concurrent;
using System.Security.Cryptography;
using Toystore.Client;
using Toystore.EndToEnd.Processes;

namespace Toystore.EndToEnd.Access;

/// <summary>TLS between real nodes, set up as docs/operations/security-nodes.md says.</summary>
public sealed class PeerTlsTests : RealProcessTests
{
    private readonly string _gossipKey = Convert.ToBase64String(RandomNumberGenerator.GetBytes(32));

    [Fact]
    public async Task A_node_joins_a_cluster_that_requires_TLS_and_large_values_pass_between_them()
    {
        (await ToystoreAsync("certificates", "make", Root, "n1", "n2")).Expect(0);
        var cluster = NewCluster(new ClusterShape(1) { Durability = "os" });
        Use("require", cluster[1]);
        await cluster.StartAsync(Cancel);
        var value = RandomNumberGenerator.GetBytes(1 << 20);
        using var first = cluster[1].Connect();
        Expect.Done(await first.PutAsync("large", new Value(value), null, Cancel));

        var joiner = cluster.NewNode(cluster[1], isNamed: true);
        Use("require", joiner);
        await joiner.StartAsync(Cancel);
        await RealCluster.UntilStatusAsync(
            joiner,
            "both require TLS",
            status => status.Members.Count(member => member.Node?.PeerTls == "require") == 2,
            Cancel
        );
        using var second = joiner.Connect();
        var found = Assert.IsType<ReadOutcome.Found>(await second.GetAsync("large", null, Cancel));
        Assert.True(Assert.Single(found.Values).Bytes.Span.SequenceEqual(value));
    }

    [Fact]
    [FullCheck] // takes minutes
    public async Task No_request_fails_twice_while_five_nodes_go_from_plain_to_require()
    {
        var cluster = NewCluster(new ClusterShape(5));
        (await ToystoreAsync(["certificates", "make", Root, .. cluster.Nodes.Select(node => node.Id)])).Expect(0);
        foreach (var node in cluster.Nodes)
        {
            node.Variables = [$"TOYSTORE_CLUSTER_KEYS={_gossipKey}"];
        }

        await cluster.StartAsync(Cancel);
        using var load = new TwoTries(cluster);
        var clients = Task.WhenAll(Enumerable.Range(0, 10).Select(load.RunAsync));
        foreach (var mode in (string[])["accept", "prefer", "require"])
        {
            foreach (var node in cluster.Nodes)
            {
                var other = cluster.Nodes.First(other => other != node);
                await node.StopAsync(Cancel);
                Use(mode, node);
                await node.StartAsync(Cancel);
                await RealCluster.UntilStatusAsync(other, "all is well", status => status.Healthy, Cancel);
                (await other.RunAsync("hints", "wait")).Expect(0);
            }

            await RealCluster.UntilStatusAsync(
                cluster[1],
                $"all {mode}",
                status => status.Members.All(member => member.Node?.PeerTls == mode),
                Cancel
            );
            TestContext.Current.TestOutputHelper?.WriteLine($"{mode}: so far {load}");
        }

        load.End();
        await clients;
        Assert.True(load.Failures.IsEmpty, string.Join('\n', load.Failures));
    }

    private void Use(string mode, RealNode node) =>
        node.Variables = [
            $"TOYSTORE_CLUSTER_KEYS={_gossipKey}",
            $"TOYSTORE_PEER_TLS={mode}",
            $"TOYSTORE_PEER_CA={Path.Combine(Root, "ca.pem")}",
            $"TOYSTORE_PEER_CERTIFICATE={Path.Combine(Root, node.Id)}.pem",
            $"TOYSTORE_PEER_KEY={Path.Combine(Root, node.Id)}.key",
        ];

    /// <summary>Clients that write a key and read it back. They ask all nodes in turn, and one other node after a failure.</summary>
    private sealed class TwoTries(RealCluster cluster) : IDisposable
    {
        private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(5);

        private readonly List<ToystoreHttpClient> _nodes = [.. cluster.Nodes.Select(node => node.Connect())];
        private volatile bool _hasEnded;
        private int _requests;
        private int _again;

        public ConcurrentQueue<string> Failures { get; } = new();

        public async Task RunAsync(int client)
        {
            for (var round = 0; !_hasEnded; round++)
            {
                var key = $"{client}/{round}";
                var value = BitConverter.GetBytes(round);
                var options = new WriteOptions { Timeout = Timeout, RequestId = Guid.NewGuid() };
                await SendAsync(
                    client + round,
                    node => node.PutAsync(key, new Value(value), options),
                    written => written is WriteOutcome.Done
                );
                await SendAsync(
                    client + round + 2,
                    node => node.GetAsync(key, new ReadOptions { Timeout = Timeout }),
                    read => read is ReadOutcome.Found
                );
                await Task.Delay(20, Cancel); // leaves a small machine some time for the node that starts
            }
        }

        public void End() => _hasEnded = true;

        public override string ToString() => $"{_requests} requests, {_again} sent again, {Failures.Count} failed twice";

        public void Dispose()
        {
            End();
            _nodes.ForEach(node => node.Dispose());
        }

        private ToystoreHttpClient NodeFor(int turn) => _nodes[turn % _nodes.Count];

        private async Task SendAsync<T>(int turn, Func<IToystore, ValueTask<T>> send, Predicate<T> isDone)
        {
            Interlocked.Increment(ref _requests);
            var first = await send(NodeFor(turn));
            if (!isDone(first))
            {
                Interlocked.Increment(ref _again);
                var second = await send(NodeFor(turn + 2));
                if (!isDone(second))
                {
                    Failures.Enqueue($"{first}, then {second}");
                }
            }
        }
    }
}
