using Toystore.Core.Placement;
using Toystore.Node.Changes;
using Toystore.Tests.Core.Placement;

namespace Toystore.Tests.Node.Changes;

public sealed class LastChangeTests
{
    private static readonly Topology Four = Clusters.Topology(Clusters.Of(4));

    [Fact]
    public void A_cluster_that_rests_has_nothing_to_take_back()
    {
        Assert.Contains("nothing to cancel", LastChange.Of(Four).Problem, StringComparison.Ordinal);
        Assert.Contains(
            "nothing to cancel",
            LastChange.Of(Four.After(new TopologyChange.Join(Moving.Newcomer(5))).Finish()).Problem,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public void The_later_of_two_changes_is_the_last()
    {
        var joining = Four.After(new TopologyChange.Join(Moving.Newcomer(5)));
        Assert.Equal([new ClusterChange("leave", "n5")], LastChange.Of(joining).Back);
        Assert.Equal([new ClusterChange("stay", "n1")], LastChange.Of(joining.After(new TopologyChange.Leave(Moving.Id(1)))).Back);
    }

    [Fact]
    public void Cancelling_does_not_undo_a_stay()
    {
        var stayed = Four.After(new TopologyChange.Leave(Moving.Id(1)));
        stayed = stayed.Step(stayed.Nothing(), new MoveLimits(300, 1000))!;
        stayed = stayed.Step(stayed.AllDone(), new MoveLimits(0, 0))!.After(new TopologyChange.Stay(Moving.Id(1)));
        Assert.NotEqual(0, new MovesLeft(stayed).Of(Moving.Id(1)).Gains);
        Assert.Contains("nothing to cancel", LastChange.Of(stayed).Problem, StringComparison.Ordinal);
    }

    [Fact]
    public void A_removal_is_not_taken_back()
    {
        var removed = Four.After(new TopologyChange.Leave(Moving.Id(1))).After(new TopologyChange.Remove(Moving.Id(1)));
        Assert.Contains("cannot be cancelled: n1 was removed in topology 3", LastChange.Of(removed).Problem, StringComparison.Ordinal);
    }
}
