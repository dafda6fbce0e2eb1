using Toystore.Node.Runtime;
using Toystore.Node.Voting;

namespace Toystore.Node.Rounds;

/// <summary>
/// Gives borrowed slots back to their owners, once no job for several slots has used them for ten minutes, and drops the snapshots of
/// backups that have stopped.
/// </summary>
internal sealed class LeaderUpkeep(WorkQueues queues, Leads leads, SlotSnapshots snapshots, TimeProvider time) : BackgroundLoop
{
    private static readonly TimeSpan UnusedMax = TimeSpan.FromMinutes(10);
    private static readonly TimeSpan Pause = TimeSpan.FromMinutes(1);

    /// <inheritdoc/>
    protected override async Task WorkAsync()
    {
        while (true)
        {
            await Task.Delay(Pause, time, Stopping);
            snapshots.DropUnused();
            foreach (var slot in queues.Unused(UnusedMax))
            {
                _ = queues.BetweenRoundsAsync(slot, () =>
                {
                    leads.Return(slot);
                    return true;
                });
            }
        }
    }
}
