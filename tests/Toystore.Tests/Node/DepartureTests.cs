using Toystore.Core.Placement;
using Toystore.Node.Changes;
using Toystore.Node.Peers;
using Toystore.Simulation.Worlds;

namespace Toystore.Tests.Node;

/// <summary>Whole nodes in a simulated world, one of which is removed while it runs.</summary>
public sealed class DepartureTests
{
    [Fact]
    public void A_member_that_is_removed_while_it_runs_ends_all_it_does_and_says_why()
    {
        var world = new World(1, new Shape { Members = 4, Settings = new(CommandOrder.All, WithoutMajority.Merge) });
        world.Loop.Run(async () =>
        {
            await world.StartAllAsync();
            await world.Loop.PassAsync(TimeSpan.FromSeconds(5));
            var one = world.Nodes[0];
            var four = world.Nodes[3];
            Assert.Null(four.Running!.Departure);
            var outcome = await one.Life!.RunAsync(
                () =>
                    one.Running!.Agreement.ChangeAsync(
                        "n4 was removed.",
                        edition =>
                            edition.Topology.Change([new TopologyChange.Remove(four.Id)]) is ChangeOutcome.Made(var next)
                                ? new TopologyVerdict.Next(next)
                                : TopologyVerdict.Settled.Instance,
                        CancellationToken.None
                    ),
                null!
            );
            Assert.Null(outcome.Problem);
            await world.Loop.PassAsync(TimeSpan.FromSeconds(10));
            Assert.Contains("n4 was removed from the cluster with topology 2", four.Running!.Departure, StringComparison.Ordinal);
            Assert.Null(four.Engine);
            Assert.Equal(PeerState.Refusing, one.Engine!.Peers.Health(four.Id).State);
            Assert.All(world.Nodes.Take(3), node => Assert.Null(node.Running!.Departure));

            // It can still be stopped, and knows from its disk what it is when it starts again: it never comes up.
            await four.StopAsync();
            var starting = four.StartAsync();
            await world.Loop.PassAsync(TimeSpan.FromSeconds(5));
            Assert.False(starting.IsCompleted);
            Assert.Null(four.Engine);
            Assert.Contains("n4 was removed", four.Running!.Agreement.Problem, StringComparison.Ordinal);
            four.Kill(powerLoss: false);
        });
    }
}
