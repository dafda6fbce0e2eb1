using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Simulation.Chances;
using Toystore.Simulation.Disks;
using Toystore.Simulation.Histories;
using Toystore.Simulation.Worlds;

namespace Toystore.Simulation.Workloads;

/// <summary>
/// One node of a healthy cluster cannot do its work: the log's first leader, or an owner of the bank's first account. Its disk
/// fills, then turns read-only, and then it loses its links to two owners of that account. Next its disk is full while those two lose their
/// link, and then its syncs hang or crawl. Finally it has both a read-only disk and one cut link. Every atomic operation has to succeed at
/// every node, both during each trouble and after it. A slow disk may hold one up for two seconds.
/// </summary>
internal sealed class TroubledLeader(World world, BankPlan plan)
{
    private static readonly TimeSpan UntilSound = TimeSpan.FromSeconds(12);
    private static readonly TimeSpan UntilNoticed = TimeSpan.FromSeconds(15);
    private static readonly TimeSpan SlowFor = TimeSpan.FromSeconds(4);
    private static readonly TimeSpan StallMax = TimeSpan.FromSeconds(2);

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

        // A disk that has turned read-only in the middle of a sync stays failed.
        if (!node.HasFailedDisk)
        {
            await FillBesideCutLinkAsync(node, others);
            await RecoverAsync(node);
            await SlowDownAsync(node);
        }

        node.Conditions.IsReadOnly = true;
        await CutOffAsync(node, others[..1]);
        node.Conditions.IsReadOnly = false;
        await RecoverAsync(node);
    }

    private Task CutOffAsync(SimulatedNode node, NodeId[] owners)
    {
        var disk = node.Conditions.IsReadOnly ? ", and its disk is read-only" : "";
        return CutAsync(node.Id, owners, $"{node.Id} is cut off from {string.Join(" and ", owners)}{disk}");
    }

    private async Task FillBesideCutLinkAsync(SimulatedNode node, NodeId[] others)
    {
        node.Conditions.Room = Room.Reserve;
        await CutAsync(others[0], [others[1]], $"{node.Id} is full, and {others[0]} is cut off from {others[1]}");
        node.Conditions.Room = Room.Enough;
    }

    private async Task CutAsync(NodeId node, NodeId[] others, string situation)
    {
        var wires = others.SelectMany(other => new[] { world.Network[node, other], world.Network[other, node] }).ToList();
        world.BeginTrouble();
        wires.ForEach(static wire => wire.IsCut = true);

        // A node finds a broken link when its requests time out.
        var until = world.Loop.Now + UntilNoticed.Ticks;
        await Task.WhenAll(world.Nodes.Select(each => KeepAskingAsync(each.Index, until)));
        await RequireServiceAsync(situation);
        wires.ForEach(static wire => wire.IsCut = false);
        world.EndTrouble();
    }

    private async Task SlowDownAsync(SimulatedNode node)
    {
        var usual = node.Conditions.Sync;
        var hangs = _chance.Hits(0.5);
        world.BeginTrouble();

        // The next leader has to load the accounts. With the slow reads of some seeds that takes a second, whatever has made it lead.
        var reads = world.Nodes.Select(static each => (each.Conditions, each.Conditions.Read)).ToList();
        reads.ForEach(static disk => disk.Conditions.Read = new DiskConditions().Read);
        node.Conditions.WritesHang = hangs;
        node.Conditions.Sync = hangs ? usual : new Latency(TimeSpan.FromMilliseconds(700), TimeSpan.Zero);

        var situation = $"the syncs of {node.Id} {(hangs ? "hang" : "crawl")}";
        var until = world.Loop.Now + SlowFor.Ticks;
        await Task.WhenAll(world.Nodes.Where(each => each != node).Select(each => RequirePromptServiceAsync(each, until, situation)));
        node.Conditions.WritesHang = false;
        node.Conditions.Sync = usual;
        reads.ForEach(static disk => disk.Conditions.Read = disk.Read);
        world.EndTrouble();
        await world.Loop.PassAsync(StallMax);
        await RequireServiceAsync($"the disk of {node.Id} is fast again");
    }

    private async Task RequirePromptServiceAsync(SimulatedNode node, long until, string situation)
    {
        while (world.Loop.Now < until)
        {
            var began = world.Loop.Now;
            var request = await _client.AskAsync(node.Index, 0, _chance.Pick([BankKind.Increment, BankKind.Script, BankKind.Transaction]));
            var took = new TimeSpan(world.Loop.Now - began);
            if (request.Told != Told.Done || took > StallMax)
            {
                var problem = $"While {situation}, {node.Id} takes {took.TotalSeconds:0.0} s for {request}";
                world.Violations.Add(FailureKind.Availability, nameof(TroubledLeader), problem);
            }

            await world.Loop.PassAsync(TimeSpan.FromMilliseconds(200));
        }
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
