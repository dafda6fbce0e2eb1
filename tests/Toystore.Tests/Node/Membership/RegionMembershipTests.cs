using Toystore.Core.Membership;
using Toystore.Node;
using Toystore.Node.Peers;
using Toystore.Simulation.Worlds;
using Toystore.Tests.Node.Worlds;

namespace Toystore.Tests.Node.Membership;

/// <summary>Failure detection and peer links between two regions, at a round trip of 150 ms. West is the smaller one.</summary>
public sealed class RegionMembershipTests
{
    private static readonly RegionPlan Plan = new(4, 3) { Delay = TimeSpan.FromMilliseconds(75) };

    [Theory]
    [InlineData(NetworkKind.Lan)]
    [InlineData(NetworkKind.Local)]
    public void Distance_alone_makes_nobody_a_suspect(NetworkKind network) => Run(network, async world =>
        {
            await WatchAsync(world, seconds: 60, () => Assert.True(AreTogether(world)));
            Assert.All(world.Nodes, static node =>
                Assert.Equal(0, node.Engine!.Membership!.Read(static figures => figures.Counts.ProbesRelayed, -1))
            );
        });

    [Theory]
    [InlineData(NetworkKind.Lan)]
    [InlineData(NetworkKind.Local)]
    [FullCheck]
    public void No_cut_makes_a_node_declare_a_member_of_its_own_region_dead(NetworkKind network) => Run(network, async world =>
        {
            // These cuts end while the news of deaths is still spreading.
            for (var seconds = 8; seconds <= 36; seconds += 2)
            {
                world.Cut("east", "west");
                await WatchAsync(world, seconds, NeighboursLive);
                world.Network.Calm();
                await WatchAsync(world, seconds: 25, NeighboursLive);
                Assert.True(AreTogether(world));
            }

            void NeighboursLive() => Assert.DoesNotContain(MemberState.Dead, States(world, areNear: true));
        });

    [Theory]
    [InlineData(NetworkKind.Lan)]
    [InlineData(NetworkKind.Local)]
    [Slow]
    public void Regions_notice_a_cut_and_find_each_other_after_a_long_one(NetworkKind network) => Run(network, async world =>
        {
            world.Cut("east", "west");
            await world.UntilAsync(() => States(world, areNear: false).All(static state => state == MemberState.Dead));
            await world.Loop.PassAsync(TimeSpan.FromMinutes(5));
            Assert.All(States(world, areNear: true), static state => Assert.Equal(MemberState.Alive, state));
            world.Network.Calm();
            await world.Loop.PassAsync(TimeSpan.FromSeconds(20));
            Assert.True(AreTogether(world));
        });

    private static void Run(NetworkKind network, Func<World, Task> scenario) =>
        RegionWorld.Run(Plan, scenario, prepare: world => world.Options.Network = network);

    private static async Task WatchAsync(World world, int seconds, Action check)
    {
        for (var step = 0; step < seconds * 20; step++)
        {
            await world.Loop.PassAsync(TimeSpan.FromMilliseconds(50));
            check();
        }
    }

    private static bool AreTogether(World world) =>
        world.Nodes.TrueForAll(node =>
            world.Nodes.TrueForAll(other =>
                other == node
                || (
                    StateOf(node, other) == MemberState.Alive
                    && node.Engine!.Peers.Health(other.Id).State is PeerState.Up or PeerState.Unknown
                )
            )
        );

    private static IEnumerable<MemberState?> States(World world, bool areNear) =>
        from node in world.Nodes
        from other in world.Nodes
        where node.Engine!.Snapshot.IsNear(other.Id) == areNear
        select StateOf(node, other);

    private static MemberState? StateOf(SimulatedNode node, SimulatedNode other) => node.Engine!.Membership!.VerdictOf(other.Id)?.State;
}
