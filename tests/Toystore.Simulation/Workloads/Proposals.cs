using Toystore.Node.Changes;
using Toystore.Simulation.Chances;
using Toystore.Simulation.Scheduling;
using Toystore.Simulation.Worlds;

namespace Toystore.Simulation.Workloads;

/// <summary>
/// In some runs the topology is changed now and then, at one node or several, amid whatever faults there are: to one with the next number
/// that says the same.
/// </summary>
internal sealed class Proposals(World world, Chance chance)
{
    private static readonly TimeSpan WaitTimeout = TimeSpan.FromSeconds(10);

    private readonly List<Task> _underway = [];

    /// <summary>Changes it until it is over.</summary>
    public async Task RunAsync(Func<bool> isOver)
    {
        // A topology takes more of the processor than all commands on collections, or all races, in a run.
        if (
            !chance.Hits(
                world.Shape is { Order.HasRaces: true } or { HasWrongClock: true } or { Regions: not null } ? 0
                : world.Collections is null ? 0.2
                : 0.02
            )
        )
        {
            return;
        }

        var pause = chance.Between(TimeSpan.FromMilliseconds(50), TimeSpan.FromSeconds(1));
        for (var number = 1; !isOver(); number++)
        {
            await world.Loop.PassAsync(chance.Exponential(pause));
            var node = chance.Pick(world.Nodes);
            if (node is { IsUp: true, Life: { } life, Running: { } running })
            {
                _underway.Add(ChangeAsync(node, life, running.Agreement, FormattableString.Invariant($"Change {number}, by {node.Id}.")));
            }
        }

        await Task.WhenAll(_underway);
    }

    private async Task ChangeAsync(SimulatedNode node, Life life, TopologyAgreement agreement, string what)
    {
        var isDone = await life.RunAsync(
            async () =>
            {
                using var timeout = new CancellationTokenSource(WaitTimeout, node.Clock);
                try
                {
                    var outcome = await agreement.ChangeAsync(
                        what,
                        edition =>
                            edition.Tells(node.Id, what) ? TopologyVerdict.Settled.Instance : new TopologyVerdict.Next(edition.Topology),
                        timeout.Token
                    );
                    return outcome.Problem is null;
                }
                catch (OperationCanceledException)
                {
                    return false;
                }
            },
            whenGone: false
        );
        world.Trace.Note("op", $"{what} {(isDone ? "Done" : "Nobody knows whether it is done")}");
        if (isDone)
        {
            world.Oracles.Changed(what);
        }
    }
}
