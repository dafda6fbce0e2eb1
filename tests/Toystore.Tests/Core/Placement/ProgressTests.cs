using Toystore.Core;
using Toystore.Core.Logs;
using Toystore.Core.Placement;

namespace Toystore.Tests.Core.Placement;

public sealed class ProgressTests
{
    private static readonly Topology Joining = Clusters.Topology(Clusters.Of(4)).After(new TopologyChange.Join(Moving.Newcomer(5)));
    private static readonly Topology StageOne = Joining.Step(Joining.Nothing())!;
    private static readonly Topology StageTwo = StageOne.Step(StageOne.AllDone())!;

    [Fact]
    public void Moves_begin_without_any_reports()
    {
        Assert.Equal((9830, 0), (StageOne.SlotsIn(MoveStage.ReadOld).Length, StageOne.PendingCount));
        Assert.All(StageOne.SlotsIn(MoveStage.ReadOld), slot =>
            Assert.Equal(
                (3UL, 3UL, 1UL),
                (StageOne.SinceOf(slot), StageOne.BegunOf(slot, Moving.Id(5)), StageOne.BegunOf(slot, StageOne.OwnersOf(slot)[0]))
            )
        );
    }

    [Fact]
    public void Moves_do_not_advance_without_reports()
    {
        Assert.Null(StageOne.Step(StageOne.Nothing()));
        Assert.Null(StageTwo.Step(StageTwo.Nothing()));
    }

    [Fact]
    public void The_total_number_of_moving_slots_is_limited() =>
        Assert.Equal(100, Joining.Step(Joining.Nothing(), new MoveLimits(1000, 100))!.MovingCount);

    [Fact]
    public void No_member_takes_part_in_more_moves_than_it_may()
    {
        var next = Clusters.Topology(Clusters.Of(6)).After(new TopologyChange.Leave(Moving.Id(6)));
        var limits = new MoveLimits(50, Slot.Count);
        next = next.Step(next.Nothing(), limits)!;
        var ring = new Ring(next);
        Assert.Equal(50, LostBy(Moving.Id(6)));
        Assert.All(next.Members.ToArray(), member => Assert.InRange(ring.SlotsGainedBy(member.Id).Length + LostBy(member.Id), 0, 50));
        Assert.Null(next.Step(next.Nothing(), limits));

        int LostBy(NodeId id) =>
            Clusters
                .Slots()
                .Count(slot =>
                    next.StageOf(slot) != MoveStage.Settled && next.OwnersOf(slot).Contains(id) && !next.GainingOf(slot).Contains(id)
                );
    }

    [Fact]
    public void Moves_away_from_a_removed_member_are_not_limited()
    {
        var next = Clusters.Topology(Clusters.Of(6)).After(new TopologyChange.Remove(Moving.Id(6)));
        Assert.InRange(next.Step(next.Nothing(), new MoveLimits(50, Slot.Count))!.MovingCount, 200, 250);
    }

    [Fact]
    public void Moves_whose_new_owners_have_everything_make_room_for_the_next()
    {
        var limits = new MoveLimits(1000, 300);
        var next = Joining.Step(Joining.Nothing(), limits)!;
        next = next.Step(next.AllDone(), limits)!;
        Assert.Equal((300, 300), (next.SlotsIn(MoveStage.ReadNew).Length, next.SlotsIn(MoveStage.ReadOld).Length));
        Assert.Null(next.Step(next.Nothing(), limits));
    }

    [Fact]
    public void Slots_that_have_lost_a_copy_move_first()
    {
        var next = Clusters
            .Topology(Clusters.Of(6))
            .After(
                new TopologyChange.Join(Moving.Newcomer(7)),
                new TopologyChange.Join(Moving.Newcomer(8)),
                new TopologyChange.Remove(Moving.Id(6))
            );
        Assert.Contains(Clusters.Slots().Take(2000), slot => next.GoalOf(slot).Length > 0 && !next.OwnersOf(slot).Contains(Moving.Id(6)));
        next = next.Step(next.Nothing(), new MoveLimits(10_000, 2000))!;
        Assert.All(next.SlotsIn(MoveStage.ReadOld), slot => Assert.Contains(Moving.Id(6), next.OwnersOf(slot)));
    }

    [Fact]
    public void No_move_begins_towards_an_unreachable_member()
    {
        var next = Clusters.Topology(Clusters.Of(6)).After(new TopologyChange.Remove(Moving.Id(6)));
        next = next.Step(next.Nothing() with { Away = new HashSet<NodeId> { Moving.Id(1) } })!;
        Assert.True(new Ring(next).SlotsGainedBy(Moving.Id(1)).IsEmpty);
        Assert.NotEqual(0, next.MovingCount);
        Assert.Equal(0, next.Step(next.Nothing())!.PendingCount);
    }

    [Fact]
    public void Only_slots_that_the_gaining_owner_knows_go_on_to_stage_2()
    {
        var known = StageOne.SlotsIn(MoveStage.ReadOld).Take(7).ToArray();
        var next = StageOne.Step(StageOne.Nothing() with { Knowing = Known(5, known) })!;
        Assert.Equal(known, next.SlotsIn(MoveStage.ReadNew));
    }

    [Fact]
    public void Only_the_report_of_the_gaining_owner_counts() =>
        Assert.Null(StageOne.Step(StageOne.Nothing() with { Knowing = Known(1, [.. Clusters.Slots()]) }));

    [Fact]
    public void A_report_from_before_the_slot_changed_does_not_count()
    {
        var facts = StageOne.AllDone() with { AsOf = Joining.Epoch, Acknowledged = new Dictionary<NodeId, ulong>() };
        Assert.Null(StageOne.Step(facts));
    }

    [Fact]
    public void A_report_from_before_other_slots_changed_counts()
    {
        var first = Joining.Step(Joining.Nothing(), new MoveLimits(10, 10))!;
        var second = first.Step(first.Nothing(), new MoveLimits(20, 20))!;
        Assert.Equal(first.SlotsIn(MoveStage.ReadOld), second.Step(first.AllDone(), new MoveLimits(20, 20))!.SlotsIn(MoveStage.ReadNew));
    }

    [Fact]
    public void A_report_from_another_lineage_does_not_count()
    {
        Assert.Null(StageOne.Forced(77).Advance(StageOne.AllDone(), Moving.NoLimits));
        Assert.Null(StageTwo.Forced(77).Advance(StageTwo.AllDone(), Moving.NoLimits));
    }

    [Theory] // N = 3, R = 2: two old owners
    [InlineData(1, false)]
    [InlineData(2, true)]
    public void A_slot_settles_once_enough_old_owners_to_meet_every_read_acknowledge_stage_2(int heard, bool isSettled)
    {
        var slot = StageTwo.SlotsIn(MoveStage.ReadNew)[0];
        var next = StageTwo.Step(
            StageTwo.Nothing() with
            {
                Acknowledged = StageTwo.OwnersOf(slot).Take(heard).ToDictionary(id => id, _ => StageTwo.Epoch.Number),
            }
        );
        Assert.Equal(isSettled, next is not null && next.StageOf(slot) == MoveStage.Settled);
    }

    [Fact]
    public void Acknowledging_stage_1_does_not_count_for_stage_2() =>
        Assert.Null(
            StageTwo.Step(
                StageTwo.Nothing() with
                {
                    Acknowledged = StageTwo.Members.ToArray().ToDictionary(member => member.Id, _ => StageOne.Epoch.Number),
                }
            )
        );

    [Fact]
    public void A_removed_member_counts_as_acknowledging_only_if_it_is_stopped()
    {
        Assert.Equal((true, false), (IsSettledBy(ChangeConsent.StoppedForGood), IsSettledBy(ChangeConsent.None)));

        static bool IsSettledBy(ChangeConsent consent)
        {
            var next = StageTwo.After(consent, new TopologyChange.Remove(Moving.Id(1)));
            var slot = next.SlotsIn(MoveStage.ReadNew).First(slot => next.OwnersOf(slot).Contains(Moving.Id(1)));
            var other = next.OwnersOf(slot).First(id => id != Moving.Id(1));
            return next.Step(
                    next.Nothing() with
                    {
                        Acknowledged = new Dictionary<NodeId, ulong> { [other] = next.Epoch.Number },
                    },
                    new MoveLimits(1, 1)
                )
                    is { } after
                && after.StageOf(slot) != MoveStage.ReadNew; // it is settled, or has begun to replace the removed member
        }
    }

    [Theory] // W of the old and of the new owners; owners gained and lost (docs/protocols/moves.md, rule 7)
    [InlineData("1 2 3", "1 2 4", 3, 2, 2, false)]
    [InlineData("1 2 3", "1 4 5", 3, 2, 2, false)]
    [InlineData("1 2 3", "4 5 6", 3, 2, 2, false)]
    [InlineData("1 2", "1 2 3", 3, 2, 2, false)]
    [InlineData("1", "1 2", 3, 2, 2, false)]
    [InlineData("1 2 3", "1 2", 3, 2, 2, true)]
    [InlineData("1 2", "1", 3, 2, 2, false)]
    [InlineData("1 2", "1 2 3", 3, 1, 3, false)]
    [InlineData("1 2", "2 3 4", 3, 1, 3, false)]
    [InlineData("1 2 3", "2 3", 3, 3, 1, true)]
    [InlineData("1 2 3 4 5", "1 2 3", 5, 3, 3, true)]
    [InlineData("1 2 3 4", "1 2 3 4 5", 5, 1, 5, true)]
    public void Remaining_owners_must_merge_if_old_writes_could_be_on_fewer_than_W_new_owners(
        string from,
        string to,
        int n,
        int r,
        int w,
        bool mustMerge
    ) => Assert.Equal(mustMerge, MoveRules.StayersMerge<int>(Ids(from), Ids(to), new Quorums(n, r, w)));

    [Fact]
    public void A_slot_that_gets_fewer_owners_waits_for_those_that_stay()
    {
        var three = Topology.Found(Clusters.Id, Clusters.Of(3), new Quorums(5, 3, 3), []).After(new TopologyChange.Leave(Moving.Id(3)));
        three = three.Step(three.Nothing())!;
        Assert.True(new Ring(three).Placement(new Slot(5)).StayersMerge);
        var one = Known(1, [.. Clusters.Slots()]);
        Assert.Null(three.Step(three.Nothing() with { Knowing = one, Merged = one }));
        var next = three.Step(
            three.Nothing() with
            {
                Merged = new Dictionary<NodeId, SlotSet> { [Moving.Id(1)] = SlotSet.All(), [Moving.Id(2)] = new([new Slot(5)]) },
            }
        );
        Assert.Equal([new Slot(5)], next!.SlotsIn(MoveStage.ReadNew));
    }

    [Fact]
    public void A_leaving_member_drops_out_once_it_reports_no_data()
    {
        var next = Clusters.Topology(Clusters.Of(4)).After(new TopologyChange.Leave(Moving.Id(4)));
        var nobody = new HashSet<NodeId>();
        while (next.Step(next.AllDone() with { Emptied = nobody }) is { } after)
        {
            next = after;
        }

        Assert.Equal((4, true), (next.Members.Length, next.IsSettled));
        Assert.Null(
            next.Step(
                next.Nothing() with
                {
                    AsOf = next.Epoch with { Number = 1 },
                    Emptied = new HashSet<NodeId> { Moving.Id(4) },
                }
            )
        );
        next = next.Step(
            next.Nothing() with
            {
                Emptied = new HashSet<NodeId> { Moving.Id(1), Moving.Id(4) },
            }
        )!;
        Assert.Equal((3, MemberExit.Left), (next.Members.Length, next.FormerMember(Moving.Id(4))!.Value.Exit));
    }

    [Fact]
    public void A_leaving_member_that_still_owns_slots_does_not_drop_out()
    {
        var next = Clusters.Topology(Clusters.Of(4)).After(new TopologyChange.Leave(Moving.Id(4)));
        next = next.Step(next.Nothing() with { Emptied = new HashSet<NodeId> { Moving.Id(4) } })!;
        Assert.Equal(4, next.Members.Length);
    }

    [Theory]
    [InlineData(2)]
    [InlineData(3)]
    public void A_leaving_voter_drops_out_only_when_the_next_voters_have_the_log(int voters)
    {
        var topology = Clusters.Topology(Clusters.Of(4)).FoundedAt(ClusterLevel.Newest);
        var first = new Electorate(Generation: 1, VoterGroup.MajorityOf([.. Enumerable.Range(1, voters).Select(Moving.Id)]));
        var next = topology.With(first).After(new TopologyChange.Leave(Moving.Id(1)));
        while (next.Step(next.AllDone()) is { } after)
        {
            next = after;
        }

        Assert.Equal((4, true), (next.Members.Length, next.IsSettled));

        var second = VoterChoice.Next(first, VoterChoice.Wanted(next, first.Voters.Members));
        next = next.With(second);
        Assert.Null(next.Step(next.AllDone()));

        next = next.With(second with { Former = [] });
        Assert.Equal(MemberExit.Left, next.Step(next.AllDone())!.FormerMember(Moving.Id(1))!.Value.Exit);
    }

    [Fact]
    public void A_move_that_leads_away_from_a_new_goal_is_called_off_and_begun_towards_it()
    {
        var next = Clusters.Topology(Clusters.Of(4)).After(new TopologyChange.Join(Moving.Newcomer(5)));
        next = next.Step(next.Nothing())!.After(new TopologyChange.Reweigh(Moving.Id(1), 6));
        var elsewhere = next.SlotsIn(MoveStage.ReadOld)
            .Where(slot => next.GoalOf(slot).Length > 0 && !next.GoalOf(slot).Contains(Moving.Id(5)))
            .ToArray();
        Assert.NotEmpty(elsewhere);
        var after = next.Step(next.Nothing())!;
        Assert.All(elsewhere, slot => Assert.DoesNotContain(Moving.Id(5), after.HoldersOf(slot)));
    }

    [Fact]
    public void A_moving_slot_settles_at_once_if_its_old_owners_become_the_goal_again()
    {
        var next = Clusters.Topology(Clusters.Of(4)).After(new TopologyChange.Join(Moving.Newcomer(5, weight: 4)));
        next = next.Step(next.Nothing())!.After(new TopologyChange.Reweigh(Moving.Id(5), 1));
        var back = next.SlotsIn(MoveStage.ReadOld).Where(slot => next.GoalOf(slot).SequenceEqual(next.OwnersOf(slot))).ToArray();
        Assert.NotEmpty(back);
        var after = next.Step(next.Nothing())!;
        Assert.All(back, slot => Assert.Equal((MoveStage.Settled, 0), (after.StageOf(slot), after.GoalOf(slot).Length)));
    }

    private static int[] Ids(string text) => [.. text.Split(' ').Select(int.Parse)];

    private static Dictionary<NodeId, SlotSet> Known(int id, params Slot[] slots) => new() { [Moving.Id(id)] = new SlotSet(slots) };
}
