using Toystore.Core.Placement;
using Toystore.Node.Changes;
using Toystore.Tests.Core.Placement;

namespace Toystore.Tests.Node.Changes;

public sealed class MovesLeftTests
{
    [Fact]
    public void The_copies_still_to_be_made_fall_to_none_while_a_member_joins()
    {
        var topology = Clusters.Topology(Clusters.Of(4)).After(new TopologyChange.Join(Moving.Newcomer(5)));
        var before = new MovesLeft(topology);
        Assert.Equal((9830, (0, 9830, 0)), (before.Copies, before.Of(Moving.Id(5))));
        while (topology.Step(topology.AllDone(), new MoveLimits(500, 2000)) is { } next)
        {
            topology = next;
            var now = new MovesLeft(topology);
            Assert.InRange(now.Copies, 0, before.Copies);
            Assert.Equal(9830, now.Of(Moving.Id(5)).Has + now.Of(Moving.Id(5)).Gains);
            before = now;
        }

        Assert.Equal((0, (9830, 0, 0)), (before.Copies, before.Of(Moving.Id(5))));
    }

    [Fact]
    public void A_moving_copy_counts_for_its_new_owner_only_once_it_answers_reads()
    {
        var topology = Clusters.Topology(Clusters.Of(4)).After(new TopologyChange.Join(Moving.Newcomer(5)));
        topology = topology.Step(topology.Nothing())!;
        Assert.Equal((9830, 0), (topology.SlotsIn(MoveStage.ReadOld).Length, new MovesLeft(topology).Of(Moving.Id(5)).Has));
        topology = topology.Step(topology.AllDone())!;
        Assert.Equal(9830, topology.SlotsIn(MoveStage.ReadNew).Length);
        var moves = new MovesLeft(topology);
        Assert.Equal((0, 9830), (moves.Copies, moves.Of(Moving.Id(5)).Has));
        Assert.Equal(9830, Enumerable.Range(1, 4).Sum(id => moves.Of(Moving.Id(id)).Gives));
    }
}
