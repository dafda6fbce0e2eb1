using Toystore.Core;
using Toystore.Core.Placement;

namespace Toystore.Tests.Core.Placement;

/// <summary>Few owner sets: in a new cluster, after joins, and after a relayout.</summary>
public sealed class LayoutTests(ITestOutputHelper output)
{
    private static readonly TopologyChange[] Relayout = [new TopologyChange.Relayout()];

    public static TheoryData<int, int, bool> Sizes() =>
        new(
            from members in new[] { 4, 5, 9, 10, 27, 100 }
            from zones in new[] { 1, 3, 4 }
            from weighted in new[] { false, true }
            select (members, zones, weighted)
        );

    [Theory]
    [MemberData(nameof(Sizes))]
    public void A_layout_has_about_a_set_for_each_member_with_even_loads_and_copies_in_different_zones(int count, int zones, bool weighted)
    {
        var members = Clusters.Of(count, zones, weighted);
        foreach (var previous in new[] { null, Allocator.Allocate(members, 3) })
        {
            var table = Allocator.LayOut(members, 3, previous);
            Assert.InRange(OwnerSets.Of(table).Count, 1, count + zones + 3);
            AssertEven(members, table);
            AllocatorTests.AssertSpread(members, table, copies: 3);
        }
    }

    [Theory]
    [InlineData("a1 a1 a1 b1 b1 b1", 3)]
    [InlineData("a1 a1 a1 a1 a1 b1", 3)]
    [InlineData("a4 a1 a1 b2 b1 c1", 5)]
    [InlineData("a1000 b1 c1 d1 e1", 3)]
    [InlineData("a1 a2 b3 c1 d1 d1 e5", 2)]
    [InlineData("a1 b2 c3", 1)]
    public void A_layout_keeps_the_limits_of_zones_and_the_shares_of_unequal_members(string text, int copies)
    {
        var members = Clusters.Parse(text);
        var zones = ZoneMap.Create(members, copies);
        var table = Allocator.LayOut(members, copies, previous: null);
        AssertEven(members, table, copies);
        foreach (
            var (set, zone) in OwnerSets.Of(table).SelectMany(_ => Enumerable.Range(0, zones.Count), static (set, zone) => (set, zone))
        )
        {
            Assert.InRange(set.Owners.Count(owner => zones.Of(owner) == zone), zones.Fewest[zone], zones.Most[zone]);
        }
    }

    [Theory]
    [InlineData(9, 1)]
    [InlineData(9, 3)]
    [InlineData(27, 3)]
    [InlineData(30, 1)]
    public void Equal_members_of_a_new_cluster_share_slots_with_two_others_each(int count, int zones)
    {
        var sets = OwnerSets.Of(Clusters.Topology(Clusters.Of(count, zones)).LaidOut().Owners);
        var pairs = sets.SelectMany(static set => from one in set.Owners from other in set.Owners where one < other select (one, other));
        Assert.Equal((count / 3, count), (sets.Count, pairs.Distinct().Count()));
    }

    [Theory]
    [InlineData(100, 1, 40)]
    [InlineData(1000, 3, 400)]
    public void A_large_new_cluster_has_fewer_sets_than_members(int count, int zones, int setsMax)
    {
        var table = Allocator.LayOut(Clusters.Of(count, zones), 3, previous: null);
        output.WriteLine($"{OwnerSets.Of(table).Count} sets");
        Assert.InRange(OwnerSets.Of(table).Count, count / 3, setsMax);
    }

    // The console's Play page needs a counter whose majority is on the larger side, wherever the row of five nodes is cut.
    [Fact]
    public void The_tag_of_the_Play_page_belongs_to_the_first_the_middle_and_the_last_of_five_members()
    {
        var owners = Clusters.Topology(Clusters.Of(5)).LaidOut().Owners.OwnersOf(Slot.Of("play:{shop}:counter"));
        Assert.Equal("n1 n3 n5", string.Join(' ', owners.Order()));
    }

    [Fact]
    public void The_two_other_owners_share_the_slots_of_a_failed_leader()
    {
        var table = Allocator.LayOut(Clusters.Of(9), 3, previous: null);
        var led = Clusters.Slots().Select(table.OwnersOf).Where(static owners => owners[0] == new NodeId(1));
        var seconds = led.CountBy(static owners => owners[1]).ToList();
        Assert.Equal(2, seconds.Count);
        Assert.All(seconds, static second => Assert.InRange(second.Value, 900, 920));
    }

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    [InlineData(4)]
    public void A_small_cluster_is_founded_as_in_every_release(int count)
    {
        var founded = Clusters.Topology(Clusters.Of(count));
        Assert.Same(founded, founded.LaidOut());
        Assert.IsType<ChangeOutcome.InAlready>(founded.Change(Relayout));
    }

    [Theory]
    [InlineData(9, 1, 28)]
    [InlineData(9, 3, 34)]
    [InlineData(27, 1, 307)]
    public void Members_that_join_one_by_one_add_at_most_a_set_for_each_member_that_gives(int count, int zones, int setsMax)
    {
        var table = Allocator.Allocate(Clusters.Of(3, zones), 3);
        for (var size = 4; size <= count; size++)
        {
            var members = Clusters.Of(size, zones);
            var next = Allocator.Allocate(members, 3, table);
            Assert.InRange(AllocatorMoveTests.Moved(table, next), 1, 1.05 * AllocatorMoveTests.LeastPossible(members, table));
            table = next;
        }

        output.WriteLine($"{OwnerSets.Of(table).Count} sets");
        Assert.InRange(OwnerSets.Of(table).Count, 1, setsMax);
    }

    [Theory]
    [InlineData(3, 9, 18)]
    [InlineData(9, 12, 24)]
    [InlineData(9, 8, 16)]
    [InlineData(27, 26, 52)]
    public void One_change_of_a_layout_leaves_at_most_two_sets_for_each_member(int from, int to, int setsMax)
    {
        var table = Allocator.Allocate(Clusters.Of(to), 3, Allocator.LayOut(Clusters.Of(from), 3, previous: null));
        output.WriteLine($"{OwnerSets.Of(table).Count} sets");
        Assert.InRange(OwnerSets.Of(table).Count, 1, setsMax);
    }

    [Theory]
    [InlineData(9, 0.43)]
    [InlineData(27, 0.59)]
    public void A_relayout_of_mixed_owners_keeps_the_copies_that_it_can(int count, double share)
    {
        var mixed = Allocator.Allocate(Clusters.Of(count), 3);
        var table = Allocator.LayOut(Clusters.Of(count), 3, mixed);
        var moved = AllocatorMoveTests.Moved(mixed, table) / (double)mixed.Copies;
        Assert.Equal(count / 3, OwnerSets.Of(table).Count);
        Assert.Equal(share, moved, precision: 2);
    }

    [Fact]
    public void A_relayout_after_a_join_keeps_the_sets_that_were_there()
    {
        var laidOut = Allocator.LayOut(Clusters.Of(27, 3), 3, Allocator.Allocate(Clusters.Of(27, 3), 3));
        var grown = Allocator.Allocate(Clusters.Of(30, 3), 3, laidOut);
        var table = Allocator.LayOut(Clusters.Of(30, 3), 3, grown);
        output.WriteLine($"{AllocatorMoveTests.Moved(grown, table)} copies move");
        Assert.Equal(10, OwnerSets.Of(table).Count);
        Assert.InRange(AllocatorMoveTests.Moved(grown, table), 0, grown.Copies / 4);
    }

    [Fact]
    public void A_relayout_only_sets_goals_and_changes_nothing_when_it_is_repeated()
    {
        var mixed = Clusters.Topology(Clusters.Of(9));
        var planned = Assert.IsType<ChangeOutcome.Made>(mixed.Change(Relayout)).Next;
        Assert.Equal((84, 0), (OwnerSets.Of(planned.Owners).Count, planned.MovingCount));
        Assert.InRange(planned.PendingCount, Slot.Count / 2, Slot.Count);
        Assert.IsType<ChangeOutcome.InAlready>(planned.Change(Relayout));
        Assert.IsType<ChangeOutcome.InAlready>(mixed.LaidOut().Change(Relayout));
    }

    [Fact]
    public void A_relayout_beside_a_join_includes_the_new_member()
    {
        var change = Clusters.Topology(Clusters.Of(8)).Change([new TopologyChange.Join(Clusters.Of(9)[8]), .. Relayout]);
        var goals = OwnerSets.Of(Assert.IsType<ChangeOutcome.Made>(change).Next.Goal);
        Assert.Equal(Enumerable.Range(0, 9), goals.SelectMany(static set => set.Owners).Select(static owner => (int)owner).Order());
    }

    private static void AssertEven(Member[] members, OwnerTable table, int copies = 3)
    {
        var loads = table.Loads();
        var led = table.FirstDuties();
        foreach (var (member, share) in members.Zip(Allocator.Shares(members, copies)))
        {
            Assert.InRange(loads[member.Id], 0.98 * share, 1.02 * share);
            Assert.InRange(led[member.Id], (0.98 * share / copies) - 2, (1.02 * share / copies) + 2);
        }
    }
}
