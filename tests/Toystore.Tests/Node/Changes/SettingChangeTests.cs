using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Node.Changes;

namespace Toystore.Tests.Node.Changes;

public sealed class SettingChangeTests
{
    private static readonly ClusterSettings Initial = new(CommandOrder.All, WithoutMajority.Merge);

    [Fact]
    public void A_change_reaches_all_members_before_it_is_reported_and_survives_other_changes() =>
        Run(ClusterLevel.OfOneOrder, static async (world, changes) =>
        {
            AssertSettings(world, Initial);
            Assert.True((await changes.ChangeAsync(Set("without-majority", "refuse"))).Done);
            AssertSettings(world, new(CommandOrder.All, WithoutMajority.Refuse));

            Assert.True((await changes.ChangeAsync(new([new("weight", "n2") { Weight = 2 }]))).Done);
            Assert.True((await changes.ChangeAsync(Set("order", "slot"))).Done);
            Assert.True((await changes.ChangeAsync(Set("order", "slot"))).Done);
            AssertSettings(world, new(CommandOrder.Slot, WithoutMajority.Refuse));
        });

    [Fact]
    public void A_plan_changes_nothing() => Run(ClusterLevel.OfOneOrder, static async (world, changes) =>
        {
            Assert.True((await changes.ChangeAsync(Set("order", "slot") with { PlanOnly = true })).Done);
            await world.PassAsync(2000);
            AssertSettings(world, Initial);
        });

    [Theory]
    [InlineData("orders", "all", "use order or without-majority")]
    [InlineData("order", "merge", "use slot or all")]
    [InlineData("order", null, "Give a setting and its value")]
    public void A_bad_order_is_refused_with_advice(string name, string? value, string advice) =>
        Run(ClusterLevel.OfOneOrder, async (world, changes) =>
        {
            var report = await changes.ChangeAsync(Set(name, value));
            Assert.False(report.Done);
            Assert.Contains(advice, report.Summary, StringComparison.Ordinal);
            AssertSettings(world, Initial);
        });

    [Fact]
    public void An_upgraded_cluster_keeps_the_defaults_until_they_are_changed() =>
        Run(ClusterLevel.OfBallots, static async (world, changes) =>
        {
            var early = await changes.ChangeAsync(Set("order", "all"));
            Assert.Contains("cluster upgrade --finish", early.Summary, StringComparison.Ordinal);

            Assert.True((await changes.ChangeAsync(new([new("level") { Level = ClusterLevel.OfOneOrder }]))).Done);
            AssertSettings(world, new(CommandOrder.Slot, WithoutMajority.Merge));
            Assert.True((await changes.ChangeAsync(Set("order", "all"))).Done);
            AssertSettings(world, Initial);
        });

    private static ChangeOrder Set(string name, string? value) => new([new("set") { Setting = name, Value = value }]);

    private static void AssertSettings(AgreementWorld world, ClusterSettings expected) =>
        Assert.All(world.Nodes, node => Assert.Equal(expected, node.Agreement.Edition!.Topology.Settings));

    private static void Run(int level, Func<AgreementWorld, ClusterChanges, Task> scenario) => AgreementWorld.Run(3, async world =>
        {
            for (var node = 0; node < 3; node++)
            {
                await world.StartAsync(node, world.Setup with { LevelToFound = level, SettingsToFound = Initial });
            }

            await world.PassAsync(2000);
            var members = new StatedDisks(() => world[0].Agreement.Edition!.Topology);
            var topology = new ClusterTopology(world[0].Agreement, world.Setup with { Self = world[0].Id });
            await scenario(world, new ClusterChanges(world[0].Agreement, topology, () => members, 0, world.Time));
        });
}
