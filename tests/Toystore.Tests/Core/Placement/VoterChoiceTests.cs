using Toystore.Core.Placement;

namespace Toystore.Tests.Core.Placement;

/// <summary>When the removal of voters may have lost committed entries.</summary>
public sealed class VoterChoiceTests
{
    [Theory]
    [InlineData(3, 2, false)]
    [InlineData(3, 1, true)]
    [InlineData(5, 3, false)]
    [InlineData(5, 2, true)]
    public void Removals_without_an_election_in_between_add_up(int voters, int survivors, bool isBroken)
    {
        var electorate = VoterChoice.First(TopologyOf(voters));
        for (var members = voters - 1; members >= survivors; members--)
        {
            electorate = VoterChoice.WithoutRemoved(electorate, TopologyOf(members));
        }

        Assert.Equal(isBroken ? electorate.Generation : 0, electorate.UnbrokenSince);
    }

    [Fact]
    public void Removals_with_an_election_in_between_lose_nothing()
    {
        var elected = VoterChoice.WithoutRemoved(VoterChoice.First(TopologyOf(3)), TopologyOf(2)) with { Former = [] };

        Assert.Equal(0UL, VoterChoice.WithoutRemoved(elected, TopologyOf(1)).UnbrokenSince);
    }

    private static Topology TopologyOf(int members) => Clusters.Topology(Clusters.Of(members));
}
