using Toystore.Core.Placement;
using Toystore.Node.Peers;
using Toystore.Node.Peers.Messages;
using Toystore.Node.Runtime;
using Toystore.Tests.Node.Collections;
using Toystore.Tests.Node.Worlds;

namespace Toystore.Tests.Node.Voting;

/// <summary>Three nodes. The link between node 0, which is the hub, and node 2 drops everything. Every node keeps its majority.</summary>
public sealed class CutLinkTests
{
    [Fact]
    public void A_transaction_reaches_the_hub_through_the_third_node() =>
        TestCluster.Run(static async cluster =>
        {
            var from = cluster.KeyOf(0, 1, 2);
            var to = cluster.KeyWhere(static owners => owners[0] == 0, prefix: "other");
            await cluster.AskAsync(2, $"rpush {from} a b");
            Assert.Equal("a", await cluster.AskAsync(2, $"lmove {from} {to} left right"));
            cluster.Cut(0, 2, Passage.LoseRequest);
            Assert.Equal("b", await WithinAsync(cluster, seconds: 2, node: 2, $"lmove {from} {to} left right"));
        });

    [Fact]
    public void A_pop_at_an_idle_leader_is_not_unknown_after_the_other_end_of_the_link_has_used_the_slot() =>
        TestCluster.Run(static async cluster =>
        {
            var queue = cluster.KeyWhere(static owners => owners is [0, 2, 1]);
            await cluster.AskAsync(0, $"rpush {queue} a");
            await cluster.PassAsync(1000);
            cluster.Cut(0, 2, Passage.LoseRequest);
            Assert.Equal("2", await WithinAsync(cluster, seconds: 2, node: 2, $"rpush {queue} b"));
            await cluster.PassAsync(1000);
            Assert.Equal("a", await WithinAsync(cluster, seconds: 0.5, node: 0, $"lpop {queue}"));
        });

    // Node 2 has never seen a ballot of the slot, so it asks nobody to yield.
    [Fact]
    public void A_pop_is_not_unknown_if_the_link_was_cut_before_the_slot_had_a_leader() =>
        TestCluster.Run(static async cluster =>
        {
            var queue = cluster.KeyWhere(static owners => owners is [0, 2, 1]);
            cluster.Cut(0, 2, Passage.LoseRequest);
            await cluster.AskAsync(0, $"rpush {queue} a");
            await cluster.PassAsync(1000);
            Assert.Equal("2", await WithinAsync(cluster, seconds: 2, node: 2, $"rpush {queue} b"));
            await cluster.PassAsync(1000);
            Assert.Equal("a", await WithinAsync(cluster, seconds: 0.5, node: 0, $"lpop {queue}"));
        });

    [Fact]
    public void A_leader_that_was_deposed_across_the_link_learns_the_outcome_of_its_own_clients_command() =>
        TestCluster.Run(static async cluster =>
        {
            var key = cluster.KeyWhere(static owners => owners is [0, 2, 1]);
            await cluster.AskAsync(0, $"incr {key}");
            cluster.Cut(0, 2, Passage.LoseRequest);
            cluster.Link(0, 2).Believed = PeerState.Suspect;
            cluster.Link(1, 0).Rule = static request => request is PeerRequest.ToLeader ? Passage.LoseRequest : Passage.Deliver;
            Assert.Equal("2", await cluster.AskAsync(2, $"incr {key}"));

            // The recovery of the deposed leader's proposal fails at first, as it does in a duel with the new leader.
            var until = Deadline.After(TimeSpan.FromMilliseconds(1900), cluster.Time);
            cluster.Link(0, 1).Rule = request =>
                request is PeerRequest.Votes { Kind: VoteKind.Promise } && !until.HasPassed(cluster.Time)
                    ? Passage.LoseRequest
                    : Passage.Deliver;
            Assert.Equal("3", await cluster.AskAsync(0, $"incr {key}"));
            Assert.Equal("3", await cluster.AskAsync(1, $"get {key}"));
        });

    [Fact]
    public void A_proposal_whose_digest_differs_does_not_wait_for_the_silent_owner() =>
        TestCluster.Run(static async cluster =>
        {
            var key = cluster.KeyOf(0, 1, 2);
            await cluster.AskAsync(0, $"incr {key}");
            cluster.Cut(0, 2, Passage.LoseRequest);
            await cluster[2].PutAsync(key, TestCluster.Value("10"), new WriteOptions { Policy = ConflictPolicy.LastWriteWins });
            Assert.Equal("11", await WithinAsync(cluster, seconds: 0.5, node: 0, $"incr {key}"));
        });

    [Fact]
    public void A_store_step_that_is_outvoted_does_not_wait_for_the_silent_owner() =>
        TestCluster.Run(static async cluster =>
        {
            var key = cluster.KeyOf(0, 1, 2);
            await cluster.AskAsync(0, $"incr {key}");
            cluster.Cut(0, 2, Passage.LoseRequest);
            cluster.Link(0, 2).Believed = PeerState.Suspect;

            // Node 2 takes a ballot between the vote and the store step.
            cluster.Link(1, 0).Rule = static request => request is PeerRequest.ToLeader ? Passage.Overload : Passage.Deliver;
            cluster.Link(2, 0).Believed = PeerState.Suspect;
            cluster.Link(1, 0).Believed = PeerState.Suspect;
            cluster.Link(0, 1).DelayOf = static request =>
                TimeSpan.FromMilliseconds(request is PeerRequest.Votes { Kind: VoteKind.Store } ? 100 : 0);
            var outvoted = WithinAsync(cluster, seconds: 0.6, node: 0, $"incr {key}");
            await cluster.PassAsync(10);
            var rival = await cluster.Nodes[2].Engine.Claims.ClaimAsync(cluster.Nodes[2].Engine.Snapshot, [Slot.Of(key)], asHub: false);
            Assert.NotNull(rival[Slot.Of(key)].Lead);
            Assert.Equal("2", await outvoted);
        });

    [Fact]
    public void A_load_does_not_wait_for_the_elements_of_the_silent_owner() =>
        TestCluster.Run(static async cluster =>
        {
            var key = cluster.KeyOf(0, 1, 2);
            cluster.Crash(0);
            await cluster.AskAsync(1, $"rpush {key} {string.Join(' ', Enumerable.Range(0, 200))}");
            cluster.Link(1, 0).Rule = static request => request is PeerRequest.AskRoom ? Passage.Overload : Passage.Deliver;
            cluster.Cut(0, 2, Passage.LoseRequest);
            await cluster.StartAsync(0);
            Assert.Equal("0", await WithinAsync(cluster, seconds: 2, node: 0, $"lpop {key}"));
        });

    private static async Task<string> WithinAsync(TestCluster cluster, double seconds, int node, string request)
    {
        var began = cluster.Time.GetTimestamp();
        var reply = await cluster.AskAsync(node, request);
        Assert.InRange(cluster.Time.GetElapsedTime(began).TotalSeconds, 0, seconds);
        return reply;
    }
}
