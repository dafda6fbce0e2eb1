using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Simulation.Chances;
using Toystore.Simulation.Disks;
using Toystore.Simulation.Histories;
using Toystore.Simulation.Worlds;

namespace Toystore.Simulation.Workloads;

/// <summary>
/// One node of a healthy cluster cannot do its work: the hub, or the leader of the bank's first account. Its disk fills, then turns
/// read-only, and then it loses its links to two owners of that account. Finally it has both a read-only disk and one cut link. Every
/// atomic operation has to succeed at every node, both during each trouble and after it.
/// </summary>
internal sealed class TroubledLeader(World world, BankPlan plan)
{
    private static readonly TimeSpan UntilSound = TimeSpan.FromSeconds(12);
    private static readonly TimeSpan UntilNoticed = TimeSpan.FromSeconds(15);

    private readonly Chance _chance = world.For("troubled leader");
    private readonly BankClient _client = new(world, plan, "t", world.For("banker in trouble"));

    /// <summary>Goes through the troubles, and leaves the cluster healthy.</summary>
    public async Task RunAsync()
    {
        var owners = world.Ring.Owners(Slot.Of(plan.TicketsOf(0))).ToArray();
        var node = _chance.Hits(0.7) ? world.Nodes[0] : world.Nodes.First(each => each.Id == owners[0]);
        await world.Loop.PassAsync(UntilSound);
        await RequireServiceAsync("nothing is wrong");

        node.Conditions.Room = _chance.Pick([Room.Reserve, Room.None]);
        await RequireServiceAsync($"the disk of {node.Id} is full");
        node.Conditions.Room = Room.Enough;
        await RecoverAsync(node);

        node.Conditions.IsReadOnly = true;
        await RequireServiceAsync($"the disk of {node.Id} is read-only");
        node.Conditions.IsReadOnly = false;
        await RecoverAsync(node);

        var others = Array.FindAll(owners, owner => owner != node.Id);
        if (world.Nodes.Count > owners.Length)
        {
            await CutOffAsync(node, others[..2]);
            await RecoverAsync(node);
        }

        node.Conditions.IsReadOnly = true;
        await CutOffAsync(node, others[..1]);
        node.Conditions.IsReadOnly = false;
        await RecoverAsync(node);
    }

    private async Task CutOffAsync(SimulatedNode node, NodeId[] owners)
    {
        var wires = owners.SelectMany(owner => new[] { world.Network[node.Id, owner], world.Network[owner, node.Id] }).ToList();
        world.BeginTrouble();
        wires.ForEach(static wire => wire.IsCut = true);

        // A node finds a broken link when its requests time out.
        var until = world.Loop.Now + UntilNoticed.Ticks;
        await Task.WhenAll(world.Nodes.Select(each => KeepAskingAsync(each.Index, until)));
        var disk = node.Conditions.IsReadOnly ? ", and its disk is read-only" : "";
        await RequireServiceAsync($"{node.Id} is cut off from {string.Join(" and ", owners)}{disk}");
        wires.ForEach(static wire => wire.IsCut = false);
        world.EndTrouble();
    }

    private async Task KeepAskingAsync(int node, long until)
    {
        while (world.Loop.Now < until)
        {
            await _client.AskAsync(node, 0, BankKind.Transaction);
            await world.Loop.PassAsync(TimeSpan.FromSeconds(1));
        }
    }

    private async Task RecoverAsync(SimulatedNode node)
    {
        await RequireServiceAsync($"{node.Id} has just recovered");
        await world.Loop.PassAsync(UntilSound);
        await RequireServiceAsync($"{node.Id} takes its roles back");
    }

    private async Task RequireServiceAsync(string situation)
    {
        foreach (var kind in plan.Kinds.Where(static kind => kind != BankKind.Get))
        {
            foreach (var node in world.Nodes)
            {
                var request = await _client.AskAsync(node.Index, _chance.Hits(0.5) ? 0 : _chance.Next(plan.Accounts), kind);
                if (request.Told != Told.Done)
                {
                    world.Violations.Add(FailureKind.Availability, nameof(TroubledLeader), $"While {situation}, {node.Id} fails {request}");
                }
            }
        }
    }
}
