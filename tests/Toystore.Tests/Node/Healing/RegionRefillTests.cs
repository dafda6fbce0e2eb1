using Toystore.Core.Placement;
using Toystore.Node.Peers.Messages;
using Toystore.Simulation.Worlds;
using Toystore.Tests.Node.Collections;
using Toystore.Tests.Node.Worlds;

namespace Toystore.Tests.Node.Healing;

/// <summary>Owners that have lost data in a cluster with regions (docs/protocols/regions.md, rule 9).</summary>
public sealed class RegionRefillTests
{
    private static readonly ClusterShape BothVote = ClusterShape.Of(new RegionPlan { Voting = ["east", "west"] });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_follower_that_restarts_in_a_cut_off_region_serves_local_keys(bool isWiped) =>
        TestCluster.Run(ClusterShape.Of(new RegionPlan()), async cluster =>
        {
            await cluster.PassAsync(3000);
            cluster.Part(3, 4, 5);
            await cluster.PutAsync(4, "local/k", "v");
            await cluster.StopAsync(3);
            if (isWiped)
            {
                await cluster.StartWithAsync(3, disk: null);
            }
            else
            {
                await cluster.StartAsync(3);
            }

            await cluster.PassAsync(5000);
            cluster.Crash(4);
            Assert.Equal("v", await cluster.ReadAsync(3, "local/k", r: 2));
            await cluster.PutAsync(3, "local/other", "w");
            Assert.Equal(0, cluster.Nodes[3].Engine.Known.LackingCount);
        });

    [Fact]
    public void A_wiped_voter_does_not_refill_from_its_region_alone() => TestCluster.Run(BothVote, async cluster =>
        {
            await cluster.PassAsync(3000);
            Assert.Equal("1", await cluster.AskAsync(0, "setnx lock mine"));
            var wiped = cluster.OwnersOf("lock")[^1];
            await cluster.StopAsync(wiped);
            foreach (var link in cluster.LinksBetween("east", "west").Concat(cluster.LinksBetween("west", "east")))
            {
                link.Rule = static request => request is PeerRequest.Rounds ? Passage.Refuse : Passage.Deliver;
            }

            await cluster.StartWithAsync(wiped, disk: null);
            await cluster.PassAsync(10_000);
            Assert.False(cluster.Nodes[wiped].Engine.Known.Knows(Slot.Of("lock")));
            cluster.Heal();
            await cluster.PassAsync(15_000);
            cluster.Crash(cluster.OwnersOf("lock")[1]);
            Assert.Equal("0", await cluster.AskAsync(wiped, "setnx lock yours"));
        });

    [Fact]
    public void A_wiped_region_with_most_members_refills_instead_of_founding_the_cluster() =>
        TestCluster.Run(ClusterShape.Of(new RegionPlan(3, 2)), async cluster =>
        {
            await cluster.PassAsync(3000);
            await cluster.PutAsync(3, "local/k", "v");
            cluster.Part(0, 1, 2);
            Array.ForEach(cluster.NodesIn("east"), cluster.Crash);
            await Task.WhenAll(cluster.NodesIn("east").Select(node => cluster.StartWithAsync(node, disk: null)));
            await cluster.PassAsync(10_000);
            Assert.Equal("Unavailable", await cluster.ReadAsync(0, "local/k"));
            cluster.Heal();
            await cluster.PassAsync(20_000);
            Assert.Equal("v", await cluster.ReadAsync(0, "local/k"));
            Assert.Equal("1", await cluster.AskAsync(0, "incr n"));
        });

    [Theory]
    [InlineData(0, "Unavailable")]
    [InlineData(2, "v")]
    public void Only_a_voter_needs_the_other_region_to_restore_a_damaged_record(int position, string duringCut) =>
        TestCluster.Run(BothVote, async cluster =>
        {
            await cluster.PassAsync(3000);
            await cluster.PutAsync(3, "local/k", "v", w: 3);
            var owner = cluster.OwnersIn("west", "local/k")[position];
            cluster.Part(3, 4, 5);
            await cluster.Nodes[owner].Store.CorruptAsync("local/k");
            Assert.Equal("v", await cluster.ReadAsync(owner, "local/k"));
            await cluster.PassAsync(1500);
            Assert.Equal(duringCut, await cluster.ReadAsync(owner, "local/k", r: 3));
            cluster.Heal();
            RefuseRounds(cluster);
            await cluster.PassAsync(10_000);
            Assert.Equal("v", await cluster.ReadAsync(owner, "local/k", r: 3));
        });

    [Fact]
    public void A_damaged_record_is_restored_although_the_stamp_changes_during_every_round_trip() =>
        TestCluster.Run(BothVote, async cluster =>
        {
            await cluster.PassAsync(3000);
            await cluster.PutAsync(3, "local/k", "v", w: 3);
            var owner = cluster.OwnersIn("west", "local/k")[0];
            RefuseRounds(cluster);
            await cluster.Nodes[owner].Store.CorruptAsync("local/k");
            Assert.Equal("v", await cluster.ReadAsync(owner, "local/k"));

            // In a large cluster, reports change the stamp this often.
            for (var reports = 0; reports < 200; reports++)
            {
                await cluster.Nodes[owner].Engine.Marks.RestampAsync();
                await cluster.PassAsync(50);
            }

            Assert.Equal("v", await cluster.ReadAsync(owner, "local/k", r: 3));
        });

    private static void RefuseRounds(TestCluster cluster)
    {
        foreach (var link in cluster.Fabric.Links)
        {
            link.Rule = static request => request is PeerRequest.Rounds ? Passage.Refuse : Passage.Deliver;
        }
    }
}
