using Toystore.Core.Placement;
using Toystore.Tests.Core.Placement;

namespace Toystore.Tests.Node.Changes;

public sealed class MoveDriverTests(ITestOutputHelper output)
{
    private static readonly TimeSpan Minute = TimeSpan.FromMinutes(1);

    [Fact]
    public void A_fourth_member_of_an_empty_cluster_has_its_share_within_seconds() => MoveWorld.Run(3, async world =>
        {
            world.Drive(1, 2, 3);
            await world.PassAsync(Minute);
            Assert.Empty(world.Proposers);
            world.Change("n4 joins.", new TopologyChange.Join(Moving.Newcomer(4)));
            world.Drive(4);
            var took = await world.SettleAsync(atMost: Minute);
            output.WriteLine($"{took.TotalSeconds:F1} s, {world.Proposers.Count} documents: {world.Edition.Notes[^1].What}");
            Assert.InRange(took.TotalSeconds, 1, 15);
            Assert.InRange(world.Proposers.Count, 3, 25);
            Assert.All(world.Proposers, by => Assert.Equal(Moving.Id(1), by));
            Assert.Equal(["Founded.", "n4 joins."], world.Edition.Notes.SkipLast(1).Select(note => note.What));
            Assert.EndsWith("have moved. Nothing is left to move.", world.Edition.Notes[^1].What, StringComparison.Ordinal);
            Assert.InRange(new Ring(world.Topology).SlotsOf(Moving.Id(4)).Length, 12000, 12500);
        });

    [Fact]
    public void A_leaving_member_drops_out_when_it_has_nothing_left() => MoveWorld.Run(4, async world =>
        {
            world.Drive(1, 2, 3, 4);
            world.Change("n1 leaves.", new TopologyChange.Leave(Moving.Id(1)));
            await world.SettleAsync(atMost: Minute);
            Assert.Equal([Moving.Id(2), Moving.Id(3), Moving.Id(4)], world.Topology.Members.ToArray().Select(member => member.Id));
            Assert.Equal(MemberExit.Left, world.Topology.FormerMember(Moving.Id(1))!.Value.Exit);
            Assert.EndsWith("n1 has left. Nothing is left to move.", world.Edition.Notes[^1].What, StringComparison.Ordinal);
            Assert.Contains(Moving.Id(2), world.Proposers);
            Assert.DoesNotContain(Moving.Id(1), world.Proposers);
        });

    [Fact]
    public void A_dead_member_is_replaced_by_another() => MoveWorld.Run(3, async world =>
        {
            world.Drive(1, 2, 3);
            await world.KillAsync(2);
            world.Change("n5 replaces n2.", new TopologyChange.Replace(Moving.Id(2), Moving.Newcomer(5), IsLost: true));
            await world.SettleAsync(atMost: Minute);
            Assert.Equal(Slot.Count, new Ring(world.Topology).SlotsOf(Moving.Id(5)).Length);
        });

    [Fact]
    public void When_the_driver_dies_in_the_middle_the_next_one_goes_on() => MoveWorld.Run(4, async world =>
        {
            world.Drive(1, 2, 3, 4);
            world.Change("n5 joins.", new TopologyChange.Join(Moving.Newcomer(5)));
            while (world.Proposers.Count < 3)
            {
                await world.PassAsync(TimeSpan.FromMilliseconds(50));
            }

            await world.KillAsync(1);
            await world.SettleAsync(atMost: Minute);
            Assert.Equal([Moving.Id(1), Moving.Id(2)], world.Proposers.Distinct());
        });

    [Fact]
    [Slow]
    public void Two_drivers_at_once_do_no_harm() => MoveWorld.Run(4, async world =>
        {
            world.Believes = static (_, _) => false;
            world.Drive(1, 2, 3, 4);
            foreach (var newcomer in (int[])[5, 6, 7])
            {
                world.Change($"n{newcomer} joins.", new TopologyChange.Join(Moving.Newcomer(newcomer)));
                await world.SettleAsync(atMost: Minute);
            }

            output.WriteLine(string.Join(' ', world.Proposers));
            Assert.InRange(world.Proposers.Count, 9, 60);
            Assert.True(world.Proposers.Distinct().Count() > 1);
        });

    [Fact]
    [Slow]
    public void The_next_driver_takes_over_if_the_first_is_up_but_stuck() => MoveWorld.Run(4, async world =>
        {
            world.Unable.Add(Moving.Id(1));
            world.Drive(1, 2, 3, 4);
            world.Change("n4 leaves.", new TopologyChange.Leave(Moving.Id(4)));
            await world.SettleAsync(atMost: 30 * Minute);
            Assert.Equal(Moving.Id(2), world.Proposers[0]);
            Assert.Single(world[1].Log.Records, line => line.Id == 1601);
        });

    [Fact]
    [Slow]
    public void Slots_that_trickle_in_are_gathered_into_few_documents() => MoveWorld.Run(4, async world =>
        {
            world.Drive(1, 2, 3, 4);
            world.Change("n5 joins.", new TopologyChange.Join(Moving.Newcomer(5)));
            world[5].SlotsAtOnce = 10;
            var took = await world.SettleAsync(atMost: 30 * Minute);
            output.WriteLine($"{took.TotalSeconds:F1} s, {world.Proposers.Count} documents");
            Assert.InRange(took.TotalSeconds, 98, 200); // 9,830 slots, 100 in a second
            Assert.InRange(world.Proposers.Count, 10, 40);
        });

    [Fact]
    public void A_member_that_is_lost_for_good_is_removed_and_its_copies_are_restored() => MoveWorld.Run(4, async world =>
        {
            world.RemoveAfter = 20 * Minute;
            world.Drive(1, 2, 3, 4);
            await world.KillAsync(1);
            await world.PassAsync(19 * Minute);
            Assert.Equal(4, world.Topology.Members.Length);
            await world.PassAsync(2 * Minute);
            await world.SettleAsync(atMost: Minute);
            Assert.Equal(MemberExit.Removed, world.Topology.FormerMember(Moving.Id(1))!.Value.Exit);
            Assert.All(Clusters.Slots(), slot => Assert.Equal(3, world.Topology.OwnersOf(slot).Length));
            Assert.Equal("n1 is removed, as lost for good: 3 of 4 members have held it dead for 0.33 h.", world.Edition.Notes[1].What);
        });

    [Fact]
    public void A_member_that_is_needed_for_N_copies_stays_and_that_is_said_once() => MoveWorld.Run(3, async world =>
        {
            world.RemoveAfter = 10 * Minute;
            world.Drive(1, 2, 3);
            await world.KillAsync(3);
            await world.PassAsync(60 * Minute);
            Assert.Empty(world.Proposers);
            var said = Assert.Single(world[1].Log.Records, line => line.Id == 1603);
            Assert.Contains("That would leave 2 members for 3 copies", said.Message, StringComparison.Ordinal);
        });

    [Fact]
    public void Members_that_may_be_taking_writes_behind_a_partition_stay() => MoveWorld.Run(8, async world =>
        {
            world.RemoveAfter = 10 * Minute;
            world.Drive(1, 2, 3, 4, 5, 6, 7, 8);
            await world.KillAsync(7);
            await world.KillAsync(8);
            await world.PassAsync(60 * Minute);
            Assert.Empty(world.Proposers);
            Assert.Contains(world[1].Log.Records, static line =>
                line.Message.Contains("n7 and n8 may only be cut off", StringComparison.Ordinal)
            );
        });

    [Fact]
    public void Half_of_the_members_remove_nobody() => MoveWorld.Run(8, async world =>
        {
            world.RemoveAfter = 10 * Minute;
            world.Drive(1, 2, 3, 4, 5, 6, 7, 8);
            for (var id = 5; id <= 8; id++)
            {
                await world.KillAsync(id);
            }

            await world.PassAsync(60 * Minute);
            Assert.Empty(world.Proposers);
        });
}
