using Toystore.Node.Membership;
using Toystore.Node.Peers;
using Toystore.Node.Peers.Messages;
using Toystore.Simulation.Worlds;
using Toystore.Tests.Node.Worlds;

namespace Toystore.Tests.Node.Membership;

public sealed class QuorumMonitorTests
{
    [Fact]
    public void A_healthy_cluster_is_not_pinged() =>
        Run(
            static async (cluster, monitor) =>
            {
                await cluster.PassAsync(5000);
                Assert.Equal(5, monitor.Reachable);
                Assert.DoesNotContain(cluster.Fabric.Sent, static call => call.Request is PeerRequest.Probe);
            }
        );

    [Theory]
    [InlineData(Passage.LoseRequest)]
    [InlineData(Passage.Refuse)]
    public void A_node_that_is_cut_off_knows_it_two_seconds_after_its_first_doubt(Passage cut) =>
        Run(
            async (cluster, monitor) =>
            {
                cluster.Isolate(0, cut);
                cluster.Link(0, 1).Believed = PeerState.Suspect;
                await cluster.PassAsync(2300);
                Assert.StartsWith("This node reaches 1 of 5 members, and a write needs 2.", monitor.Problem, StringComparison.Ordinal);

                cluster.Heal();
                await cluster.PassAsync(2100);
                Assert.Null(monitor.Problem);
            }
        );

    [Fact]
    public void A_silent_leader_is_reason_enough_to_ping_the_members() =>
        TestCluster.Run(new ClusterShape(Members: 5), static async cluster =>
        {
            var engine = cluster.Nodes[0].Engine;
            using var monitor = new QuorumMonitor(engine.Current, engine.Peers, cluster.Time) { IsLeaderSilent = static () => true };
            cluster.Isolate(0, Passage.LoseRequest);
            await cluster.PassAsync(2300);
            Assert.Equal(1, monitor.Reachable);
        });

    [Fact]
    public void A_minority_of_W_members_can_write() =>
        Run(
            static async (cluster, monitor) =>
            {
                cluster.Part(0, 1);
                cluster.Link(0, 2).Believed = PeerState.Suspect;
                await cluster.PassAsync(5000);
                Assert.Equal((2, null), (monitor.Reachable, monitor.Problem));
            }
        );

    [Fact]
    public void Only_the_members_of_a_nodes_own_region_count() =>
        TestCluster.Run(ClusterShape.Of(new RegionPlan(4, 3)), static async cluster =>
        {
            var engine = cluster.Nodes[4].Engine;
            using var monitor = new QuorumMonitor(engine.Current, engine.Peers, cluster.Time);
            cluster.Part(cluster.NodesIn("west"));
            await cluster.PassAsync(5000);
            Assert.Null(monitor.Problem);

            cluster.Heal();
            cluster.Part(5, 6);
            Assert.StartsWith("This node reaches 1 of 3 members that serve its region", monitor.Problem, StringComparison.Ordinal);
        });

    private static void Run(Func<TestCluster, QuorumMonitor, Task> scenario) =>
        TestCluster.Run(new ClusterShape(Members: 5), async cluster =>
        {
            var engine = cluster.Nodes[0].Engine;
            using var monitor = new QuorumMonitor(engine.Current, engine.Peers, cluster.Time);
            await scenario(cluster, monitor);
        });
}
