using Toystore.Core.Placement;
using Toystore.Node.Changes;
using Toystore.Node.Copies;
using Toystore.Node.Peers.Messages;
using Toystore.Simulation.Worlds;
using Toystore.Storage;
using Toystore.Tests.Core.Placement;
using Toystore.Tests.Node.Collections;
using Toystore.Tests.Node.Voting;
using Toystore.Tests.Node.Worlds;

namespace Toystore.Tests.Node.Changes;

/// <summary>Owners that become voters, and voters that stop voting (docs/protocols/regions.md, rule 10).</summary>
public sealed class VoterChangeTests
{
    private static readonly TopologyChange ToWest = new TopologyChange.SetVoters(["west"]);
    private static readonly Slot Counter = Slot.Of("n");

    [Fact]
    public void A_lock_that_has_not_reached_the_new_voters_stays_taken() => Run(new RegionPlan(), async cluster =>
        {
            cluster.LinksBetween("east", "west").ForEach(static link => link.Rule = static _ => Passage.Refuse);
            Assert.Equal("1", await cluster.AskAsync(0, "setnx lock mine"));
            await cluster.PassAsync(1000);
            await FinishAsync(cluster, Begin(cluster, ToWest));
            cluster.Part(3, 4, 5);
            Assert.Equal("0", await cluster.AskAsync(3, "setnx lock yours"));
        });

    [Fact]
    public void An_open_vote_moves_to_the_new_voters() => Run(new RegionPlan(), async cluster =>
        {
            await LeaveOpenVoteAsync(cluster);
            await FinishAsync(cluster, Begin(cluster, ToWest));
            await cluster.PassAsync(3000);
            var openVotes = await Task.WhenAll(Enumerable.Range(0, 6).Select(cluster.OpenVotesAsync));
            Assert.Equal([0, 0, 0, 1, 1, 1], openVotes);
            Assert.Equal(1, cluster.Nodes[3].Engine.Holds.CountUnsureSlots());
            cluster.Heal();
            Assert.Equal("3", await cluster.AskAsync(3, "incr n"));
        });

    [Fact]
    public void A_new_voter_without_the_votes_reports_nothing_but_serves_local_keys_across_restarts() =>
        Run(new RegionPlan(), async cluster =>
        {
            cluster.Lose(3, VoteKind.Copy, 0, 1, 2);
            var moving = Begin(cluster, ToWest);
            await cluster.PassAsync(5000);
            var node = cluster.Nodes[3];
            Assert.Equal(Slot.Count, cluster.Nodes[4].Engine.Known.Standing.Stayed.Count);
            Assert.Equal(0, node.Engine.Known.Standing.Stayed.Count);
            await cluster.PutAsync(3, "local/k", "v", w: 3);
            Assert.Equal("v", await cluster.ReadAsync(3, "local/k", r: 3));

            await node.Engine.Known.KeepAsync();
            var restarted = new KnownSlots(node.Store, new Ring(moving), node.Id, node.Clock, node.Log);
            await restarted.LoadAsync(default);
            Assert.Equal((0, Slot.Count, 0), (restarted.LackingCount, restarted.Missing.All.Count, restarted.Missing.Lost.Count));
        });

    [Fact]
    public void A_voter_that_has_missed_its_demotion_copies_the_votes_when_it_is_promoted_again() => Run(new RegionPlan(), cluster =>
        {
            var engine = cluster.Nodes[0].Engine;
            var back = engine.Snapshot.Topology.After(ToWest).Finish().After(new TopologyChange.SetVoters(["east"]));
            engine.Follow(back.Step(back.Nothing())!);
            Assert.True(engine.Known.Missing.All.Contains(Counter));
            return Task.CompletedTask;
        });

    [Fact]
    public void A_disk_that_may_have_forgotten_its_promotion_needs_a_fence_and_a_refill() => Run(new RegionPlan(), cluster =>
        {
            var engine = cluster.Nodes[3].Engine;
            engine.Introductions.MustRead = static () => true;
            Begin(cluster, ToWest);
            Assert.True(engine.Known.Missing.Lost.Contains(Counter));
            Assert.False(engine.Known.Knows(Counter));
            return Task.CompletedTask;
        });

    [Fact]
    public void An_older_disk_needs_a_fence_even_if_it_crashes_as_it_learns_of_its_promotion() => Run(new RegionPlan(), async cluster =>
        {
            var node = cluster.Nodes[3];
            node.Engine.Introductions.MustRead = static () => true;
            await node.Engine.Known.LoseAllAsync("its disk is an older copy of itself");
            await cluster.PassAsync(5000);

            var forgotten = new Ring(node.Engine.Snapshot.Topology.After(ToWest).Finish());
            var restarted = new KnownSlots(node.Store, forgotten, node.Id, node.Clock, node.Log);
            await restarted.LoadAsync(default);
            Assert.True(restarted.Missing.Lost.Contains(Counter));

            node.Engine.Introductions.MustRead = static () => false;
            await cluster.PassAsync(5000);
            Assert.Equal(0, node.Engine.Known.LackingCount);
        });

    [Fact]
    public void A_voter_that_becomes_the_only_one_copies_the_vote_that_it_has_missed() =>
        Run(new RegionPlan(4, 5) { Voting = ["east", "west"] }, async cluster =>
        {
            var west = cluster.OwnersIn("west", "n");
            await LeaveOpenVoteAsync(cluster, missedBy: west[0]);
            int[] lost = [cluster.OwnersOf("n")[0], west[1], west[2]];
            Array.ForEach(lost, cluster.Crash);
            var topology = cluster
                .Nodes[west[0]]
                .Engine.Snapshot.Topology.After(
                    ChangeConsent.LostWrites | ChangeConsent.StoppedForGood,
                    [ToWest, .. lost.Select(node => new TopologyChange.Remove(cluster.Nodes[node].Id))]
                );
            for (var seconds = 0; seconds < 5; seconds++)
            {
                topology = await AdvanceAsync(cluster, topology, new MoveLimits(PerMember: 0, Slot.Count));
            }

            Assert.Equal(1, new Ring(topology).Voters.AllOwners(Counter).Length);
            cluster.Heal();
            Assert.Equal("3", await cluster.AskAsync(west[0], "incr n"));
        });

    // Where only east votes, its open vote is lost with it.
    [Theory]
    [InlineData("east", 3, 0, "2")]
    [InlineData("east", 1, 0, "2")]
    [InlineData("east west", 3, 0, "3")]
    [InlineData("east west north", 3, 3, "3")]
    public void West_takes_over_within_seconds_when_east_is_removed_as_lost(string voting, int inWest, int inNorth, string next) =>
        Run(new RegionPlan(3, inWest, inNorth) { Voting = voting.Split(' ') }, async cluster =>
        {
            await LeaveOpenVoteAsync(cluster);
            Array.ForEach(cluster.NodesIn("east"), cluster.Crash);
            cluster.Heal();
            await FinishAsync(cluster, Begin(cluster, new TopologyChange.RemoveRegion("east", IsLost: true)));
            Assert.Equal(next, await cluster.AskAsync(3, "incr n"));
        });

    [Theory]
    [InlineData("east", "2")]
    [InlineData("east west", "3")]
    public void West_takes_over_before_it_has_replaced_a_lost_member_of_its_own(string voting, string next) =>
        Run(new RegionPlan(3, 4) { Voting = voting.Split(' ') }, async cluster =>
        {
            await LeaveOpenVoteAsync(cluster);
            var owners = cluster.OwnersIn("west", "n");
            Array.ForEach([0, 1, 2, owners[2]], cluster.Crash);
            cluster.Heal();
            var topology = cluster
                .Nodes[owners[0]]
                .Engine.Snapshot.Topology.After(
                    ChangeConsent.LostWrites | ChangeConsent.StoppedForGood,
                    new TopologyChange.RemoveRegion("east", IsLost: true),
                    new TopologyChange.Remove(cluster.Nodes[owners[2]].Id)
                );
            for (var seconds = 0; seconds < 5; seconds++)
            {
                topology = await AdvanceAsync(cluster, topology, new MoveLimits(PerMember: 0, Slot.Count));
            }

            Assert.Equal(next, await cluster.AskAsync(owners[0], "incr n"));
        });

    // A gaining voter waits until no former copy is left (moves.md, rule 13), so the copy must not wait for the end of the move.
    [Fact]
    public void A_former_copy_is_handed_over_although_all_old_voters_are_lost() => Run(new RegionPlan(3, 4), async cluster =>
        {
            var owner = cluster.OwnersIn("west", "local/k")[0];
            await cluster.PutAsync(owner, "local/k", "v", w: 3);
            Array.ForEach(cluster.NodesIn("east"), cluster.Crash);
            var former = cluster.Nodes[owner];
            var topology = former.Engine.Snapshot.Topology.After(new TopologyChange.Leave(former.Id));
            while (topology.Advance(topology.AllDone(), Moving.NoLimits) is { } next && next.Member(former.Id) is not null)
            {
                topology = next;
            }

            cluster.Nodes[3].Engine.Follow(topology);
            Begin(cluster, new TopologyChange.RemoveRegion("east", IsLost: true));
            await cluster.PassAsync(5000);
            Assert.Equal(StoreReadStatus.Absent, (await former.Store.Kept.GetAsync(StoreKey.Data("local/k"), default)).Status);
        });

    [Fact]
    public void The_plan_of_a_change_of_voters_moves_every_slot_and_no_copy() => Run(new RegionPlan(), cluster =>
        {
            var last = cluster.Nodes[0].Engine.Snapshot.Topology;
            var next = last.After(ToWest);
            var plan = MovePlan.Of(last, next);
            var left = new MovesLeft(next);
            Assert.Equal((Slot.Count, 0, 0), (plan.Slots, plan.Moved, plan.LeastPossible));
            Assert.Equal((0, Slot.Count), (left.PromotionsOf(cluster.Nodes[0].Id), left.PromotionsOf(cluster.Nodes[3].Id)));
            return Task.CompletedTask;
        });

    private static void Run(RegionPlan regions, Func<TestCluster, Task> scenario) =>
        TestCluster.Run(ClusterShape.Of(regions), async cluster =>
        {
            await cluster.PassAsync(3000);
            await scenario(cluster);
        });

    // The counter is stored as 1 and chosen as 2, and cannot be recovered until the links are healed.
    private static async Task LeaveOpenVoteAsync(TestCluster cluster, int? missedBy = null)
    {
        var leader = cluster.OwnersOf("n")[0];
        Assert.Equal("1", await cluster.AskAsync(leader, "incr n"));
        await cluster.PassAsync(1000);
        foreach (var link in cluster.Fabric.Links)
        {
            link.Rule = static request =>
                request
                    is PeerRequest.Rounds
                        or PeerRequest.Votes { Kind: VoteKind.Propose or VoteKind.Copy }
                        or PeerRequest.HoldKey
                        or PeerRequest.ReadDigest
                    ? Passage.Deliver
                    : Passage.LoseRequest;
        }

        if (missedBy is { } voter)
        {
            cluster.Cut(leader, voter);
        }

        _ = cluster.AskAsync(leader, "incr n");
        await cluster.PassAsync(400);
    }

    private static Topology Begin(TestCluster cluster, TopologyChange change)
    {
        var planned = cluster.Nodes[3].Engine.Snapshot.Topology.After(ChangeConsent.LostWrites | ChangeConsent.StoppedForGood, change);
        var moving = planned.Advance(planned.Nothing(), Moving.NoLimits)!;
        cluster.Nodes.FindAll(static node => node.IsUp).ForEach(node => node.Engine.Follow(moving));
        return moving;
    }

    private static async Task FinishAsync(TestCluster cluster, Topology topology)
    {
        for (var seconds = 0; !topology.IsSettled; seconds++)
        {
            Assert.True(seconds < 5, $"{topology.MovingCount} slots still move.");
            topology = await AdvanceAsync(cluster, topology, Moving.NoLimits);
        }
    }

    // Advances the moves by what the nodes report after a second.
    private static async Task<Topology> AdvanceAsync(TestCluster cluster, Topology topology, MoveLimits limits)
    {
        await cluster.PassAsync(1000);
        var running = cluster.Nodes.FindAll(static node => node.IsUp);
        var merged = running.ToDictionary(static node => node.Id, static node => node.Engine.Known.Standing.Stayed);
        var next = topology.Advance(topology.AllDone() with { Merged = merged }, limits) ?? topology;
        running.ForEach(node => node.Engine.Follow(next));
        return next;
    }
}
