using Toystore.Core.Membership;
using Toystore.Simulation.Membership;
using static Toystore.Tests.Core.Membership.Scene;

namespace Toystore.Tests.Core.Membership;

/// <summary>SWIM in three regions of three members, of which the first is cut off. Packets take up to 75 ms.</summary>
public sealed class RegionSwimTests
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_region_that_is_cut_off_soon_doubts_all_other_members(bool isLocal)
    {
        for (var seed = 1UL; seed <= 12; seed++)
        {
            var world = Cut(seed, isLocal);
            world.Run(Seconds(14));
            Assert.All(world.Members.Take(3), static member => Assert.Equal(3, AliveFor(member)));
        }
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    [Slow]
    public void Regions_find_each_other_after_a_day(bool isLocal)
    {
        var world = Cut(seed: 1, isLocal);
        world.Reported = static (member, happened) =>
            Assert.False(happened is SwimEvent.Died died && AreNear(member, SwimWorld.NumberOf(died.Node)));
        world.Run(TimeSpan.FromDays(1));
        Assert.Equal([6, 6, 6, 3, 3, 3, 3, 3, 3], world.Members.Select(static member => member.Swim!.DeadCount));
        world.Members.ForEach(static member => member.Side = 0);
        world.Run(Seconds(30));
        Assert.All(world.Members, static member => Assert.Equal(9, AliveFor(member)));
    }

    private static SwimWorld Cut(ulong seed, bool isLocal)
    {
        var world = new SwimWorld(seed, isLocal ? SwimOptions.Local : SwimOptions.Lan) { Latency = TimeSpan.FromMilliseconds(75) };
        world.Found(9);
        world.Run(Seconds(30));
        foreach (var (index, member) in world.Members.Index())
        {
            member.Swim!.IsNear = other => AreNear(index, SwimWorld.NumberOf(other));
            member.Side = AreNear(index, 0) ? 1 : 0;
        }

        return world;
    }

    private static bool AreNear(int one, int other) => one / 3 == other / 3;

    private static int AliveFor(SwimMember member) => member.Swim!.View.Members.Count(static other => other.State == MemberState.Alive);
}
