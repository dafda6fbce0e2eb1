using Toystore.Commands;
using Toystore.Simulation.Worlds;
using Toystore.Tests.Node.Worlds;

namespace Toystore.Tests.Node.Changes;

/// <summary>An operator's orders to a cluster with regions, and its register (regions.md, rule 12).</summary>
[Slow]
public sealed class RegionOrderTests
{
    private static readonly RegionPlan WithWitness = new(3, 3, 1) { HasWitness = true, Voting = ["east", "west", "north"] };
    private static readonly ChangeOrder EastIsLost = new([new ClusterChange("remove-region") { Region = "east", Lost = true }]);
    private static readonly ChangeOrder Failover = EastIsLost with { StoppedForGood = true, LostWrites = true };

    [Theory]
    [InlineData("east", "a lock or a job can be granted again")]
    [InlineData("east west", "No write of a global key is lost")]
    public void One_order_fails_over_and_the_lost_region_never_serves_again(string voters, string loss) =>
        RegionWorld.Run(new RegionPlan { Voting = voters.Split(' ') }, async world =>
        {
            await PutAsync(world, 0, "before");
            await RefusesAsync(world, 3, Failover, "answers from n1, n2, n3");
            Kill(world, 0, 1, 2);
            await RefusesAsync(world, 3, new([new ClusterChange("remove-region") { Region = "east" }]), "pass --lost");
            await RefusesAsync(world, 3, EastIsLost with { LostWrites = true }, "has to be forced");
            var problem = Assert.Single((await StatusAsync(world, 3)).Problems!);
            Assert.Equal(ClusterProblem.UnreachableRegion, problem.Kind);
            Assert.Contains("until an operator fails over", problem.Summary, StringComparison.Ordinal);
            var plan = await OrderAsync(world, 3, Failover with { PlanOnly = true });
            Assert.Contains(plan.Plan!.Risks, risk => risk.Contains(loss, StringComparison.Ordinal));
            Assert.Equal(6, world.Ring.Topology.Members.Length);

            await OrderAsync(world, 3, Failover);
            Assert.NotEqual(0, (await StatusAsync(world, 3)).Layout!.SlotsChangingVoters);
            await OrderAsync(world, 4, Failover);
            await world.SettleAsync();
            Assert.Equal("west west west", Acceptors(world));
            Assert.IsType<ReadOutcome.Found>(await world.AtAsync(4, node => node.Store.GetAsync("before")));

            await StartAsync(world, 0, 1, 2);
            await world.UntilAsync(() =>
            {
                Assert.All(world.Nodes[..3], static node => Assert.Null(node.Engine));
                return HasEastDeparted(world);
            });
            await PutAsync(world, 5, "after");
            Assert.Null((await StatusAsync(world, 3)).Problems);
        });

    [Fact]
    public void A_removed_region_that_was_only_cut_off_stops_when_the_link_returns_even_if_it_is_ahead() =>
        RegionWorld.Run(new RegionPlan(), async world =>
        {
            world.Cut("east", "west");
            await OrderAsync(world, 3, Failover);
            await world.UntilAsync(() => world.Ring.Topology.IsSettled);
            for (var step = 0; world.AgreementOf(0)!.Epoch.Number <= world.Ring.Topology.Epoch.Number; step++)
            {
                await OrderAsync(world, 0, new([new ClusterChange("address", "n1") { Http = $"host{step}:1" }]));
            }

            world.Network.Calm();
            await world.UntilAsync(() => HasEastDeparted(world));
            await PutAsync(world, 3, "after");
        });

    [Fact]
    public void A_failover_needs_all_survivors_and_frees_one_that_has_lost_its_disk() => RegionWorld.Run(new RegionPlan(), async world =>
        {
            Kill(world, 0, 1, 2, 5);
            await RefusesAsync(world, 3, Failover, "no answer from n6");
            world.Nodes[5].Wipe();
            await StartAsync(world, 5);
            await world.Loop.PassAsync(TimeSpan.FromSeconds(5));
            Assert.False(world.IsUp(5));
            await OrderAsync(world, 3, Failover);
            await world.UntilAsync(() => world.IsUp(5));
            await world.SettleAsync();
        });

    [Fact]
    public void With_three_voting_regions_the_home_is_removed_without_force() => RegionWorld.Run(WithWitness, async world =>
        {
            Assert.Equal("east east west west north", Acceptors(world));
            var status = await StatusAsync(world, 3);
            Assert.Null(status.Problems);
            Assert.All(status.Members, static member => Assert.Equal(16384, member.Slots));
            Assert.Equal(["home", "witness", "voter"], status.Layout!.Regions.Select(static region => region.Role));
            Assert.All(status.Layout.Regions, static region => Assert.StartsWith("No failover", region.IfLost, StringComparison.Ordinal));
            Assert.Equal("No failover is needed. No write is lost.", status.Layout.Regions[1].IfLost);
            Assert.Contains("west accepted while it was cut off", status.Layout.Regions[2].IfLost, StringComparison.Ordinal);

            Kill(world, 0, 1, 2);
            Assert.StartsWith("Atomic operations stop", (await StatusAsync(world, 3)).Layout!.Regions[1].IfLost, StringComparison.Ordinal);
            await RefusesAsync(world, 3, Voters("east"), "cannot vote while");
            await OrderAsync(world, 3, EastIsLost);
            await world.SettleAsync();
            Assert.Equal(world.Setup.Topology.Epoch.Lineage, world.Ring.Topology.Epoch.Lineage);
            await PutAsync(world, 3, "after");
        });

    [Fact]
    public void A_region_that_was_away_when_it_became_a_voter_claims_its_acceptors() =>
        RegionWorld.Run(
            WithWitness with
            {
                Voting = ["east"],
            },
            async world =>
            {
                Assert.Equal("east east east", Acceptors(world));
                Kill(world, 6);
                await world.ChangeAsync(0, new Toystore.Core.Placement.TopologyChange.SetVoters(WithWitness.Voting));
                Assert.Equal("east east east west west", Acceptors(world));
                await StartAsync(world, 6);
                await world.UntilAsync(() => Acceptors(world) == "east east west west north");
                Assert.Contains(world.AgreementOf(6)!.Edition!.Notes, static note =>
                    note.What.Contains("gets its share", StringComparison.Ordinal)
                );
            },
            new Shape { Moves = new() { BetweenTopologies = TimeSpan.FromHours(1) } }
        );

    [Fact]
    public void Removing_a_region_does_not_leave_the_register_to_one_that_is_down() =>
        RegionWorld.Run(new RegionPlan { Voting = ["east", "west"] }, async world =>
        {
            Kill(world, 3, 4, 5);
            await OrderAsync(world, 0, new([new ClusterChange("remove-region") { Region = "east" }]));
            await OrderAsync(world, 0, new([new ClusterChange("add-region") { Region = "east" }]));
            await StartAsync(world, 3, 4, 5);
            await world.UntilAsync(() => Acceptors(world) == "west west west");
        });

    [Fact]
    public void A_dead_member_is_removed_only_while_most_of_its_region_is_up() =>
        RegionWorld.Run(
            new RegionPlan(3, 4),
            async world =>
            {
                Kill(world, 5, 6);
                await world.Loop.PassAsync(TimeSpan.FromSeconds(70));
                await StartAsync(world, 5);
                await world.Loop.PassAsync(TimeSpan.FromSeconds(15));
                Assert.Equal(7, world.Ring.Topology.Members.Length);
                await world.UntilAsync(() => world.Ring.Topology.Members.Length == 6);
                Assert.Null(world.Ring.Member(world.Nodes[6].Id));
            },
            prepare: static world => world.Options.RemoveAfter = TimeSpan.FromSeconds(20)
        );

    [Fact]
    public void A_cut_off_region_without_acceptors_restarts_after_a_power_cut() => RegionWorld.Run(new RegionPlan(), async world =>
        {
            await PutAsync(world, 3, "local/before");
            world.Cut("east", "west");
            Kill(world, 3, 4, 5);
            await StartAsync(world, 3, 4, 5);
            await world.Loop.PassAsync(TimeSpan.FromSeconds(10));
            Assert.IsType<ReadOutcome.Found>(await world.AtAsync(4, node => node.Store.GetAsync("local/before")));
            await PutAsync(world, 3, "local/after");
        });

    [Fact]
    public void A_wiped_region_with_most_seeds_founds_no_second_cluster() => RegionWorld.Run(new RegionPlan(3, 4), async world =>
        {
            world.Cut("east", "west");
            Kill(world, 3, 4, 5, 6);
            world.Nodes[3..].ForEach(static node => node.Wipe());
            await StartAsync(world, 3, 4, 5, 6);
            await world.Loop.PassAsync(TimeSpan.FromSeconds(30));
            Assert.All(world.Nodes[3..], static node => Assert.Null(node.Running!.Agreement.Newest));
            world.Network.Calm();
            await world.UntilAsync(() => world.Nodes.TrueForAll(static node => node.IsUp));
        });

    [Fact]
    public void A_cluster_becomes_the_first_region_and_its_nodes_keep_their_options() =>
        RegionWorld.Run(new RegionPlan(3, 0) { IsUnnamed = true, Joiners = ["west"] }, async world =>
        {
            await RefusesAsync(world, 0, Voters("east"), "no regions");
            await OrderAsync(world, 0, new([new ClusterChange("add-region") { Region = "east" }]));
            await RefusesAsync(world, 0, Voters("west"), "no region west");
            await RefusesAsync(world, 0, new([new ClusterChange("remove-region") { Region = "west" }]), "no region west");
            await RefusesAsync(world, 0, new([new ClusterChange("voters")]), "Name the regions");
            await RefusesAsync(world, 0, new([new ClusterChange("local") { Prefix = "" }]), "not empty");
            await RefusesAsync(world, 0, new([new ClusterChange("leave", "n1"), .. Failover.Changes]), "cannot be combined");
            Kill(world, 1, 2);
            world.Nodes[2].Wipe();
            world.Nodes[3].Release();
            await StartAsync(world, 1, 2, 3);
            await world.UntilAsync(() => world.IsUp(1) && world.IsUp(2));
            await world.UntilAsync(() => world.Nodes[3].Running!.Agreement.Problem!.Contains("no region west", StringComparison.Ordinal));

            await OrderAsync(world, 1, new([new ClusterChange("add-region") { Region = "west" }]));
            await world.UntilAsync(() => world.IsUp(3));
            var status = await StatusAsync(world, 3);
            Assert.Equal(["east", "east", "east", "west"], status.Members.Select(static member => member.Region));
            Assert.Equal(ClusterProblem.SmallRegion, Assert.Single(status.Problems!).Kind);
        });

    [Fact]
    public void A_prefix_becomes_local_at_all_members_unless_it_has_a_collection() => RegionWorld.Run(new RegionPlan(), async world =>
        {
            await world.AtAsync(0, static async node => await node.Commands.RunAsync(Words.Of("sadd", "jobs/set", "a")));
            await RefusesAsync(world, 3, new([new ClusterChange("local") { Prefix = "jobs/" }]), "jobs/set");
            await RefusesAsync(world, 3, new([new ClusterChange("global") { Prefix = "local/part/" }]), "would stay local");
            await OrderAsync(world, 3, new([new ClusterChange("local") { Prefix = "carts/" }]));
            Assert.All(world.Nodes, static node =>
                Assert.Equal(["carts/", "local/"], node.Engine!.Snapshot.Topology.Regions.LocalPrefixes)
            );
        });

    private static ChangeOrder Voters(params string[] regions) => new([new ClusterChange("voters") { Regions = regions }]);

    private static string Acceptors(World world) => string.Join(' ', world.Chronicle!.Acceptors.Select(world.Ring.Topology.RegionOf));

    private static bool HasEastDeparted(World world) => world.Nodes[..3].TrueForAll(static node => node.Running!.Departure is not null);

    private static void Kill(World world, params int[] nodes) => Array.ForEach(nodes, node => world.Nodes[node].Kill(powerLoss: true));

    private static Task StartAsync(World world, params int[] nodes) => Task.WhenAll(nodes.Select(node => world.Nodes[node].StartAsync()));

    private static Task<ClusterStatus> StatusAsync(World world, int at) => world.AtAsync(at, static node => node.View.StatusAsync());

    private static async Task PutAsync(World world, int at, string key)
    {
        Assert.IsType<WriteOutcome.Done>(await world.AtAsync(at, node => node.Store.PutAsync(key, new Value("v"u8.ToArray()))));
        await world.Loop.PassAsync(TimeSpan.FromSeconds(1));
    }

    private static async Task<ChangeReport> OrderAsync(World world, int at, ChangeOrder order, bool isDone = true)
    {
        var report = await world.AtAsync(at, _ => world.Nodes[at].Running!.Changes.ChangeAsync(order));
        Assert.True(report.Done == isDone, report.Summary);
        return report;
    }

    private static async Task RefusesAsync(World world, int at, ChangeOrder order, string reason) =>
        Assert.Contains(reason, (await OrderAsync(world, at, order, isDone: false)).Summary, StringComparison.Ordinal);
}
