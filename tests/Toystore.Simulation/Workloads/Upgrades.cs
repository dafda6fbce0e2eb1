using System.Globalization;
using Toystore.Core;
using Toystore.Simulation.Chances;
using Toystore.Simulation.Worlds;

namespace Toystore.Simulation.Workloads;

/// <summary>
/// Operators who upgrade a cluster under load: one node after another gets the program of this release, some go back to the one before, and
/// at some moment somebody finishes the upgrade, with members away if need be. What they are told counts: <see cref="Oracles.Levels"/>
/// holds the cluster to it.
/// </summary>
internal sealed class Upgrades(World world, Chance chance)
{
    /// <summary>How long the cluster may take, from when everything works, until all members serve the same topology.</summary>
    public static readonly TimeSpan Bound = TimeSpan.FromSeconds(120);

    // A seed of the release before that nobody had reached yet when others founded the cluster is not let in.
    private static readonly TimeSpan FoundingMax = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(250);

    private bool _isRaised; // somebody was told so; nodes may still have to hear of it
    private bool _isUncertain; // somebody has ordered a level, and has not heard what became of it

    /// <summary>Starts all nodes, each with the program that it has in the beginning, and has them found the cluster.</summary>
    public async Task BeginAsync()
    {
        if (!world.Shape.IsMixed)
        {
            await world.StartAllAsync();
            return;
        }

        world.BeginTrouble();
        var isWhole = chance.Hits(0.6);
        foreach (var node in world.Nodes)
        {
            node.Level = isWhole || chance.Hits(0.5) ? ClusterLevel.First : ClusterLevel.Newest;
        }

        await world.StartAllAsync();
        for (var until = world.Loop.Now + FoundingMax.Ticks; Problem() is not null && world.Loop.Now < until; )
        {
            await world.Loop.PassAsync(Pause);
        }
    }

    /// <summary>Upgrades until it is over.</summary>
    public Task RunAsync(Func<bool> isOver) =>
        world.Shape.IsMixed ? Task.WhenAll(ReplaceAsync(isOver), FinishAsync(isOver)) : Task.CompletedTask;

    /// <summary>
    /// Everything works again: whoever is too old for the cluster is upgraded, and nobody is left in doubt about its level.
    /// </summary>
    public async Task EndAsync()
    {
        if (!world.Shape.IsMixed)
        {
            return;
        }

        var until = world.Loop.Now + Bound.Ticks;
        string? problem = "";
        while (problem is not null && world.Loop.Now < until)
        {
            if (_isUncertain || _isRaised || world.Oracles.Levels.IsRaised)
            {
                foreach (var node in world.Nodes.Where(node => node.Level < ClusterLevel.Newest))
                {
                    await RunOnAsync(node, ClusterLevel.Newest);
                }
            }

            if (_isUncertain)
            {
                await OrderAsync(chance.Pick([ClusterLevel.First, ClusterLevel.Newest]));
            }

            problem =
                _isUncertain && !HasLostRegister() ? "nobody knows its level"
                : _isRaised && world.Nodes.Any(node => node.Level < ClusterLevel.Newest) ? "a node is too old for its level"
                : Problem();
            await world.Loop.PassAsync(Pause);
        }

        if (problem is not null)
        {
            world.Violations.Add(
                FailureKind.Convergence,
                nameof(Upgrades),
                string.Create(
                    CultureInfo.InvariantCulture,
                    $"{Bound.TotalSeconds:0} s after everything was mended the cluster is not upgraded: {problem}."
                )
            );
        }

        world.EndTrouble();
    }

    // Without a majority of the acceptors' disks nothing is decided until the topology is forced, which these operators do not do.
    private bool HasLostRegister() =>
        world.Nodes.Select(node => node.Running?.Agreement.Newest).FirstOrDefault(decree => decree is not null)?.Acceptors.ToArray()
            is { } acceptors
        && 2 * acceptors.Count(acceptor => world.Nodes.Exists(node => node.Id == acceptor.Node && node.HasLostDisk)) > acceptors.Length;

    private string? Problem()
    {
        var members = world.Nodes.Where(node => world.Ring.Topology.Member(node.Id) is not null).ToList();
        return members.Find(node => !node.IsUp) is { } down ? $"{down.Id} does not serve: {down.Running?.Agreement.Problem ?? "no process"}"
            : members.Select(node => node.Engine!.Snapshot.Epoch).Distinct().Count() > 1 ? "members go by different topologies"
            : null;
    }

    private async Task ReplaceAsync(Func<bool> isOver)
    {
        while (true)
        {
            await world.Loop.PassAsync(chance.Exponential(world.Shape.ReplacePause));
            if (isOver())
            {
                return;
            }

            await RunOnAsync(chance.Pick(world.Nodes), chance.Hits(0.8) ? ClusterLevel.Newest : ClusterLevel.First);
        }
    }

    private async Task RunOnAsync(SimulatedNode node, int level)
    {
        if (node.Level == level)
        {
            return;
        }

        node.Hold();
        if (chance.Hits(0.7))
        {
            await node.StopAsync();
        }
        else
        {
            node.Kill(powerLoss: false);
        }

        node.Level = level;
        world.Trace.Note(node.Id.ToString(), level < ClusterLevel.Newest ? "goes back to the release before" : "is upgraded");
        await world.Loop.PassAsync(chance.Exponential(TimeSpan.FromMilliseconds(100)));
        node.Release();
        await node.StartAsync();
    }

    private async Task FinishAsync(Func<bool> isOver)
    {
        await world.Loop.PassAsync(chance.Between(TimeSpan.Zero, world.Shape.Duration / 2));
        while (!isOver())
        {
            // After a raise with an unknown outcome, the operator usually follows the advice to resolve it.
            await OrderAsync(_isUncertain && chance.Hits(0.7) ? ClusterLevel.First : ClusterLevel.Newest);
            await world.Loop.PassAsync(chance.Exponential(TimeSpan.FromMilliseconds(500)));
        }
    }

    private async Task OrderAsync(int level)
    {
        var there = world.Nodes.Where(node => node is { IsUp: true, Life.Level: ClusterLevel.Newest }).ToList();
        if (there.Count == 0 || chance.Pick(there) is not { Life: { } life, Running: { } running } through)
        {
            return;
        }

        var without = chance.Hits(0.5)
            ? world
                .Nodes.Where(node => node is not { IsUp: true, Life.Level: ClusterLevel.Newest })
                .Select(node => node.Id.ToString())
                .ToList()
            : null;
        var levels = world.Oracles.Levels;
        var promise = levels.Promise;
        levels.Promise = level > ClusterLevel.First ? null : promise;
        var report = await life.RunAsync<ChangeReport?>(
            async () =>
                await running.Changes.ChangeAsync(new ChangeOrder([new ClusterChange("level") { Level = level }]) { Without = without }),
            whenGone: null
        );
        var said = report?.Summary ?? "the connection broke";
        world.Trace.Note(
            "op",
            $"level {level} through {through.Id}{(without is { Count: > 0 } ? $" without {string.Join(", ", without)}" : "")}: {said}"
        );
        var isUnknown = report is null || said.Contains("may still be raised", StringComparison.Ordinal);
        _isRaised |= level > ClusterLevel.First && report is { Done: true };
        var mayGoBack = said.Contains("can still go back", StringComparison.Ordinal);
        levels.Promise =
            mayGoBack ? said
            : isUnknown || report!.Done ? null
            : promise;
        _isUncertain = isUnknown || (_isUncertain && !mayGoBack && report is { Done: false });
    }
}
