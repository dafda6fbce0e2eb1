using Toystore.Core.Healing;
using Toystore.Core.Placement;
using Toystore.Node.Copies;
using Toystore.Node.Runtime;

namespace Toystore.Node.Voting;

/// <summary>
/// Deletes dropped votes from the disk. A vote that stays open has lost its leader or its notice, and would keep floors from rising, so
/// the slot's leader is asked for an empty proposal (docs/protocols/atomic.md, rule 9). Does nothing while there are no votes.
/// </summary>
/// <param name="log">The votes.</param>
/// <param name="recover">Has the leader of a slot recover it.</param>
/// <param name="time">The clock.</param>
internal sealed class VoteUpkeep(VoteLog log, Func<Slot, Task> recover, TimeProvider time) : IBackgroundJob
{
    private const int RecoveriesMax = 256;
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(200);
    private static readonly TimeSpan OpenMax = TimeSpan.FromSeconds(1);

    private readonly CancellationTokenSource _stopping = new();
    private readonly Signal _wake = new();
    private readonly Dictionary<Slot, Task> _recovering = [];
    private readonly Queue<Slot> _waiting = [];
    private readonly SlotSet _due = new(); // the slots that wait or are being recovered
    private Task _loop = Task.CompletedTask;

    /// <inheritdoc/>
    public void Start()
    {
        log.HasRecords += _wake.Set;
        _loop = WorkAsync();
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        _stopping.Cancel();
        _wake.Set();
        await _loop;
        _stopping.Dispose();
    }

    private async Task WorkAsync()
    {
        try
        {
            while (true)
            {
                await (log.AnyRecords ? default : _wake.WaitAsync());
                await Task.Delay(Pause, time, _stopping.Token);
                await log.DeleteDroppedAsync();
                RecoverOldVotes();
            }
        }
        catch (OperationCanceledException)
        {
            // The node stops.
        }
    }

    private void RecoverOldVotes()
    {
        foreach (var (slot, _) in _recovering.Where(static each => each.Value.IsCompleted).ToList())
        {
            _recovering.Remove(slot);
            _due.Remove(slot);
        }

        foreach (var slot in log.TakeOld(OpenMax).Where(_due.Add))
        {
            _waiting.Enqueue(slot);
        }

        while (_recovering.Count < RecoveriesMax && _waiting.TryDequeue(out var slot))
        {
            // The recovery of one slot usually finishes all slots of its proposal.
            if (log.VoteOf(slot).Open is null)
            {
                _due.Remove(slot);
            }
            else
            {
                _recovering[slot] = recover(slot);
            }
        }
    }
}
