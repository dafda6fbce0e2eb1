using Toystore.Simulation.Worlds;

namespace Toystore.Simulation.Workloads;

/// <content>A majority of acceptors is lost, so an operator forces a new lineage and removes the lost members.</content>
internal sealed partial class Reshaping
{
    // The survivors of each slot must have every acknowledged write, and at least N members must remain, unless there were fewer before.
    private bool MayLose(List<SimulatedNode> present, List<SimulatedNode> most) =>
        !_isLosing
        && most.Count > 0
        && present.Count > most.Count
        && (present.Count < Now.Quorums.Copies || present.Count - most.Count + world.Shape.Joiners - _joined >= Now.Quorums.Copies)
        && Now.Quorums.ForOwners(Math.Min(present.Count, Now.Quorums.Copies)).Writes > most.Count
        && !world.Nodes.Exists(node => node.HasLostDisk)
        && Now.IsSettled;

    private async Task LoseAcceptorsAsync(List<SimulatedNode> lost)
    {
        _isLosing = true;
        foreach (var node in lost)
        {
            node.Hold();
            node.Kill(powerLoss: chance.Hits(0.5));
        }

        await world.Loop.PassAsync(chance.Exponential(TimeSpan.FromSeconds(2)));
        await ForceAsync(lost);
        foreach (var node in lost)
        {
            // They count in the same slots: what moves because of the first waits until the others are given up as well.
            var successor = NextJoiner();
            while (!_isOver && !await GiveUpAsync(node, successor))
            {
                await world.Loop.PassAsync(Pause);
            }

            if (successor is not null)
            {
                await LetStartAsync(successor);
            }
        }

        await UntilSettledAsync();
    }

    private Task<bool> GiveUpAsync(SimulatedNode node, SimulatedNode? successor)
    {
        var change = successor is null
            ? new ClusterChange("remove", node.Id.ToString())
            : new ClusterChange("replace", node.Id.ToString())
            {
                By = successor.Id.ToString(),
                Peer = successor.Address,
                Lost = true,
            };
        return OrderAsync(new ChangeOrder([change]) { CrowdedZones = true, StoppedForGood = true });
    }

    // As the manual has it (docs/operations.md): the newest topology that is shown; and the same order again until all have heard.
    private async Task ForceAsync(List<SimulatedNode> lost)
    {
        string[] names = [.. lost.Select(node => node.Id.ToString())];
        string? epoch = null;
        while (!_isOver)
        {
            var there = world.Nodes.Where(node => node.IsUp).ToList();
            if (there.Count > 0 && chance.Pick(there) is { Life: { } life, Running.ClusterTopology: { } clusterTopology } through)
            {
                var shown = await life.RunAsync<TopologyReport?>(async () => await clusterTopology.TopologyAsync(), whenGone: null);
                if (epoch is null || LineageOf(shown?.Epoch) == LineageOf(epoch))
                {
                    epoch = shown?.Epoch ?? epoch;
                }

                var report = epoch is null
                    ? null
                    : await life.RunAsync<ForceReport?>(
                        async () => await clusterTopology.ForceTopologyAsync(new ForceOrder(epoch, names)),
                        whenGone: null
                    );
                world.Trace.Note(
                    "op",
                    $"force {epoch} without {string.Join(", ", names)} through {through.Id}: {report?.Summary ?? "the connection broke"}"
                );
                if (report is { Done: true })
                {
                    return;
                }
            }

            await world.Loop.PassAsync(chance.Exponential(TimeSpan.FromSeconds(1)));
        }
    }

    private static string? LineageOf(string? epoch) => epoch?.Split('.')[0];
}
