using Toystore.Simulation.Chances;
using Toystore.Simulation.Worlds;

namespace Toystore.Simulation.Workloads;

/// <summary>
/// The cluster as a run reaches it: each call goes to any node that is up, and some end the run. Nodes are asked only for the slots that
/// clients use, since a run would otherwise cost more than the rest of its seed.
/// </summary>
internal sealed class BackupConnection(World world, IReadOnlySet<int> used, Chance chance) : IClusterBackup
{
    /// <summary>True if no call ends its run.</summary>
    public bool IsMended { get; set; }

    public Task<BackupState> BackupStateAsync(CancellationToken cancellationToken) =>
        AskAsync(node => node.BackupStateAsync(cancellationToken));

    public Task<BackupState> BeginBackupAsync(CancellationToken cancellationToken) => throw new NotSupportedException();

    public Task<SnapshotAnswer> SnapshotAsync(SnapshotOrder order, CancellationToken cancellationToken) =>
        AskAsync(node => node.SnapshotAsync(order, cancellationToken));

    public async Task<SlotPage> ReadSlotsAsync(SlotQuery query, CancellationToken cancellationToken)
    {
        var asked = query with { Slots = Array.FindAll(query.Slots, used.Contains) };
        var page = asked.Slots.Length == 0 ? new SlotPage([], null) : await AskAsync(node => node.ReadSlotsAsync(asked, cancellationToken));
        if (asked.Slots.Length > 0)
        {
            var states = page.Slots.Select(static state => $"{state.Slot} {state.Hash:x} {state.Doubt}".TrimEnd());
            world.Trace.Note("backup", $"reads the {query.Detail} of {string.Join("; ", states)}");
        }

        var reached = query.Slots.Where(slot => page.Next is null || slot <= page.Slots[^1].Slot);
        return page with
        {
            Slots = [.. reached.Select(slot => Array.Find(page.Slots, state => state.Slot == slot) ?? new SlotState(slot, 0, null, false))],
        };
    }

    public Task<PartPage> ReadPartAsync(PartQuery query, CancellationToken cancellationToken) =>
        AskAsync(node => node.ReadPartAsync(query, cancellationToken));

    public async Task<RestoreAnswer> RestoreAsync(RestoreBatch batch, CancellationToken cancellationToken)
    {
        var entries = batch.Entries.Select(entry => world.Oracles.Restores.Rename(batch, entry)).ToList();
        var sent = batch with { Entries = [.. entries.OfType<BackupEntry>()] };
        var answer = await AskAsync(node => node.RestoreAsync(sent, cancellationToken));
        var outcomes = new Queue<byte>(answer.Outcomes);
        world.Trace.Note("backup", string.Join("; ", sent.Entries.Zip(outcomes, static (entry, its) => $"{entry.Key}: {(Restored)its}")));
        return new RestoreAnswer([.. entries.Select(entry => entry is null ? (byte)Restored.Kept : outcomes.Dequeue())], []);
    }

    private async Task<T> AskAsync<T>(Func<IClusterBackup, Task<T>> call)
        where T : class
    {
        var up = world.Nodes.FindAll(node => node.IsUp && world.AreNear(node.Index, world.Shape.Backups!.Near));
        var gone = (default(T), (BackupException?)new BackupException("The node is gone.") { IsTransient = true });
        var (answer, problem) = up.Count == 0 ? gone : await world.AskNodeAsync(chance.Pick(up).Index, TryAsync, gone);
        return !IsMended && chance.Hits(world.Shape.Backups!.Interruptions)
            ? throw new BackupException("The run is interrupted.")
            : answer ?? throw problem!;

        async ValueTask<(T?, BackupException?)> TryAsync(Node.NodeEngine engine)
        {
            try
            {
                return (await call(engine.Backup), null);
            }
            catch (BackupException failure) when (failure.IsTransient)
            {
                return (null, failure);
            }
        }
    }
}
