using Toystore.Core.Placement;
using Toystore.Node.Voting;

namespace Toystore.Tests.Node.Voting;

public sealed class SlotDemandTests
{
    [Theory]
    [InlineData(255, 1, 1, 0, 0)]
    [InlineData(256, 1, 1, 0, 1)]
    [InlineData(600, 1, 1, 0, 2)]
    [InlineData(16, 100, 100, 0, 1)]
    [InlineData(10, 1000, 1000, 0, 0)] // a few large scripts
    [InlineData(1000, 5, 0, 0, 0)] // the same slots again and again
    [InlineData(1000, 1, 1, 1, 0)] // a slow program
    public void Demand_is_high_only_if_many_claims_bring_new_slots_in_a_short_time(int claims, int slots, int step, int seconds, int times)
    {
        var time = new FakeTimeProvider();
        var demand = new SlotDemand(256, time);
        var high = 0;
        for (var claim = 0; claim < claims; claim++)
        {
            high += demand.Add(Enumerable.Range(claim * step, slots).Select(static index => new Slot((ushort)index))) ? 1 : 0;
            time.Advance(TimeSpan.FromSeconds(seconds));
        }

        Assert.Equal(times, high);
    }
}
