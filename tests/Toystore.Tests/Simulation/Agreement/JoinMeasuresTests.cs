using Toystore.Simulation.Agreement;

namespace Toystore.Tests.Simulation.Agreement;

/// <summary>How a topology spreads among 100 members. <c>--topology</c> measures it with 1,000.</summary>
public sealed class JoinMeasuresTests
{
    [Fact]
    [Slow]
    public void A_new_topology_spreads_quickly_without_any_member_sending_it_to_all()
    {
        var figures = JoinMeasures.Join(seed: 1, members: 100, new JoinTrouble("quiet"));
        Assert.InRange(figures.All, TimeSpan.FromMilliseconds(1), TimeSpan.FromSeconds(2));

        // A join takes two topologies: one adds the member, and one records its disk.
        Assert.InRange(figures.Bytes, figures.Document * 0.5, figures.Document * 3.0);
        Assert.InRange(figures.BytesMax, figures.Document, figures.Document * 35L);
    }

    [Fact]
    [Slow]
    public void A_new_topology_spreads_despite_dead_members_and_packet_loss()
    {
        var trouble = new JoinTrouble("bad")
        {
            Down = 0.05,
            Loss = 0.05,
            Latency = TimeSpan.FromMilliseconds(100),
        };
        Assert.InRange(JoinMeasures.Join(seed: 2, members: 100, trouble).All, TimeSpan.FromMilliseconds(100), TimeSpan.FromSeconds(30));
    }
}
