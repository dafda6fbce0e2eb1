using Toystore.Commands;
using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Simulation.Chances;
using Toystore.Simulation.Worlds;

namespace Toystore.Simulation.Workloads;

/// <summary>
/// A client that checks that atomic operations see finished plain writes. It writes a new key, a <em>note</em>, in one of the bank's slots,
/// and then reads it atomically. The bank's own writes all go through the leader, so only notes leave the leader's copy behind.
/// </summary>
internal sealed class NoteClient(World world, BankPlan plan, string name, Chance chance)
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(150);
    private static readonly WriteOptions Strict = new() { Policy = ConflictPolicy.LastWriteWins, Sloppy = false };

    /// <summary>Writes and reads notes through random nodes, until the given time.</summary>
    public async Task RunAsync(long until)
    {
        for (var number = 1; world.Loop.Now < until; number++)
        {
            await world.Loop.PassAsync(chance.Exponential(Pause));
            var note = plan.NoteOf(chance.Next(plan.Accounts), $"{name}.{number}");
            if (await TryWriteAsync(note, chance.Next(world.Nodes.Count)))
            {
                await CheckAsync(note, chance.Next(world.Nodes.Count));
            }
        }
    }

    private async Task<bool> TryWriteAsync(Key note, int node) =>
        world.IsUp(node)
        && await world.AskAsync<WriteOutcome?>(node, async store => await store.PutAsync(note, new Value("note"u8.ToArray()), Strict), null)
            is WriteOutcome.Done;

    private async Task CheckAsync(Key note, int node)
    {
        using var connection = await world.ConnectAsync(node);
        if (connection is null)
        {
            return;
        }

        var read = chance.Pick([
            Words.Of("eval", "return redis.call('get', KEYS[1])", 1, note),
            Words.Of("eval_ro", "return redis.call('get', KEYS[1])", 1, note),
            Words.Of("getdel", note),
        ]);
        world.Trace.Note(name, $"asks {world.Nodes[node].Id} for {read.Text(0)} of {note}");
        if (await connection.AskAsync(read) is Reply.Null)
        {
            world.Violations.Add(
                FailureKind.Outcome,
                nameof(NoteClient),
                $"{read.Text(0)} through {world.Nodes[node].Id} misses {note}, which W owners held before it began."
            );
        }
    }
}
