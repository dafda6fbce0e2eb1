using Toystore.Commands;
using Toystore.Simulation.Chances;
using Toystore.Simulation.Redis;
using Toystore.Simulation.Worlds;

namespace Toystore.Simulation.Workloads;

/// <summary>
/// A client that takes a new lock, and then tries to take it again through random nodes. By the simulator's own time, the lock must last
/// for its lease, give or take the allowed skew at the node that granted it and at the node that judges it.
/// </summary>
internal sealed class LockClient(World world, string name, Chance chance)
{
    private const int Tries = 8;
    private static readonly TimeSpan Lease = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(200);

    private TimeSpan Tolerance => (2 * world.ClockSkewMax) + (4 * world.Shape.SkewMax);

    /// <summary>Takes locks until the given time.</summary>
    public async Task RunAsync(long until)
    {
        for (var number = 1; world.Loop.Now < until; number++)
        {
            var key = $"{OrderPlan.Prefix}lock:{name}.{number}";
            var heldUntil = world.Loop.Now + (Lease - Tolerance).Ticks;
            if (await TryTakeAsync(key))
            {
                await CheckAsync(key, heldUntil);
            }
        }
    }

    private async Task CheckAsync(string key, long heldUntil)
    {
        for (var i = 0; i < Tries; i++)
        {
            if (await TryTakeAsync(key) && world.Loop.Now < heldUntil)
            {
                world.Violations.Add(FailureKind.Linearizability, nameof(LockClient), $"{key} was granted again while it was held.");
            }
        }

        if (await AskAsync(Words.Of("ttl", key)) is Reply.Integer(var seconds) && seconds > (Lease + Tolerance).TotalSeconds)
        {
            world.Violations.Add(FailureKind.Linearizability, nameof(LockClient), $"{key} has {seconds} s left, far beyond its lease.");
        }
    }

    private async Task<bool> TryTakeAsync(string key) =>
        await AskAsync(Words.Of("set", key, name, "nx", "ex", (int)Lease.TotalSeconds)) is Reply.Simple;

    private async Task<Reply?> AskAsync(Words request)
    {
        await world.Loop.PassAsync(chance.Exponential(Pause));
        var node = chance.Next(world.Nodes.Count);
        var reply = await world.AskRedisAsync(node, request);
        world.Trace.Note(name, $"{request.Text(0)} {request.Text(1)} through {world.Nodes[node].Id}: {reply?.GetType().Name}");
        return reply;
    }
}
