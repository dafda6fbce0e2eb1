using Toystore.Node.Changes;

namespace Toystore.Tests.Node.Changes;

public sealed class ClusterTopologyTests
{
    [Fact]
    public void A_healthy_cluster_reports_its_acceptors_and_that_all_members_are_current() => AgreementWorld.RunFounded(3, async world =>
        {
            var report = await Of(world, 0).TopologyAsync();
            Assert.True(report.Decides);
            Assert.Equal("Changes are decided by n1, n2, n3. All 3 members have it.", report.Summary);
            Assert.All(report.Members, member =>
                Assert.Equal((true, report.Epoch, member.NamedDisk), (member.Acceptor, member.Heard, member.Disk))
            );
        });

    [Fact]
    public void The_report_names_missing_members_and_says_that_no_change_is_possible() => AgreementWorld.RunFounded(3, async world =>
        {
            world.Crash(1);
            world.Crash(2);
            var report = await Of(world, 0).TopologyAsync();
            Assert.False(report.Decides);
            Assert.StartsWith(
                "It cannot be changed: a majority of the acceptors (n1, n2, n3) must be up",
                report.Summary,
                StringComparison.Ordinal
            );
            Assert.EndsWith("No answer from n2, n3.", report.Summary, StringComparison.Ordinal);
            Assert.Equal([false, true, true], report.Members.Select(member => member.Away));
        });

    [Fact]
    public void An_unfounded_cluster_says_what_it_waits_for() => AgreementWorld.Run(3, async world =>
        {
            await world.StartAsync(0);
            await world.PassAsync(5000);
            var report = await Of(world, 0).TopologyAsync();
            Assert.Null(report.Epoch);
            Assert.Contains("n2, n3 cannot be reached", report.Summary, StringComparison.Ordinal);
            Assert.Null((await Of(world, 0).TopologyHistoryAsync()).Epoch);
        });

    [Fact]
    public void The_history_says_who_did_what() => AgreementWorld.RunFounded(3, async world =>
        {
            await world.ChangeAsync(1, "A change.");
            var history = await Of(world, 1).TopologyHistoryAsync();
            Assert.Equal(["The cluster was founded by n1, n2, n3.", "A change."], history.Decisions.Select(decision => decision.What));
            Assert.Equal("n2", history.Decisions[1].By);
        });

    [Theory]
    [InlineData("")]
    [InlineData("7")]
    [InlineData("xyz.7")]
    [InlineData("1.-7")]
    public void Forcing_an_invalid_epoch_is_refused(string epoch) =>
        AgreementWorld.RunFounded(3, async world =>
            Assert.Contains(
                "is not a topology epoch",
                (await Of(world, 0).ForceTopologyAsync(new ForceOrder(epoch))).Summary,
                StringComparison.Ordinal
            )
        );

    [Fact]
    public void Forcing_refuses_an_invalid_node_id() =>
        AgreementWorld.RunFounded(3, async world =>
            Assert.Contains(
                "\"x\" is not a node id",
                (await Of(world, 0).ForceTopologyAsync(new ForceOrder(world[0].Agreement.Epoch.ToString(), ["x"]))).Summary,
                StringComparison.Ordinal
            )
        );

    [Fact]
    public void A_forced_topology_comes_with_advice_for_returning_members() => AgreementWorld.RunFounded(3, async world =>
        {
            var before = world[0].Agreement.Epoch.ToString();
            world.Crash(1);
            world.Crash(2);
            var report = await Of(world, 0).ForceTopologyAsync(new ForceOrder(before, ["n2", "n3"]));
            Assert.True(report.Done);
            Assert.Equal(world[0].Agreement.Epoch.ToString(), report.Epoch);
            Assert.Contains($"repeat this command then, for {before}", report.Summary, StringComparison.Ordinal);
            Assert.Equal(["n2", "n3"], report.NotTold);
        });

    private static ClusterTopology Of(AgreementWorld world, int node) =>
        new(world[node].Agreement, world.Setup with { Self = world[node].Id });
}
