using Toystore.Core.Placement;
using Toystore.Node.Changes;
using Toystore.Node.Cluster;
using Toystore.Node.Peers.Messages;
using Toystore.Simulation.Worlds;
using Toystore.Storage;
using Toystore.Tests.Core.Placement;
using Toystore.Tests.Node.Collections;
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
            foreach (var link in cluster.LinksBetween("east", "west"))
            {
                link.Rule = static request => request is PeerRequest.ToVoter ? Passage.Deliver : Passage.Refuse;
            }

            Assert.Equal("1", await cluster.AskAsync(0, "setnx lock mine"));
            await cluster.PassAsync(1000);
            await FinishAsync(cluster, Begin(cluster, ToWest));
            cluster.Part(3, 4, 5);
            Assert.Equal("0", await cluster.AskAsync(3, "setnx lock yours"));
        });

    [Fact]
    public void A_write_that_only_the_log_has_moves_to_the_new_voters() => Run(new RegionPlan(), async cluster =>
        {
            await LeaveUnwrittenAsync(cluster);
            await FinishAsync(cluster, Begin(cluster, ToWest));
            await cluster.PassAsync(3000);
            Assert.Contains(cluster.Leader(), cluster.NodesIn("west"));
            cluster.Heal();
            Assert.Equal("3", await cluster.AskAsync(3, "incr n"));
        });

    [Fact]
    public void A_voter_that_becomes_the_only_one_has_the_write_that_it_has_missed() =>
        Run(new RegionPlan(4, 5) { Voting = ["east", "west"] }, async cluster =>
        {
            var west = cluster.OwnersIn("west", "n");
            await LeaveUnwrittenAsync(cluster, missedBy: west[0]);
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

    // Where only east votes, the write that only its log has is lost with it.
    [Theory]
    [InlineData("east", 3, 0, "2")]
    [InlineData("east", 1, 0, "2")]
    [InlineData("east west", 3, 0, "3")]
    [InlineData("east west north", 3, 3, "3")]
    public void West_takes_over_within_seconds_when_east_is_removed_as_lost(string voting, int inWest, int inNorth, string next) =>
        Run(new RegionPlan(3, inWest, inNorth) { Voting = voting.Split(' ') }, async cluster =>
        {
            await LeaveUnwrittenAsync(cluster);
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
            await LeaveUnwrittenAsync(cluster);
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
            cluster.Nodes.ForEach(node => node.Engine.DriveVoters(ChangeAsync));
            await cluster.PassAsync(3000);
            await scenario(cluster);

            async Task<TopologyOutcome> ChangeAsync(string what, Func<Edition, TopologyVerdict> change, CancellationToken cancellationToken)
            {
                await cluster.PassAsync(10);
                if (
                    change(Edition.First(NewestOf(cluster), cluster.Nodes[0].Id, cluster.Time.GetUtcNow(), what)) is TopologyVerdict.Next(
                        var next
                    )
                )
                {
                    Follow(cluster, next.Next());
                }

                return new TopologyOutcome(null, null);
            }
        });

    private static Topology NewestOf(TestCluster cluster) =>
        cluster.Nodes.Select(static node => node.Engine.Snapshot.Topology).MaxBy(static topology => topology.Epoch.Number)!;

    // The register removes lost voters with the change that removes their nodes.
    private static Topology Follow(TestCluster cluster, Topology topology)
    {
        var decided = topology.With(VoterChoice.WithoutRemoved(topology.Settings.Electorate!, topology));
        cluster.Nodes.FindAll(static node => node.IsUp).ForEach(node => node.Engine.Follow(decided));
        return decided;
    }

    // The copies have the counter as 1, and the log as 2, until the links are healed.
    private static async Task LeaveUnwrittenAsync(TestCluster cluster, int? missedBy = null)
    {
        var leader = cluster.Leader();
        Assert.Equal("1", await cluster.AskAsync(leader, "incr n"));
        await cluster.PassAsync(1000);
        cluster.Nodes[leader].Store.Rule = static batch =>
            batch.Changes.ToArray().Any(static change => change.Key.Area == StoreArea.Data) ? StoreWrite.Overloaded : StoreWrite.Done;
        cluster.Refuse(static (request, _) => request is PeerRequest.ToOwner);
        if (missedBy is { } voter)
        {
            cluster.Cut(leader, voter);
        }

        Assert.Equal("2", await cluster.AskAsync(leader, "incr n"));
    }

    private static Topology Begin(TestCluster cluster, TopologyChange change)
    {
        var planned = cluster.Nodes[3].Engine.Snapshot.Topology.After(ChangeConsent.LostWrites | ChangeConsent.StoppedForGood, change);
        var moving = planned.Advance(planned.Nothing(), Moving.NoLimits)!;
        return Follow(cluster, moving);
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
        if (NewestOf(cluster).Epoch.Number > topology.Epoch.Number)
        {
            topology = NewestOf(cluster); // the leader has changed the log's voters
        }

        var running = cluster.Nodes.FindAll(static node => node.IsUp);
        var merged = running.ToDictionary(static node => node.Id, static node => node.Engine.Known.Standing.Stayed);
        var next = topology.Advance(topology.AllDone() with { Merged = merged }, limits) ?? topology;
        return Follow(cluster, next);
    }
}
