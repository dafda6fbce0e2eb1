using Toystore.Core;
using Toystore.Core.Healing;
using Toystore.Core.Placement;
using Toystore.Tests.Core.Placement;

namespace Toystore.Tests.Core.Healing;

/// <summary>
/// Rules 9 and 10 of docs/protocols/regions.md. "w2" is the slot's second owner in west, and a source with "?" has lost data itself. North
/// is a witness. In each row, the last source is the first one that makes the merges enough.
/// </summary>
public sealed class RefillingRegionsTests
{
    private static readonly Slot First = new(0);

    [Theory]
    [InlineData("east", "e1", "w1 w2 w3 e2 e3")]
    [InlineData("east", "w1", "w2 w3")]
    [InlineData("east", "w1", "e1 e2 e3 w2 w3")]
    [InlineData("east", "n1", "w1 w2 e1 e2")]
    [InlineData("east west", "w1", "w2 w3 e3 e1")]
    [InlineData("east west", "w1", "e1 e2 w2 w3")]
    [InlineData("east west north", "w1", "w2 w3 e1 e2 n1")]
    [InlineData("east", "w1", "w2? w3? e1 e2 e3 n1")]
    public void An_owner_refills_from_each_of_its_groups_or_from_all_regions(string voting, string self, string sources)
    {
        var founded = Found(voting);
        var refilling = new Refilling(new Ring(founded), IdOf(founded, self), new SlotSet([First]));
        AssertLastEnds(refilling.Lacking, refilling, founded, sources);
    }

    [Theory]
    [InlineData("east", "west", "w1", "w2 w3 e1 e2")]
    [InlineData("east", "east west", "w2", "e1? e2 e3")]
    [InlineData("east west", "west", "w3", "e3 w1 w2")]
    public void A_new_voter_merges_from_two_old_ones(string voting, string then, string self, string sources) =>
        AssertMerges(Found(voting), new TopologyChange.SetVoters(then.Split(' ')), self, sources);

    [Theory]
    [InlineData("east", "w1", "w2 w3 n1")]
    [InlineData("east west", "w3", "w1 w2")]
    [InlineData("east west north", "w2", "w1 n1")]
    public void After_the_loss_of_east_a_new_voter_merges_from_the_owners_that_are_left(string voting, string self, string sources) =>
        AssertMerges(Found(voting), new TopologyChange.RemoveRegion("east", IsLost: true), self, sources);

    [Fact]
    public void The_voters_merge_the_local_writes_of_a_region_that_leaves() =>
        AssertMerges(Found("east"), new TopologyChange.RemoveRegion("west", IsLost: false), "e1", "e2 e3 w1 w2");

    private static void AssertMerges(Topology founded, TopologyChange change, string self, string sources)
    {
        var planned = founded.After(ChangeConsent.LostWrites | ChangeConsent.StoppedForGood, change);
        var refilling = new Refilling(new Ring(planned.Advance(planned.Nothing(), Moving.NoLimits)!), IdOf(founded, self), new SlotSet());
        AssertLastEnds(refilling.Staying, refilling, founded, sources);
        Assert.True(refilling.Stayed.Contains(First));
    }

    private static void AssertLastEnds(SlotSet waiting, Refilling refilling, Topology founded, string sources)
    {
        foreach (var source in sources.Split(' '))
        {
            Assert.True(waiting.Contains(First), $"{source} was not needed.");
            refilling.Merged(IdOf(founded, source), First, knew: !source.EndsWith('?'), hasStood: true);
        }

        Assert.False(waiting.Contains(First));
    }

    private static NodeId IdOf(Topology topology, string name) =>
        topology.OwnersOf(First).Where(owner => topology.RegionOf(owner)![0] == name[0]).ElementAt(name[1] - '1');

    private static Topology Found(string voting)
    {
        Region[] regions = [new("east"), new("west"), new("north", IsWitness: true)];
        Member[] members = [.. Clusters.Of(7).Select((member, index) => member with { Region = regions[index / 3].Name })];
        return Topology.Found(Clusters.Id, members, Quorums.Default, [], new RegionLayout(regions, voting.Split(' '), []));
    }
}
