using Toystore.Commands;
using Toystore.Core.Placement;
using Toystore.Node.Jobs;
using Toystore.Node.Peers.Messages;
using Toystore.Tests.Node.Collections;
using Toystore.Tests.Node.Voting;
using Toystore.Tests.Node.Worlds;

namespace Toystore.Tests.Node.Routing;

/// <summary>The jobs of one connection on their way through a cluster. Node 0 is the hub.</summary>
public sealed class PipelineOrderTests
{
    private static readonly ClusterSettings OrderAll = new(CommandOrder.All, WithoutMajority.Merge);
    private static readonly ClusterShape Five = VotingWorld.Five with { Settings = OrderAll };

    [Fact]
    public void A_lock_is_not_released_before_the_write_that_it_protects() => TestCluster.Run(Five, async cluster =>
        {
            var data = cluster.KeyOf(1, 2, 3);
            var mutex = cluster.KeyOf(4, 2, 3);
            await cluster.AskAsync(4, $"set {mutex} held nx");
            cluster.Link(4, 1).Hold();
            var pipeline = SendAsync(cluster, 4, $"incr {data}", $"del {mutex}");
            await cluster.PassAsync(100);
            Assert.Equal("held", await cluster.AskAsync(2, $"get {mutex}"));
            cluster.Link(4, 1).Release();
            Assert.Equal("1 1", await pipeline);
        });

    [Theory]
    [InlineData(Passage.BreakBefore)]
    [InlineData(Passage.BreakAfter)]
    [InlineData(Passage.LoseRequest)]
    public void A_batch_across_leaders_runs_once_and_in_order_if_its_call_is_lost(Passage loss) => TestCluster.Run(Five, async cluster =>
        {
            var a = cluster.KeyOf(1, 2, 3);
            var b = cluster.KeyOf(2, 3, 4);
            var batches = 0;
            cluster.Link(4, 0).Rule = request => request is PeerRequest.ToLeader && batches++ == 0 ? loss : Passage.Deliver;
            var replies = await SendAsync(cluster, 4, $"incr {a}", $"incr {b}", $"get {a}", $"incr {a}", $"set {b} 7", $"incr {b}");
            Assert.Equal("1 1 1 2 OK 8", replies);
            Assert.NotEqual(0, batches);
        });

    [Theory]
    [InlineData("0")]
    [InlineData("1 named")]
    public void Later_jobs_wait_for_a_script_that_needs_more_slots(string keys) => TestCluster.Run(Five, async cluster =>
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
    public void A_slot_without_a_majority_stops_neither_merging_writes_nor_other_slots(bool spansSlots) =>
        TestCluster.Run(Five, async cluster =>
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
            Assert.Equal("1 1 2 OK 6 CLUSTERDOWN 1 [b] 2", await SendAsync(cluster, 1, requests));
        });

    [Theory]
    [InlineData(CommandOrder.Slot)]
    [InlineData(CommandOrder.All)]
    public void Pipelined_increments_of_random_keys_cost_at_most_a_fifth_of_a_call_each(CommandOrder order) =>
        TestCluster.Run(new ClusterShape { Settings = OrderAll with { Order = order } }, async cluster =>
        {
            const int Clients = 10;
            const int Keys = 10 * 16;
            await IncrementAsync("1");
            await cluster.PassAsync(30_000); // the leaders get their other ballots meanwhile
            await IncrementAsync("2");
            cluster.Fabric.Sent.Clear();
            await IncrementAsync("3");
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
    public void A_script_that_returns_an_error_like_a_refusal_runs_once() => TestCluster.Run(Five, async cluster =>
        {
            var a = cluster.KeyOf(1, 2, 3);
            var b = cluster.KeyOf(2, 3, 4);
            var script = $"eval redis.call('incr',KEYS[1])return{{err='CLUSTERDOWN\\32x'}} 1 {a}";
            Assert.Equal("1 2 CLUSTERDOWN", await SendAsync(cluster, 4, $"incr {b}", $"incr {b}", script));
            Assert.Equal("1", await cluster.AskAsync(4, $"get {a}"));
        });

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public void A_pipeline_ties_no_slots_together_of_which_one_crash_could_block_some(int n) =>
        TestCluster.Run(Five with { N = n, R = 1, W = n }, async cluster =>
        {
            var keys = Enumerable.Range(0, 30).ToList();
            var replies = await SendAsync(cluster, 1, [.. keys.Select(static key => $"incrby {key} {key}")]);
            Assert.Equal(string.Join(' ', keys), replies);
            Assert.DoesNotContain(cluster.Fabric.Sent, static sent => sent.Request is PeerRequest.ToLeader { Role: LeaderRole.Borrower });
        });

    private static async Task<string> SendAsync(TestCluster cluster, int node, params string[] requests)
    {
        var commands = cluster.Nodes[node].Engine.Commands;
        var client = new ClientState { OrdersAllSlots = commands.Order == JobOrder.All };
        return string.Join(' ', (await Task.WhenAll(requests.Select(RunAsync))).Select(Asking.Text));

        Task<Reply> RunAsync(string request) => commands.RunAsync(new Job([Asking.WordsOf(request)]) { Client = client }).AsTask();
    }
}
