using Toystore.Core.Placement;
using Toystore.Node.Changes;
using Toystore.Tests.Core.Placement;

namespace Toystore.Tests.Node.Changes;

public sealed class ClusterChangesTests
{
    private const long Reserve = 256L << 20;

    private static readonly ClusterChange Joiner = new("join", "n4") { Peer = "127.0.0.1:7004" };

    [Fact]
    public void A_plan_says_what_a_newcomer_gets_and_changes_nothing() => Run(3, async (world, changes, _) =>
        {
            var before = world[0].Agreement.Epoch;
            var report = await changes.ChangeAsync(new ChangeOrder([Joiner]) { PlanOnly = true });
            Assert.True(report.Done, report.Summary);
            Assert.Equal(before, world[0].Agreement.Epoch);

            // A quarter of 3 copies of 16384 slots, of a MiB each.
            var plan = report.Plan!;
            Assert.Equal((12288, 12288, 12288L << 20, 768.0), (plan.Copies, plan.LeastPossible, plan.Bytes, plan.Seconds));
            var newcomer = plan.Members[3];
            Assert.Equal(
                (0, 12288, 12288, 12288L << 20, null),
                (newcomer.CopiesNow, newcomer.CopiesThen, newcomer.Gains, newcomer.BytesGained, newcomer.BytesFree)
            );
            Assert.Equal([4096, 4096, 4096], plan.Members.Take(3).Select(member => member.Gives));
            Assert.StartsWith("n4 joins. Slot copies to move: 12288, about 12 GiB.", report.Summary, StringComparison.Ordinal);
            Assert.Contains("No data moves to n4 until it is running.", Assert.Single(plan.Risks), StringComparison.Ordinal);
        });

    [Fact]
    public void A_change_is_agreed_on_and_stands_in_the_history() => Run(3, async (world, changes, _) =>
        {
            var report = await changes.ChangeAsync(new ChangeOrder([Joiner, new("weight", "n1") { Weight = 2 }]));
            Assert.True(report.Done, report.Summary);
            await world.PassAsync(2000);
            Assert.All(world.Nodes, node =>
            {
                Assert.Equal(report.Epoch, node.Agreement.Epoch.ToString());
                Assert.Equal((4, 2), (node.Agreement.Edition!.Topology.Members.Length, node.Agreement.Edition.Topology.Members[0].Weight));
                Assert.Equal("n4 joins. n1 has weight 2.", node.Agreement.Edition.Notes[^1].What);
            });
        });

    [Fact]
    public void A_repeated_change_is_applied_once() => Run(3, async (world, changes, _) =>
        {
            var first = await changes.ChangeAsync(new ChangeOrder([Joiner]));
            var second = await changes.ChangeAsync(new ChangeOrder([Joiner]));
            Assert.Equal((true, first.Epoch, null), (second.Done, second.Epoch, second.Plan));
            Assert.StartsWith("This change is already in progress", second.Summary, StringComparison.Ordinal);
        });

    [Fact]
    public void A_relayout_is_planned_and_agreed_on_and_a_second_one_changes_nothing() => Run(9, async (world, changes, _) =>
        {
            var relayout = new ChangeOrder([new("relayout")]);
            Assert.Equal("Nothing to change.", (await changes.ChangeAsync(relayout)).Summary);
            await changes.ChangeAsync(new ChangeOrder([new("leave", "n9")]));
            var epoch = world[0].Agreement.Epoch;
            var planned = await changes.ChangeAsync(relayout with { PlanOnly = true });
            Assert.StartsWith("The slots move to fewer owner sets. Slot copies to move: ", planned.Summary, StringComparison.Ordinal);
            Assert.Equal(epoch, world[0].Agreement.Epoch);
            Assert.Equal(planned.Plan!.Copies, (await changes.ChangeAsync(relayout)).Plan!.Copies);
            Assert.Equal("This change is already in progress.", (await changes.ChangeAsync(relayout)).Summary);
        });

    [Fact]
    public void A_change_succeeds_beside_a_concurrent_one() => Run(4, async (world, changes, _) =>
        {
            var others = world.ChangeAsync(1, "A change.");
            var report = await changes.ChangeAsync(new ChangeOrder([new("leave", "n4")]));
            Assert.Null((await others).Problem);
            Assert.True(report.Done, report.Summary);
            Assert.Equal(MemberPhase.Leaving, world[0].Agreement.Edition!.Topology.Member(Moving.Id(4))!.Phase);
        });

    [Theory]
    [InlineData("leave", "n2", "That would leave 2 members for 3 copies of each key.")]
    [InlineData("leave", "n9", "n9 is not a member; the members are n1 n2 n3.")]
    [InlineData("leave", "x", "\"x\" is not a node id")]
    [InlineData("leave", null, "Name a node")]
    [InlineData("join", "n4", "give its peer address")]
    [InlineData("weight", "n2", "Give a weight")]
    [InlineData("relayout", "n2", "name no node")]
    [InlineData("paint", "n2", "\"paint\" is not a change")]
    [InlineData("cancel", null, "can only be planned")]
    public void An_impossible_change_is_refused_with_the_reason(string what, string? node, string reason) =>
        Run(3, async (world, changes, _) =>
        {
            var before = world[0].Agreement.Epoch;
            var report = await changes.ChangeAsync(new ChangeOrder([new(what, node)]));
            Assert.False(report.Done);
            Assert.Contains(reason, report.Summary, StringComparison.Ordinal);
            Assert.Equal(before, world[0].Agreement.Epoch);
        });

    [Fact]
    public void A_change_that_would_fill_a_disk_is_refused() => Run(4, async (world, changes, disks) =>
        {
            // Each of the three others gets 4096 copies of 4/3 MiB.
            disks.Free["n2"] = (5461L << 20) + Reserve;
            var report = await changes.ChangeAsync(new ChangeOrder([new("leave", "n4")]));
            Assert.False(report.Done);
            Assert.StartsWith("n2 would get about 5.33 GiB and has only 5.33 GiB free.", report.Summary, StringComparison.Ordinal);
            disks.Free["n2"] += 2L << 20;
            Assert.True((await changes.ChangeAsync(new ChangeOrder([new("leave", "n4")]))).Done);
        });

    [Fact]
    public void A_removal_says_what_is_at_risk_until_it_is_made_up_for() => Run(4, async (_, changes, disks) =>
        {
            var removal = new ChangeOrder([new("remove", "n4")]) { PlanOnly = true };
            Assert.Contains("let it leave instead", (await changes.ChangeAsync(removal)).Plan!.Risks[1], StringComparison.Ordinal);
            disks.Away.Add("n4");
            var report = await changes.ChangeAsync(removal);
            Assert.Single(report.Plan!.Risks);
            Assert.Equal((12288, 0), (report.Plan!.FewerThanN, report.Plan.FewerThanW));
            Assert.Contains("12288 slots will be one copy short", report.Plan.Risks[0], StringComparison.Ordinal);
            Assert.Contains(
                "n4 does not answer, and a member cannot leave until",
                Assert.Single((await changes.ChangeAsync(new ChangeOrder([new("leave", "n4")]) { PlanOnly = true })).Plan!.Risks),
                StringComparison.Ordinal
            );
        });

    [Fact]
    public void A_change_fails_without_a_majority_of_acceptors() => Run(3, async (world, changes, _) =>
        {
            world.Crash(1);
            world.Crash(2);
            var report = await changes.ChangeAsync(new ChangeOrder([Joiner]));
            Assert.False(report.Done);
            Assert.Contains("did not agree in time", report.Summary, StringComparison.Ordinal);
        });

    [Fact]
    public void The_last_change_is_taken_back_by_what_its_plan_names() => Run(3, async (_, changes, _) =>
        {
            await changes.ChangeAsync(new ChangeOrder([Joiner]));
            await changes.ChangeAsync(new ChangeOrder([new("replace", "n2") { By = "n5", Peer = "127.0.0.1:7005" }]));
            var plan = await changes.ChangeAsync(new ChangeOrder([new("cancel")]) { PlanOnly = true });
            Assert.Equal([new("stay", "n2"), new("leave", "n5")], plan.Changes);
            Assert.True((await changes.ChangeAsync(new ChangeOrder(plan.Changes))).Done);
        });

    [Fact]
    public void The_report_shows_pending_moves_and_what_blocks_them() => Run(3, async (world, changes, disks) =>
        {
            var before = await changes.MovesAsync();
            Assert.Equal((true, "Everything is where it belongs.", 0), (before.Settled, before.Summary, before.Copies));
            await changes.ChangeAsync(new ChangeOrder([Joiner]));
            disks.Away.Add("n4");
            var moves = await changes.MovesAsync();
            Assert.Equal((false, 12288, 12288L << 20, 0), (moves.Settled, moves.Copies, moves.Bytes, moves.SlotsMoving));
            var newcomer = moves.Members[3];
            Assert.Equal(
                ("n4", "present", 0, 12288, 0, true),
                (newcomer.Id, newcomer.State, newcomer.Copies, newcomer.Gains, newcomer.Gives, newcomer.Away)
            );
            Assert.Equal(
                ["n4 has to receive 12288 copies but does not answer. Start it; if it will never come back: `toystore cluster remove n4`."],
                moves.WaitsFor
            );
        });

    [Fact]
    public void Before_there_is_a_topology_nothing_can_be_changed() => AgreementWorld.Run(3, async world =>
        {
            await world.StartAsync(0);
            await world.PassAsync(5000);
            var changes = Of(world, null);
            var report = await changes.ChangeAsync(new ChangeOrder([Joiner]));
            Assert.Equal((false, null), (report.Done, report.Epoch));
            var moves = await changes.MovesAsync();
            Assert.Equal((false, null), (moves.Settled, moves.Epoch));
        });

    private static void Run(int members, Func<AgreementWorld, ClusterChanges, StatedDisks, Task> scenario) =>
        AgreementWorld.RunFounded(members, async world =>
        {
            var disks = new StatedDisks(() => world[0].Agreement.Edition!.Topology);
            await scenario(world, Of(world, disks), disks);
        });

    private static ClusterChanges Of(AgreementWorld world, StatedDisks? disks) =>
        new(
            world[0].Agreement,
            new ClusterTopology(world[0].Agreement, world.Setup with { Self = world[0].Id }),
            () => disks,
            Reserve,
            world.Time
        );
}
