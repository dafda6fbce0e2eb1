using System.Collections;
using Toystore.Commands;
using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Node.Running;
using Toystore.Tests.Node.Collections;
using Toystore.Tests.Node.Worlds;

namespace Toystore.Tests.Node.Clients;

/// <summary>The commands of one connection on their way through a cluster.</summary>
public sealed class PipelineOrderTests
{
    private static readonly ClusterSettings OrderAll = new(CommandOrder.All, WithoutMajority.Merge);
    private static readonly ClusterShape Five = LogWorld.Five with { Settings = OrderAll };

    [Fact]
    public void A_lock_is_not_released_before_the_write_that_it_protects() => LogWorld.Run(Five, async cluster =>
        {
            var data = cluster.KeyOf(1, 2, 3);
            var mutex = cluster.KeyOf(4, 2, 3);
            await cluster.AskAsync(4, $"set {mutex} held nx");
            cluster.Link(4, 0).Hold();
            var pipeline = SendAsync(cluster, 4, $"incr {data}", $"del {mutex}");
            await cluster.PassAsync(100);
            Assert.Equal("held", await cluster.AskAsync(2, $"get {mutex}"));
            cluster.Link(4, 0).Release();
            Assert.Equal("1 1", await pipeline);
        });

    [Theory]
    [InlineData(Passage.BreakBefore)]
    [InlineData(Passage.BreakAfter)]
    [InlineData(Passage.LoseRequest)]
    public void A_batch_runs_once_and_in_order_if_its_call_is_lost(Passage loss) => LogWorld.Run(Five, async cluster =>
        {
            var a = cluster.KeyOf(1, 2, 3);
            var b = cluster.KeyOf(2, 3, 4);
            cluster.Link(4, 0).FailNextBatch(loss);
            var replies = await SendAsync(cluster, 4, $"incr {a}", $"incr {b}", $"get {a}", $"incr {a}", $"set {b} 7", $"incr {b}");
            Assert.Equal("1 1 1 2 OK 8", replies);
        });

    [Theory]
    [InlineData("0")]
    [InlineData("1 named")]
    public void Later_commands_wait_for_a_script_that_needs_more_keys(string keys) => LogWorld.Run(Five, async cluster =>
        {
            foreach (var key in new[] { cluster.KeyOf(1, 2, 3), cluster.KeyOf(4, 2, 3) })
            {
                var script = $"eval return(redis.call('incr',ARGV[1])) {keys} {key}";
                Assert.Equal("1 2 3 4 4", await SendAsync(cluster, 4, script, $"incr {key}", script, $"incr {key}", $"get {key}"));
            }
        });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_slot_with_one_owner_left_stops_nothing(bool spansSlots) => LogWorld.Run(Five, async cluster =>
        {
            var fine = cluster.KeyOf(1, 0, 2);
            var other = cluster.KeyOf(2, 0, 1);
            var lost = cluster.KeyOf(2, 3, 4);
            cluster.Isolate(3);
            cluster.Isolate(4);
            string[] requests =
            [
                $"incr {fine}",
                $"incr {other}",
                $"sadd {lost} a b",
                spansSlots ? $"mset {other} 5 {{{lost}}}s 5" : $"set {other} 5",
                $"incr {other}",
                $"incr {{{lost}}}n",
                $"srem {lost} a",
                $"smembers {lost}",
                $"incr {fine}",
            ];
            Assert.Equal("1 1 2 OK 6 1 1 [b] 2", await SendAsync(cluster, 1, requests));
        });

    [Theory]
    [InlineData(CommandOrder.Slot)]
    [InlineData(CommandOrder.All)]
    public void Pipelined_increments_of_random_keys_cost_at_most_a_fifth_of_a_call_each(CommandOrder order) =>
        LogWorld.Run(new ClusterShape { Settings = OrderAll with { Order = order } }, async cluster =>
        {
            const int Clients = 10;
            const int Keys = 10 * 16;
            await IncrementAsync("1");
            cluster.Fabric.Sent.Clear();
            await IncrementAsync("2");
            Assert.InRange(cluster.Fabric.Sent.Count, 1, Clients * Keys / 5);

            Task IncrementAsync(string expected) => Task.WhenAll(Enumerable.Range(0, Clients).Select(client => RunAsync(client, expected)));

            async Task RunAsync(int client, string expected)
            {
                foreach (var requests in Enumerable.Range(0, Keys).Select(key => $"incr {client}:{key}").Chunk(16))
                {
                    Assert.Equal([expected], (await SendAsync(cluster, 1, requests)).Split(' ').Distinct());
                }
            }
        });

    [Fact]
    public void A_script_that_returns_an_error_like_a_refusal_runs_once() => LogWorld.Run(Five, async cluster =>
        {
            var a = cluster.KeyOf(1, 2, 3);
            var b = cluster.KeyOf(2, 3, 4);
            var script = $"eval redis.call('incr',KEYS[1])return{{err='CLUSTERDOWN\\32x'}} 1 {a}";
            Assert.Equal("1 2 CLUSTERDOWN", await SendAsync(cluster, 4, $"incr {b}", $"incr {b}", script));
            Assert.Equal("1", await cluster.AskAsync(4, $"get {a}"));
        });

    [Fact]
    public void A_batch_that_cannot_be_sent_fails_and_its_client_goes_on() => LogWorld.Run(Five, async cluster =>
        {
            var commands = cluster.Nodes[4].Engine.Commands;
            var client = new ClientState();
            var increment = new Operation([Asking.WordsOf("incr n")]) { Client = client };
            for (var failures = 0; failures < 5; failures++)
            {
                await Assert.ThrowsAsync<InsufficientMemoryException>(async () =>
                    await commands.RunAsync(increment with { Foreign = new UnreadableList() })
                );
            }

            Assert.Equal("1", Asking.Text(await commands.RunAsync(increment)));
        });

    private static async Task<string> SendAsync(TestCluster cluster, int node, params string[] requests)
    {
        var commands = cluster.Nodes[node].Engine.Commands;
        var client = new ClientState();
        return string.Join(' ', (await Task.WhenAll(requests.Select(RunAsync))).Select(Asking.Text));

        Task<Reply> RunAsync(string request) => commands.RunAsync(new Operation([Asking.WordsOf(request)]) { Client = client }).AsTask();
    }

    private sealed class UnreadableList : IReadOnlyList<(Key, Reply)>
    {
        public int Count => 0;

        public (Key, Reply) this[int index] => throw new InsufficientMemoryException();

        public IEnumerator<(Key, Reply)> GetEnumerator() => throw new InsufficientMemoryException();

        IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();
    }
}
