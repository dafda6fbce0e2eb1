using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Node.Changes;
using Toystore.Node.Peers.Messages;
using Toystore.Tests.Node.Worlds;

namespace Toystore.Tests.Node.Changes;

public sealed class JoiningTests
{
    [Fact]
    public void A_newcomer_is_let_in_and_goes_by_the_clusters_topology() => AgreementWorld.RunFounded(3, async world =>
        {
            var newcomer = await world.StartNewcomerAsync(4, 7004);
            await world.PassAsync(5000);
            Assert.True(newcomer.HasTopology);
            Assert.Null(newcomer.Agreement.Problem);
            Assert.All(world.Nodes, node => Assert.Equal(["n1", "n2", "n3", "n4"], Members(node)));
            Assert.Equal("n4 joined, at 127.0.0.1:7004 in zone default.", world[0].Agreement.Edition!.Notes[1].What);
        });

    [Fact]
    [Slow]
    public void Several_newcomers_at_the_same_moment_all_get_in() => AgreementWorld.RunFounded(3, async world =>
        {
            for (var i = 4; i <= 9; i++)
            {
                await world.StartNewcomerAsync((ulong)i, 7000 + i, told: i % 3);
            }

            await world.PassAsync(60_000);
            Assert.All(world.Nodes, node => Assert.True(node.HasTopology));
            Assert.All(world.Nodes, node => Assert.Equal(9, Members(node).Length));
        });

    [Fact]
    public void A_newcomer_waits_for_members_that_are_away() => AgreementWorld.Run(3, async world =>
        {
            var newcomer = await world.StartNewcomerAsync(4, 7004);
            await world.PassAsync(5000);
            Assert.Contains(
                "none of the members that it was given can be reached: n1 at 127.0.0.1:7001",
                newcomer.Agreement.Problem,
                StringComparison.Ordinal
            );
            for (var i = 0; i < 3; i++)
            {
                await world.StartAsync(i);
            }

            await world.PassAsync(5000);
            Assert.True(newcomer.HasTopology);
            Assert.Equal(4, Members(world[0]).Length);
        });

    [Fact]
    public void Joining_under_the_id_of_a_member_is_refused_with_the_reason() => AgreementWorld.RunFounded(3, async world =>
        {
            var newcomer = await world.StartNewcomerAsync(4, 7002);
            await world.PassAsync(5000);
            Assert.False(newcomer.HasTopology);
            Assert.Contains("refused to let n4 join the cluster", newcomer.Agreement.Problem, StringComparison.Ordinal);
            Assert.Contains("7002", newcomer.Agreement.Problem, StringComparison.Ordinal);
            Assert.Equal(1UL, world[0].Agreement.Epoch.Number);
        });

    [Fact]
    public void A_joined_node_restarts_from_its_own_disk() => AgreementWorld.RunFounded(3, async world =>
        {
            await world.StartNewcomerAsync(4, 7004);
            await world.PassAsync(5000);
            for (var i = 0; i < 4; i++)
            {
                world.Crash(i);
            }

            await world.StartAsync(3, world.NewcomerSetup(4, 7004, told: 1));
            await world.PassAsync(100);
            Assert.True(world[3].HasTopology);
        });

    [Fact]
    public void A_joined_node_that_loses_its_disk_stays_a_member() => AgreementWorld.RunFounded(3, async world =>
        {
            await world.StartNewcomerAsync(4, 7004);
            await world.PassAsync(5000);
            world.Crash(3);
            var again = await world.StartNewcomerAsync(4, 7004);
            await world.PassAsync(10_000);
            Assert.True(again.HasTopology);
            Assert.Equal(4, Members(world[0]).Length);
        });

    [Fact]
    public void Founders_start_again_after_others_have_joined_and_gone() => AgreementWorld.RunFounded(4, async world =>
        {
            await world.StartNewcomerAsync(5, 7005);
            await world.PassAsync(5000);
            await RemoveAsync(world, 3);
            for (var i = 0; i < 3; i++)
            {
                world.Crash(i);
                await world.StartAsync(i);
            }

            await world.PassAsync(5000);
            Assert.All([world[0], world[1], world[2]], node => Assert.True(node.HasTopology));
            Assert.Equal(["n1", "n2", "n3", "n5"], Members(world[0]));
        });

    [Fact]
    public void A_member_that_was_removed_while_it_was_away_is_told_so() => AgreementWorld.RunFounded(4, async world =>
        {
            world.Crash(3);
            await RemoveAsync(world, 3);
            await world.StartAsync(3);
            await world.PassAsync(5000);
            Assert.Contains("n4 was removed from the cluster with topology 2 on ", world[3].Agreement.Departure, StringComparison.Ordinal);
            Assert.Contains("toystore serve --join", world[3].Agreement.Departure, StringComparison.Ordinal);
            world.Crash(3);
            await world.StartAsync(3);
            await world.PassAsync(100);
            Assert.False(world[3].HasTopology);
            Assert.Equal(world[3].Agreement.Departure, world[3].Agreement.Problem);
        });

    [Fact]
    public void A_newcomer_that_can_call_no_member_is_given_the_topology_that_names_it() => AgreementWorld.RunFounded(3, async world =>
        {
            foreach (var member in world.Nodes)
            {
                world.Fabric[new NodeId(4), member.Id].Rule = static request =>
                    request is PeerRequest.Enter ? Passage.Deliver : Passage.Refuse;
            }

            var entry = new PeerRequest.Enter(new Member(new NodeId(4), new Endpoint("127.0.0.1", 7004)));
            var soon = Toystore.Node.Runtime.Deadline.After(TimeSpan.FromSeconds(5), world.Time);
            await new LoopNetwork(world.Fabric, new NodeId(4)).CallAsync(world[0].Id, default, entry, soon, CancellationToken.None);
            await world.PassAsync(60_000);
            Assert.Equal(4, Members(world[0]).Length);
            var newcomer = await world.StartNewcomerAsync(4, 7004);
            await world.PassAsync(120_000);
            Assert.Equal(world[0].Agreement.Epoch, newcomer.Agreement.Epoch);
        });

    [Fact]
    public void A_node_cannot_ask_to_join_for_another() => AgreementWorld.RunFounded(3, async world =>
        {
            var request = new PeerRequest.Enter(new Member(new NodeId(9), new Endpoint("127.0.0.1", 7009)));
            var reply = await world[1]
                .Network.CallAsync(
                    world[0].Id,
                    default,
                    request,
                    Toystore.Node.Runtime.Deadline.After(TimeSpan.FromSeconds(5), world.Time),
                    CancellationToken.None
                );
            Assert.True(Assert.IsType<PeerReply.Entered>(reply).IsRefused);
        });

    private static string[] Members(AgreementNode node) =>
        [.. node.Agreement.Edition!.Topology.Members.ToArray().Select(member => member.Id.ToString())];

    private static async Task RemoveAsync(AgreementWorld world, int node)
    {
        var gone = world[node].Id;
        var outcome = await world[0]
            .Agreement.ChangeAsync(
                $"{gone} was removed.",
                edition =>
                    edition.Topology.Change([new TopologyChange.Remove(gone)]) is ChangeOutcome.Made(var next)
                        ? new TopologyVerdict.Next(next)
                        : TopologyVerdict.Settled.Instance,
                CancellationToken.None
            );
        Assert.Null(outcome.Problem);
    }
}
