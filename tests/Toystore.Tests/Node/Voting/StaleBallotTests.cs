using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Node.Peers.Messages;
using Toystore.Node.Voting;
using Toystore.Tests.Node.Collections;
using Toystore.Tests.Node.Worlds;

namespace Toystore.Tests.Node.Voting;

/// <summary>Ballots that have become useless while they were idle. Node 0 is the hub.</summary>
public sealed class StaleBallotTests
{
    private static readonly string[] Keys = [.. Enumerable.Range(0, 40).Select(static number => $"key{number}")];
    private static readonly BallotsAheadOptions Ahead = new() { Threshold = 4, Slots = [.. Keys.Select(static key => Slot.Of(key))] };
    private static readonly ClusterShape Three = VotingWorld.Five with { Members = 3 };

    [Fact]
    public void A_hub_that_was_replaced_in_a_partition_fails_no_write_afterwards() =>
        AfterPartition(async cluster =>
        {
            foreach (var key in Keys[4..])
            {
                Assert.Equal("1", await cluster.AskAsync(0, $"hset {key} field 1"));
            }
        });

    [Fact]
    public void A_hub_that_was_replaced_in_a_partition_gets_its_ballots_back_in_batches() =>
        AfterPartition(async cluster =>
        {
            await BorrowAllAsync(cluster, 0);
            cluster.Fabric.Sent.Clear();
            foreach (var key in Keys[4..])
            {
                Assert.Equal("[1 1]", await cluster.ExecAsync(0, $"hset {Keys[0]} {key} 1", $"hset {key} field 1"));
            }

            Assert.Empty(Sent(cluster, VoteKind.Lend));
            Assert.Empty(Sent(cluster, VoteKind.Promise));
        });

    [Fact]
    public void A_new_ballot_does_not_vouch_for_one_from_before_a_partition() => TestCluster.Run(VotingWorld.Five, async cluster =>
        {
            var old = cluster.KeyOf(0, 1, 2);
            var fresh = cluster.KeyOf(0, 3, 4);
            await cluster.ExecAsync(0, $"sadd {old} 1", $"incr {cluster.KeyOf(1, 2, 3)}");
            await WithoutAsync(cluster, 0, () => cluster.AskAsync(1, $"spop {old}"));
            Assert.Equal("[1 1]", await cluster.ExecAsync(0, $"incr {fresh}", $"sadd {old} 2"));
        });

    [Fact]
    public void A_leader_that_was_replaced_in_a_partition_fails_no_write_afterwards() =>
        TestCluster.Run(VotingWorld.Five with { N = 5, R = 3, W = 3 }, async cluster =>
        {
            var key = cluster.KeyWhere(static owners => owners[0] == 1);
            await cluster.AskAsync(1, $"incr {key}");
            await WithoutAsync(cluster, 1, () => cluster.AskAsync(2, $"incr {key}"));
            Assert.Equal("3", await cluster.AskAsync(1, $"incr {key}"));
        });

    [Fact]
    public void A_busy_hub_votes_at_once_in_a_slot_that_was_idle() => TestCluster.Run(Three with { R = 1, W = 3 }, async cluster =>
        {
            await cluster.ExecAsync(0, "incr busy", "incr idle");
            await cluster.PassAsync(5000);
            await cluster.AskAsync(0, "incr busy");
            cluster.Lose(0, VoteKind.Propose, 1, 2);
            var before = await cluster.OpenVotesAsync(0);
            _ = cluster.ExecAsync(0, "incr busy", "incr idle");
            await cluster.PassAsync(10);
            Assert.Equal(before + 1, await cluster.OpenVotesAsync(0));
        });

    [Theory]
    [InlineData(0, "hget KEY field", "nil")]
    [InlineData(1, "hset KEY field 1", "1")]
    [InlineData(1, "incr KEY", "1")]
    public void A_job_for_one_slot_does_not_renew_a_loan_that_a_move_has_voided(int sender, string request, string reply) =>
        TestCluster.Run(VotingWorld.Five, async cluster =>
        {
            var key = cluster.KeyOf(0, 1, 4);
            await BorrowAsync(cluster, key);
            cluster.FollowAll(cluster.Leaving(4));
            Assert.Equal(reply, await cluster.AskAsync(sender, request.Replace("KEY", $"{key}", StringComparison.Ordinal)));
            Assert.False((await cluster.Nodes[1].Engine.View.PlacementAsync(key)).IsBorrowed);
        });

    [Fact]
    public void A_hub_that_is_leaving_gives_its_slots_back() => TestCluster.Run(VotingWorld.Five, async cluster =>
        {
            var key = cluster.KeyOf(1, 2, 3);
            await BorrowAsync(cluster, key);
            cluster.FollowAll(cluster.Leaving(0));
            cluster.Fabric.Sent.Clear();
            Assert.Equal("1", await cluster.AskAsync(2, $"incr {key}"));
            Assert.Equal([cluster.Nodes[1].Id], Sent(cluster, VoteKind.Store).Select(static votes => votes.Leader).Distinct());
        });

    [Fact]
    public void A_write_that_merges_uses_a_stand_in_where_the_hub_can_read_but_gets_too_few_votes() =>
        TestCluster.Run(VotingWorld.Five with { R = 1, W = 3 }, async cluster =>
        {
            var key = cluster.KeyOf(1, 2, 4);
            await BorrowAsync(cluster, key);
            await cluster.StopAsync(4);
            await cluster.PassAsync(5000);
            Assert.Equal("1", await cluster.AskAsync(1, $"hset {key} field 1"));
        });

    // Node 0 has borrowed all slots, and node 1 has then done so without it.
    private static void AfterPartition(Func<TestCluster, Task> scenario) =>
        TestCluster.Run(Three with { Seams = static seams => seams with { BallotsAhead = Ahead } }, async cluster =>
        {
            await BorrowAllAsync(cluster, 0);
            await WithoutAsync(cluster, 0, () => BorrowAllAsync(cluster, 1));
            await scenario(cluster);
        });

    private static async Task WithoutAsync(TestCluster cluster, int node, Func<Task> work)
    {
        await cluster.PassAsync(1000);
        cluster.Isolate(node);
        await work();
        await cluster.PassAsync(1000);
        cluster.Heal();
        await cluster.PassAsync(5000);
    }

    private static async Task BorrowAllAsync(TestCluster cluster, int hub)
    {
        Assert.StartsWith("[", await cluster.ExecAsync(hub, [.. Keys[..4].Select(static key => $"hincrby {key} count 1")]));
        await cluster.PassAsync(1000);
    }

    private static async Task BorrowAsync(TestCluster cluster, Key key)
    {
        await cluster.ExecAsync(0, $"del {key}", "incr other");
        await cluster.PassAsync(1000);
        Assert.True((await cluster.Nodes[1].Engine.View.PlacementAsync(key)).IsBorrowed);
    }

    private static IEnumerable<PeerRequest.Votes> Sent(TestCluster cluster, VoteKind kind) =>
        cluster.Fabric.Sent.Select(static sent => sent.Request).OfType<PeerRequest.Votes>().Where(votes => votes.Kind == kind);
}
