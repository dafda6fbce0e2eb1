using Toystore.Commands;
using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Simulation.Disks;
using Toystore.Simulation.Redis;
using Toystore.Simulation.Worlds;

namespace Toystore.Simulation.Workloads;

/// <summary>
/// A staged race between hints and loads (docs/protocols/collections.md, rule 4). Stand-ins take the members of a set, and deliver them
/// only to its first owner, out of order, while a client keeps reading it. That owner's disk turns slow, so the other owners answer for
/// elements that they lack. In the end, the set must have all its members.
/// </summary>
internal sealed class LateElements(World world, string key)
{
    private const int Races = 3;
    private const int Members = 24; // too many to be packed
    private static readonly TimeSpan CutLasts = TimeSpan.FromSeconds(20);
    private static readonly TimeSpan WaitMax = TimeSpan.FromSeconds(60);
    private static readonly TimeSpan SlownessLasts = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan SlowRead = TimeSpan.FromMilliseconds(300);
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(50);

    public static async Task RunAsync(World world)
    {
        var chance = world.For("late elements");
        for (var race = 0; race < Races; race++)
        {
            await new LateElements(world, $"{OrderPlan.Prefix}late:{race}.{chance.Next()}").RaceAsync();
        }
    }

    private async Task RaceAsync()
    {
        var owners = world.Ring.Owners(Slot.Of((Key)key)).ToArray();
        var leader = world.Nodes.Single(node => node.Id == owners[0]);
        var standIns = world.Nodes.FindAll(node => !owners.Contains(node.Id));
        var toOwners = standIns.SelectMany(node => owners.Select(owner => world.Network[node.Id, owner])).ToList();
        var bothWays = toOwners.Concat(toOwners.Select(wire => world.Network[wire.To, wire.From])).ToList();

        world.BeginTrouble();
        bothWays.ForEach(static wire => wire.IsCut = true);
        await world.Loop.PassAsync(CutLasts);
        var members = Enumerable.Range(0, Members).Select(static member => $"{member}");
        await RequireAllAsync(standIns[0], FailureKind.Availability, ["sadd", key, .. members]);

        foreach (var wire in bothWays.Where(wire => wire.From == leader.Id || wire.To == leader.Id))
        {
            wire.LateStores = 0.7;
            wire.IsCut = false;
        }

        await RepeatAsync(leader, ["scard", key], wanted: 1, WaitMax);
        var disk = leader.Conditions;
        var healthy = (disk.Read, disk.ReadsFromMemory);
        disk.Read = new Latency(SlowRead, TimeSpan.Zero);
        disk.ReadsFromMemory = 0;
        await RepeatAsync(leader, ["scard", key], Members, SlownessLasts);

        (disk.Read, disk.ReadsFromMemory) = healthy;
        bothWays.ForEach(static wire =>
        {
            wire.LateStores = 0;
            wire.IsCut = false;
        });
        world.EndTrouble();
        await RequireAllAsync(leader, FailureKind.Convergence, ["scard", key]);
    }

    private async Task RequireAllAsync(SimulatedNode node, FailureKind kind, string[] command)
    {
        var reply = await RepeatAsync(node, command, Members, WaitMax);
        if (reply is not Reply.Integer(Members))
        {
            world.Violations.Add(kind, nameof(LateElements), $"{node.Id} answers {command[0]} {key} with {reply} instead of {Members}.");
        }
    }

    // Repeats a command until it counts the wanted number of members or the time is up, and returns its last reply.
    private async Task<Reply?> RepeatAsync(SimulatedNode node, string[] command, int wanted, TimeSpan time)
    {
        for (var until = world.Loop.Now + time.Ticks; ; await world.Loop.PassAsync(Pause))
        {
            var reply = await world.AskRedisAsync(node.Index, Words.Of(command.AsEnumerable<object>()));
            world.Trace.Note("late", $"{command[0]} {key} at {node.Id}: {reply}");
            if ((reply is Reply.Integer(var count) && count >= wanted) || world.Loop.Now >= until)
            {
                return reply;
            }
        }
    }
}
