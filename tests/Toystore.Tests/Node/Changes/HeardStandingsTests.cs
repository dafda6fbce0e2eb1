using Toystore.Core;
using Toystore.Core.Healing;
using Toystore.Core.Placement;
using Toystore.Node.Changes;
using Toystore.Tests.Core.Placement;

namespace Toystore.Tests.Node.Changes;

public sealed class HeardStandingsTests
{
    private static readonly NodeId Newcomer = new(4);
    private static readonly Topology Planned = Clusters.Topology(Clusters.Of(3)).After(new TopologyChange.Join(Moving.Newcomer(4)));
    private static readonly Topology Begun = Planned.Step(Planned.Nothing(), new MoveLimits(100, 100))!;
    private static readonly Topology BegunMore = Begun.Step(Begun.Nothing(), new MoveLimits(150, 150))!;

    [Fact]
    public void A_report_under_an_older_topology_does_not_count_for_slots_changed_since()
    {
        var facts = new HeardStandings().FactsFor(BegunMore, Said(Newcomer, Begun));
        Assert.Equal(Slot.Count - 50, facts.Knowing[Newcomer].Count);
        Assert.DoesNotContain(facts.Knowing[Newcomer].ToArray(), slot => BegunMore.SinceOf(slot) > Begun.Epoch.Number);
        Assert.Equal(Slot.Count, new HeardStandings().FactsFor(BegunMore, Said(Newcomer, BegunMore)).Knowing[Newcomer].Count);
    }

    [Fact]
    public void What_was_acknowledged_once_counts_for_ever_in_one_lineage()
    {
        var heard = new HeardStandings();
        heard.FactsFor(BegunMore, Said(Newcomer, BegunMore));
        heard.FactsFor(BegunMore, Said(Newcomer, Begun));
        var facts = heard.FactsFor(BegunMore, new Dictionary<NodeId, MoveStanding>());
        Assert.Equal(BegunMore.Epoch.Number, facts.Acknowledged[Newcomer]);
        Assert.Empty(facts.Knowing);
        Assert.Empty(heard.FactsFor(BegunMore.Forced(7), Said(Newcomer, BegunMore)).Acknowledged);
    }

    [Fact]
    public void A_silent_or_full_member_counts_as_away()
    {
        var said = Said(Newcomer, Begun);
        said.Add(new NodeId(1), said[Newcomer] with { HasRoom = false });
        Assert.Equal([new NodeId(1), new NodeId(2), new NodeId(3)], new HeardStandings().FactsFor(Begun, said).Away.Order());
    }

    [Fact]
    public void A_member_with_an_older_topology_may_still_have_something_to_give_away()
    {
        Assert.Equal([Newcomer], new HeardStandings().FactsFor(Begun, Said(Newcomer, Begun)).Emptied);
        Assert.Empty(new HeardStandings().FactsFor(BegunMore, Said(Newcomer, Begun)).Emptied);
    }

    [Theory]
    [InlineData(0, 4096)]
    [InlineData(100_000, 4096)]
    [InlineData(1 << 20, 512)]
    [InlineData(1L << 40, 128)]
    public void The_larger_slots_are_the_fewer_move_at_a_time(long bytesEach, int perMember) =>
        Assert.Equal(new MoveLimits(perMember, 32 * perMember), MoveLimits.ForSlotsOf(bytesEach));

    [Fact]
    public void The_summary_of_a_step_counts_the_slots_in_each_stage()
    {
        Assert.Equal("100 slots begin to move. 12288 are left.", MoveSteps.Between(Planned, Begun).ToString());
        var read = Begun.Step(Begun.AllDone(), new MoveLimits(1, 1))!;
        Assert.Equal(
            "1 slot begins to move, 100 are read from their new owners. 12288 are left.",
            MoveSteps.Between(Begun, read).ToString()
        );
        Assert.Equal(
            "1 slot is read from its new owners, 100 have moved. 12188 are left.",
            MoveSteps.Between(read, read.Step(read.AllDone(), new MoveLimits(0, 0))!).ToString()
        );
    }

    private static Dictionary<NodeId, MoveStanding> Said(NodeId member, Topology under) =>
        new() { [member] = new MoveStanding(under.Epoch, SlotSet.All(), SlotSet.All(), IsEmptied: true, HasRoom: true) };
}
