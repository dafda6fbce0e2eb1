using Toystore.Core.Placement;
using Toystore.Core.Quorum;
using Toystore.Node.Cluster;
using Toystore.Node.Quorum;
using Toystore.Tests.Core.Placement;

namespace Toystore.Tests.Node.Quorum;

public sealed class OwnersNeededTests
{
    private static readonly Topology Settled = Clusters.Topology(Clusters.Of(4));
    private static readonly Topology Moving = Begin(Settled);
    private static readonly Slot Slot = Moving.SlotsIn(MoveStage.ReadOld)[0];

    [Theory]
    [InlineData(null, false, 2)]
    [InlineData(1, false, 1)]
    [InlineData(1, true, 2)]
    [InlineData(3, true, 3)]
    [InlineData(9, false, 3)]
    public void A_settled_slot_has_one_set_of_owners(int? asked, bool isStrict, int needed)
    {
        var owners = OwnersNeeded.Of(Snapshot(Settled), Slot, asked, isStrict);
        Assert.Equal((3, needed, 0, 0), (owners.Old.Count, owners.OfOld, owners.New.Count, owners.OfNew));
        Assert.Equal(needed, owners.Most);
    }

    [Fact]
    public void A_moving_slot_needs_W_owners_of_each_set()
    {
        var owners = OwnersNeeded.Of(Snapshot(Moving), Slot);
        Assert.Equal((3, 2, 3, 2), (owners.Old.Count, owners.OfOld, owners.New.Count, owners.OfNew));
        Assert.Equal(2, (owners.Old & owners.New).Count);
        Assert.Equal(OwnerSet.First(4), owners.Old | owners.New);
    }

    // Positions 0 and 1 are in both sets, 2 and 3 are in the old one, 4 and 5 in the new one; two of each are needed.
    [Theory]
    [InlineData(2, new int[0])]
    [InlineData(1, new[] { 0 })]
    [InlineData(0, new[] { 0, 1 })]
    [InlineData(2, new[] { 2 })]
    [InlineData(2, new[] { 2, 3 })]
    [InlineData(1, new[] { 2, 4 })]
    [InlineData(0, new[] { 2, 3, 4, 5 })]
    [InlineData(1, new[] { 0, 2, 3 })]
    public void Missing_is_the_fewest_members_that_complete_both_quorums(int missing, int[] there)
    {
        var needed = new OwnersNeeded(Set(0, 1, 2, 3), 2, Set(0, 1, 4, 5), 2);
        Assert.Equal(missing, needed.Missing(Set(there)));
    }

    [Fact]
    public void Missing_is_the_shortfall_from_W_for_a_settled_slot()
    {
        Assert.Equal(1, OwnersNeeded.Any(3, 2).Missing(Set(1)));
        Assert.Equal(0, OwnersNeeded.Any(3, 2).Missing(Set(0, 1, 2)));
    }

    private static Topology Begin(Topology settled)
    {
        var wanted = settled.After(new TopologyChange.Leave(settled.Members[0].Id));
        return wanted.Step(wanted.Nothing())!;
    }

    private static ClusterSnapshot Snapshot(Topology topology) => new(topology.Members[0].Id, topology, new Ring(topology));

    private static OwnerSet Set(params int[] owners)
    {
        var set = default(OwnerSet);
        foreach (var owner in owners)
        {
            set.Add(owner);
        }

        return set;
    }
}
