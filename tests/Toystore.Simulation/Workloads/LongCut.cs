using Toystore.Core;
using Toystore.Simulation.Faults;
using Toystore.Simulation.Histories;
using Toystore.Simulation.Worlds;

namespace Toystore.Simulation.Workloads;

/// <summary>
/// Cuts a region off halfway through the clients' work, and keeps it so beyond all other faults and every timer. Each region must stay
/// writable (regions.md, rule 3), and no member may be removed (rule 12). Keys are deleted meanwhile, whose hints then expire.
/// </summary>
internal sealed class LongCut(World world, FaultDriver faults, Workload workload)
{
    /// <summary>The time that stands for a day: the age limit of hints, and the time after which dead members are removed.</summary>
    public static readonly TimeSpan Day = TimeSpan.FromMinutes(1);

    private static readonly TimeSpan Detection = TimeSpan.FromSeconds(45);
    private static readonly TimeSpan Rest = TimeSpan.FromMinutes(5); // as long as receipts last

    private History History => world.Oracles.History;

    /// <summary>Cuts the region off, and heals it long after <paramref name="otherFaults"/> have ended.</summary>
    public async Task RunAsync(string region, Task otherFaults)
    {
        await world.Loop.PassAsync(world.Shape.Duration / 2);
        await faults.PartitionAsync(world.Regions!.MaskOf(region), async () =>
        {
            await otherFaults;
            await world.Loop.PassAsync(Detection);
            await WriteEverywhereAsync();
            await world.Loop.PassAsync(Rest);
            CheckMembers();
        });
    }

    private async Task WriteEverywhereAsync()
    {
        var chance = world.For("long cut");
        var shopper = new CartClient(world, "cut");
        foreach (var nodes in world.Ring.Groups.Skip(1).Select(ring => world.Regions!.NodesIn(ring.Region!)))
        {
            foreach (var key in workload.Keys)
            {
                Require(await WriteAsync(chance.Pick(nodes), key, isDelete: chance.Hits(0.5)));
            }

            for (var cart = 0; cart < world.Shape.Carts?.Carts; cart++)
            {
                Require(await shopper.AddAsync(CartClient.KeyOf(cart), chance.Pick(nodes)));
            }
        }
    }

    // Returns null if the write was done, and otherwise its outcome.
    private async Task<string?> WriteAsync(int node, Key key, bool isDelete)
    {
        var reading = new ReadOptions();
        var read = History.BeginRead(Operation.LastReader, node, key, reading);
        var seen = History.End(read, await world.AskAsync<ReadOutcome?>(node, async store => await store.GetAsync(key, reading), null));
        if (History.Of(key).IsLastWrite)
        {
            seen = null;
        }

        var (name, request) = workload.NewName();
        var options = new WriteOptions { RequestId = request, Context = seen?.Token };
        var payload = isDelete ? null : History.Payload(name, 0);
        var write = History.BeginWrite(Operation.LastReader, node, key, name, payload, options, seen);
        var outcome = await world.AskAsync<WriteOutcome?>(
            node,
            async store => await (payload is null ? store.DeleteAsync(key, options) : store.PutAsync(key, new Value(payload), options)),
            null
        );
        History.End(write, outcome);
        return outcome is WriteOutcome.Done ? null : $"{write}: {outcome}";
    }

    private void CheckMembers()
    {
        foreach (var node in world.Nodes)
        {
            if (node.Engine is { Snapshot.Topology.Former: [var removed, ..] })
            {
                var text = $"{node.Id} has a topology without {removed.Id}, whose region was only cut off.";
                world.Violations.Add(FailureKind.Membership, nameof(LongCut), text);
            }
        }
    }

    private void Require(string? problem)
    {
        if (problem is not null)
        {
            world.Violations.Add(
                FailureKind.Availability,
                nameof(LongCut),
                $"With no fault but a cut between regions, a write failed: {problem}"
            );
        }
    }
}
