using Toystore.Node.Peers;

namespace Toystore.Tests.Simulation.Network;

/// <summary>A member whose port has been closed for a while starts again.</summary>
public sealed class FirstMemberTests
{
    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void A_node_that_has_joined_greets_the_first_member_as_soon_as_that_listens(int seed)
    {
        var world = new PeerWorld((ulong)seed) { Options = static options => options with { WatchesFirstMember = true } };
        world.Loop.Run(async () =>
        {
            var second = await world.StartAsync(2);
            await second.AskAsync(1, PeerWorld.Digest('a'));
            await world.Loop.PassAsync(TimeSpan.FromSeconds(10));
            await world.StartAsync(1);
            await world.Loop.PassAsync(TimeSpan.FromMilliseconds(70));
            Assert.Equal(PeerState.Up, second.Network.Peers.Health(PeerWorld.Id(1)).State);
        });
    }
}
