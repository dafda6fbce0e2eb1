using System.Globalization;
using Toystore.Core.Placement;
using Toystore.Simulation.Chances;
using Toystore.Simulation.Faults;
using Toystore.Simulation.Histories;
using Toystore.Simulation.Worlds;

namespace Toystore.Simulation.Workloads;

/// <summary>
/// Promise 5 without the acceptors: while a majority of them is down, every key with enough live owners can still be read and written. Only
/// topology changes wait, and succeed when the acceptors return. If the log has lost its majority too, reads may be refused.
/// </summary>
internal sealed class Standstill(World world, Workload workload, Chance chance)
{
    /// <summary>How long a request may be refused, from when the acceptors are down; and a change, from when they are back.</summary>
    public static readonly TimeSpan Bound = TimeSpan.FromSeconds(20);

    private static readonly TimeSpan WaitTimeout = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(500);

    private History History => world.Oracles.History;

    /// <summary>Takes the acceptors down, tries everything, and lets them come back.</summary>
    public async Task RunAsync()
    {
        var down = world.MostAcceptors(chance.Next(world.Nodes.Count));
        var left = world.Nodes.Where(node => node.IsUp && !down.Contains(node)).ToList();
        if (!world.Shape.FaultKinds.Contains(FaultKind.KillAcceptors) || left.Count == 0)
        {
            return;
        }

        foreach (var node in down)
        {
            node.Hold();
            node.Kill(powerLoss: false);
        }

        var member = world.Ring.Topology.Member(chance.Pick(left).Id)!;
        var order = new ChangeOrder([new ClusterChange("weight", member.Id.ToString()) { Weight = member.Weight == 1 ? 2 : 1 }])
        {
            CrowdedZones = true,
        };
        var changing = ChangeAsync(chance.Pick(left), order);
        foreach (var key in History.Keys.ToList())
        {
            await TryAsync(key, chance.Pick(left), left);
        }

        if (await changing)
        {
            world.Violations.Add(
                FailureKind.Agreement,
                nameof(Standstill),
                $"The weight of {member.Id} was changed while {string.Join(", ", down.Select(node => node.Id))} were down, without whom nothing can be decided."
            );
        }

        down.ForEach(node => node.Release());
        await world.StartAllAsync();
        await UntilAsync(
            () => ChangeAsync(chance.Pick(left), order),
            FailureKind.Convergence,
            $"The weight of {member.Id} cannot be changed, although those who decide are back."
        );
    }

    private async Task TryAsync(KeyHistory key, SimulatedNode through, List<SimulatedNode> left)
    {
        var quorums = key.Quorums;
        var owners = left.Count(node => world.Ring.Owners(Slot.Of(key.Key)).Contains(node.Id));
        var lacksLog =
            through.Engine!.Snapshot.Electorate is { } electorate
            && left.Count(node => electorate.Voters.Members.Contains(node.Id)) < electorate.CommitQuorum;
        if (owners >= quorums.Reads && !lacksLog)
        {
            await UntilAsync(
                () => ReadAsync(key, through.Index),
                FailureKind.Convergence,
                $"{key.Key} cannot be read through {through.Id} while those who decide on the topology are down, and {owners} of its owners are there."
            );
        }

        if (owners >= quorums.Writes)
        {
            await UntilAsync(
                () => WriteAsync(key, through.Index),
                FailureKind.Convergence,
                $"{key.Key} cannot be written through {through.Id} while those who decide on the topology are down, and {owners} of its owners are there."
            );
        }
    }

    private async Task<bool> ReadAsync(KeyHistory key, int through)
    {
        var options = new ReadOptions { Timeout = WaitTimeout };
        var read = History.BeginRead(Operation.LastReader, through, key.Key, options);
        History.End(read, await world.AskAsync<ReadOutcome?>(through, async store => await store.GetAsync(key.Key, options), null));
        return read.IsAnswered;
    }

    private async Task<bool> WriteAsync(KeyHistory key, int through)
    {
        var (name, request) = workload.NewName();
        var options = new WriteOptions { RequestId = request, Timeout = WaitTimeout };
        var payload = History.Payload(name, 0);
        var write = History.BeginWrite(Operation.LastReader, through, key.Key, name, payload, options, seen: null);
        var outcome = await world.AskAsync<WriteOutcome?>(
            through,
            async store => await store.PutAsync(key.Key, new Value(payload), options),
            null
        );
        History.End(write, outcome);
        return outcome is WriteOutcome.Done or WriteOutcome.NotDone { Reason: NotDoneReason.TooManySiblings };
    }

    private async Task<bool> ChangeAsync(SimulatedNode through, ChangeOrder order)
    {
        var report = through is { Life: { } life, Running: { } running }
            ? await life.RunAsync<ChangeReport?>(async () => await running.Changes.ChangeAsync(order), whenGone: null)
            : null;
        world.Trace.Note("op", $"weight {order.Changes[0].Node} through {through.Id}: {report?.Summary ?? "the connection broke"}");
        return report is { Done: true };
    }

    private async Task UntilAsync(Func<Task<bool>> isDone, FailureKind kind, string problem)
    {
        for (var until = world.Loop.Now + Bound.Ticks; !await isDone(); )
        {
            if (world.Loop.Now >= until)
            {
                world.Violations.Add(
                    kind,
                    nameof(Standstill),
                    string.Create(CultureInfo.InvariantCulture, $"For {Bound.TotalSeconds:0} s: {problem}")
                );
                return;
            }

            await world.Loop.PassAsync(Pause);
        }
    }
}
