using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Node.Changes;

namespace Toystore.Tests.Node.Changes;

public sealed class SettingChangeTests
{
    private static readonly ClusterSettings Initial = new(CommandOrder.All, WithoutMajority.Merge);

    [Fact]
    public void A_change_reaches_all_members_before_it_is_reported_and_survives_other_changes() =>
        Run(
            static async (world, changes) =>
            {
                AssertSettings(world, Initial);
                Assert.True((await changes.ChangeAsync(Set("without-majority", "refuse"))).Done);
                AssertSettings(world, new(CommandOrder.All, WithoutMajority.Refuse));

                Assert.True((await changes.ChangeAsync(new([new("weight", "n2") { Weight = 2 }]))).Done);
                Assert.True((await changes.ChangeAsync(Set("order", "slot"))).Done);
                Assert.True((await changes.ChangeAsync(Set("order", "slot"))).Done);
                AssertSettings(world, new(CommandOrder.Slot, WithoutMajority.Refuse));
            }
        );

    [Fact]
    public void A_plan_changes_nothing() =>
        Run(
            static async (world, changes) =>
            {
                Assert.True((await changes.ChangeAsync(Set("order", "slot") with { PlanOnly = true })).Done);
                await world.PassAsync(2000);
                AssertSettings(world, Initial);
            }
        );

    [Theory]
    [InlineData("orders", "all", "use order or without-majority")]
    [InlineData("order", "merge", "use slot or all")]
    [InlineData("order", null, "Give a setting and its value")]
    public void A_bad_order_is_refused_with_advice(string name, string? value, string advice) =>
        Run(
            async (world, changes) =>
            {
                var report = await changes.ChangeAsync(Set(name, value));
                Assert.False(report.Done);
                Assert.Contains(advice, report.Summary, StringComparison.Ordinal);
                AssertSettings(world, Initial);
            }
        );

    [Fact]
    public void An_upgraded_cluster_keeps_the_defaults_until_they_are_changed() =>
        Run(foundedAt: 6, scenario: static async (world, changes) =>
        {
            var early = await changes.ChangeAsync(Set("order", "all"));
            Assert.Contains("serves only at level 8", early.Summary, StringComparison.Ordinal);

            Assert.True((await changes.ChangeAsync(new([new("level") { Level = ClusterLevel.Newest }]))).Done);
            await world.OpenLogAsync();
            AssertSettings(world, new(CommandOrder.Slot, WithoutMajority.Merge));
            Assert.True((await changes.ChangeAsync(Set("order", "all"))).Done);
            AssertSettings(world, Initial);
        });

    [Fact]
    public void A_cache_is_marked_resized_and_unmarked_at_all_members() =>
        Run(
            static async (world, changes) =>
            {
                var inner = new ClusterChange("cache") { Prefix = "é:", BytesMax = 1 << 20 };
                await changes.ChangeAsync(new([inner]));
                await changes.ChangeAsync(new([inner with { Database = 0, Prefix = null }]));
                await changes.ChangeAsync(new([inner with { BytesMax = 2 << 20 }]));
                AssertSettings(world, Initial with { Caches = CacheMarks.None.With(new(0, "", 1 << 20)).With(new(0, "é:", 2 << 20)) });

                var report = await changes.ChangeAsync(new([inner with { What = "uncache" }]));
                Assert.Contains("belong to the cache of database 0", report.Summary, StringComparison.Ordinal);
                await changes.ChangeAsync(new([new("uncache") { Database = 0 }]));
                AssertSettings(world, Initial);
            }
        );

    [Theory]
    [InlineData(null, "", 1 << 20, "Name the cache")]
    [InlineData(16, null, 1 << 20, "from 0 to 15")]
    [InlineData(1, null, 512, "from 64 KiB")]
    [InlineData(1, "a\n", 1 << 20, "printable")]
    [InlineData(1, "wp:*", 1 << 20, "not a pattern")]
    public void A_bad_mark_is_refused_with_advice(int? database, string? prefix, int bytes, string advice) =>
        Run(
            async (_, changes) =>
            {
                var report = await changes.ChangeAsync(
                    new([
                        new("cache")
                        {
                            Database = database,
                            Prefix = prefix,
                            BytesMax = bytes,
                        },
                    ])
                );
                Assert.False(report.Done);
                Assert.Contains(advice, report.Summary, StringComparison.Ordinal);
            }
        );

    private static ChangeOrder Set(string name, string? value) => new([new("set") { Setting = name, Value = value }]);

    private static void AssertSettings(AgreementWorld world, ClusterSettings expected) =>
        Assert.All(world.Nodes, node => Assert.Equal(expected, node.Agreement.Edition!.Topology.Settings with { Electorate = null }));

    private static void Run(Func<AgreementWorld, ClusterChanges, Task> scenario, int foundedAt = ClusterLevel.Newest) =>
        AgreementWorld.Run(3, async world =>
        {
            for (var node = 0; node < 3; node++)
            {
                await world.StartAsync(node, world.Setup with { LevelToFound = foundedAt, SettingsToFound = Initial });
            }

            await world.PassAsync(2000);
            var members = new StatedDisks(() => world[0].Agreement.Edition!.Topology);
            var topology = new ClusterTopology(world[0].Agreement, world.Setup with { Self = world[0].Id });
            await scenario(world, new ClusterChanges(world[0].Agreement, topology, () => members, 0, world.Time));
        });
}
