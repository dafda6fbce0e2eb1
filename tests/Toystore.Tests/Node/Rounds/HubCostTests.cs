using Toystore.Commands;
using Toystore.Core.Placement;
using Toystore.Node.Peers.Messages;
using Toystore.Storage;
using Toystore.Tests.Node.Collections;
using Toystore.Tests.Node.Voting;
using Toystore.Tests.Node.Worlds;

namespace Toystore.Tests.Node.Rounds;

/// <summary>The messages and syncs of the hub's rounds. Node 0 is the hub.</summary>
public sealed class HubCostTests
{
    // Like a job queue's script, it names some keys and makes up the others.
    private const string Enqueue = """
        local id = redis.call('incr', KEYS[1])
        redis.call('rpush', KEYS[2], id)
        for i = 1, 20 do redis.call('hset', ARGV[1] .. i, 'last', id) end
        return id
        """;

    private static readonly ClusterShape Three = VotingWorld.Five with { Members = 3 };

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public void A_script_across_slots_costs_the_calls_and_syncs_of_a_script_in_one_slot(int sender) =>
        TestCluster.Run(Three, async cluster =>
        {
            var tagged = await CostAsync($"{{{cluster.KeyOf(0, 1, 2)}}}");
            Assert.Equal(4 + sender, tagged.Calls);
            Assert.Equal(tagged, await CostAsync("queue"));

            async Task<(int Calls, int Syncs)> CostAsync(string prefix)
            {
                await WarmUpAsync(cluster, sender, prefix);
                cluster.Nodes.ForEach(static node => node.Store.HoldWrites());
                var script = EnqueueAsync(cluster, sender, prefix);
                var syncs = 0;
                while (!script.IsCompleted)
                {
                    await cluster.PassAsync(5);
                    syncs += cluster.Nodes.Count(SyncWaitingWrites);
                }

                cluster.Nodes.ForEach(static node => node.Store.ReleaseWrites());
                Assert.Equal("2", await script);
                return (cluster.Fabric.Sent.Count, syncs);
            }
        });

    [Fact]
    public void A_hub_that_owns_only_some_slots_sends_each_owner_one_message_for_named_keys_and_one_for_the_others() =>
        TestCluster.Run(VotingWorld.Five, async cluster =>
        {
            await WarmUpAsync(cluster, 0, "queue");
            Assert.Equal("2", await EnqueueAsync(cluster, 0, "queue"));
            var reads = cluster.Fabric.Sent.FindAll(static sent => sent.Request is not PeerRequest.Votes);
            Assert.Contains(reads, static sent => FetchesMany(sent.Request));
            Assert.All(reads.CountBy(static sent => sent.To), static owner => Assert.InRange(owner.Value, 1, 2));
        });

    // With a call for each key, a transaction could overload its own links at every try.
    [Theory]
    [InlineData(3, 1)]
    [InlineData(5, 3)]
    public void A_read_quorum_of_three_costs_one_message_to_each_of_two_owners(int owners, int w) =>
        TestCluster.Run(VotingWorld.Five with { Members = owners, N = owners, R = 3, W = w }, async cluster =>
        {
            string[] increments = [.. Enumerable.Range(0, 5).Select(static index => $"incr key{index}")];
            await cluster.ExecAsync(0, increments);
            await ForgetCostsAsync(cluster);
            Assert.Equal("[2 2 2 2 2]", await cluster.ExecAsync(0, increments));
            var reads = cluster.Fabric.Sent.FindAll(static sent => sent.Request is not PeerRequest.Votes);
            Assert.Equal([1, 1], reads.CountBy(static sent => sent.To).Select(static owner => owner.Value));
        });

    [Fact]
    public void Records_that_the_hub_has_to_read_from_its_disk_share_a_message_too() => TestCluster.Run(Three, async cluster =>
        {
            string[] increments = [.. Enumerable.Range(0, 10).Select(static index => $"incr key{index}")];
            await cluster.ExecAsync(0, increments);
            await ForgetCostsAsync(cluster);
            cluster.Nodes[0].Store.HoldReads();
            var second = cluster.ExecAsync(0, increments);
            await cluster.PassAsync(2);
            cluster.Nodes[0].Store.ReleaseReads();
            Assert.Equal("[2 2 2 2 2 2 2 2 2 2]", await second);
            Assert.Single(cluster.Fabric.Sent, static sent => sent.Request is not PeerRequest.Votes);
        });

    [Fact]
    public void A_large_record_of_other_owners_is_read_by_itself() => TestCluster.Run(VotingWorld.Five, async cluster =>
        {
            var large = cluster.KeyOf(1, 2, 3);
            var small = cluster.KeyOf(2, 1, 3);
            await cluster.PutAsync(1, large, new string('x', 10_000));
            await ForgetCostsAsync(cluster);
            Assert.Equal("[10001 1]", await cluster.ExecAsync(0, $"append {large} y", $"incr {small}"));
            var single = cluster.Fabric.Sent.Select(static sent => sent.Request).OfType<PeerRequest.ReadContainer>();
            Assert.Equal([large], single.Select(static read => read.Key).Distinct());
        });

    [Theory]
    [InlineData(0, 0)] // the hub's own copy is stale, and it saves the read
    [InlineData(1, 1)] // the hub is no owner
    [InlineData(1, 2)]
    [InlineData(1, 3)]
    public void A_transaction_sees_a_write_that_one_owner_has_missed(int first, int stale) =>
        TestCluster.Run(first == 0 ? Three : VotingWorld.Five, async cluster =>
        {
            var a = cluster.KeyOf(first, first + 1, first + 2);
            var b = cluster.KeyOf(first + 1, first, first + 2);
            await cluster.ExecAsync(0, $"incr {a}", $"incr {b}");
            await cluster.PassAsync(1000);
            cluster.Nodes[stale].Store.Rule = static _ => StoreWrite.Overloaded;
            var options = new WriteOptions { Policy = ConflictPolicy.LastWriteWins };
            Assert.IsType<WriteOutcome.Done>(await cluster[stale == 2 ? 1 : 2].PutAsync(b, TestCluster.Value("100"), options));
            await cluster.PassAsync(5);
            cluster.Nodes[stale].Store.Rule = static _ => StoreWrite.Done;
            cluster.Fabric.Sent.Clear();
            Assert.Equal("[2 101]", await cluster.ExecAsync(0, $"incr {a}", $"incr {b}"));
            Assert.InRange(cluster.Fabric.Sent.Count(static sent => sent.Request is PeerRequest.Votes { Kind: VoteKind.Promise }), 0, 4);
        });

    [Fact]
    public void A_script_that_begins_in_a_slot_without_a_quorum_does_not_block_the_slots_that_it_finds() =>
        TestCluster.Run(VotingWorld.Five, async cluster =>
        {
            var lost = cluster.KeyOf(0, 3, 4);
            var healthy = cluster.KeyOf(0, 1, 2);
            await cluster.ExecAsync(0, $"incr {lost}", $"incr {healthy}");
            await cluster.PassAsync(1000);
            cluster.Crash(3);
            cluster.Crash(4);
            var script = Words.Of("eval", "redis.call('incr', KEYS[1]) redis.call('incr', ARGV[1])", 1, lost, healthy);
            Assert.Equal("CLUSTERDOWN", Asking.Text(await cluster.Nodes[0].Engine.Commands.RunAsync(script)));
            Assert.Equal("2", await cluster.AskAsync(0, $"incr {healthy}"));
        });

    [Fact]
    public void A_round_asks_each_lender_once_for_all_slots_that_its_jobs_name() => TestCluster.Run(Three, async cluster =>
        {
            await cluster.ExecAsync(1, [.. Enumerable.Range(0, 20).Select(static index => $"incr key{index}")]);
            Assert.Equal(2, cluster.Fabric.Sent.Count(static sent => sent.Request is PeerRequest.Votes { Kind: VoteKind.Lend }));
        });

    // Writes that wait together share a sync, as on a real disk. Returns true if they need one.
    private static bool SyncWaitingWrites(TestNode node)
    {
        var syncs = node.Store.Asked.Exists(static asked => asked.Durability == Durability.Fsync);
        node.Store.Asked.Clear();
        node.Store.ReleaseWrites();
        node.Store.HoldWrites();
        return syncs;
    }

    private static bool FetchesMany(PeerRequest request) =>
        request is PeerRequest.Many many
        && many.Each.Any(static each => each is PeerRequest.ReadContainer or PeerRequest.HoldKey { Fetches: true });

    private static async Task<string> EnqueueAsync(TestCluster cluster, int node, string prefix) =>
        Asking.Text(
            await cluster.Nodes[node].Engine.Commands.RunAsync(Words.Of("eval", Enqueue, 2, $"{prefix}id", $"{prefix}wait", prefix))
        );

    private static async Task WarmUpAsync(TestCluster cluster, int node, string prefix)
    {
        Assert.Equal("1", await EnqueueAsync(cluster, node, prefix));
        await ForgetCostsAsync(cluster);
    }

    private static async Task ForgetCostsAsync(TestCluster cluster)
    {
        await cluster.PassAsync(1000);
        cluster.Fabric.Sent.Clear();
        cluster.Nodes.ForEach(static node => node.Store.Asked.Clear());
    }
}
