using Toystore.Core.Healing;
using Toystore.Core.Placement;
using Toystore.Node.Runtime;

namespace Toystore.Node.Voting;

/// <summary>
/// Deletes dropped votes from the disk, and ends the votes and holds that have lost their leader or a message. Such a vote keeps floors
/// from rising, and such a hold turns plain requests into jobs. So the slot's leader is asked for an empty proposal
/// (docs/protocols/atomic.md, rule 9; holds.md, rule 5). Does nothing while there are no votes, holds or notices.
/// </summary>
/// <param name="parts">The parts.</param>
/// <param name="recover">Has the leader of a slot recover it. Returns true if a quorum has accepted its proposal.</param>
internal sealed class VoteUpkeep(VotingParts parts, Func<Slot, Task<bool>> recover) : BackgroundLoop
{
    private const int RecoveriesMax = 256;
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(200);
    private static readonly TimeSpan OpenMax = TimeSpan.FromSeconds(1);

    private readonly Dictionary<Slot, Task> _recovering = [];
    private readonly Queue<Slot> _waiting = [];
    private readonly SlotSet _due = new(); // the slots that wait or are being recovered

    // This node may lack the records. A read that has asked another owner before they were stored there must not count this one too.
    private TimeSpan ReleaseDelay => parts.Coordination.Limits.Timeout;

    private TimeSpan NoticeAgeMax => parts.Coordination.Limits.TimeoutOf(parts.Coordination.Limits.ValueBytesMax);

    /// <inheritdoc/>
    public override void Start()
    {
        parts.Log.HasRecords += Wakeup.Set;
        parts.Holds.NeedsUpkeep += Wakeup.Set;
        base.Start();
    }

    /// <inheritdoc/>
    protected override async Task WorkAsync()
    {
        while (true)
        {
            var hasNotices = parts.Holds.DropNotices(NoticeAgeMax);
            if (!hasNotices && !parts.Log.AnyRecords && !parts.Holds.AnyHolds)
            {
                await Wakeup.WaitAsync();
            }

            await PauseAsync();
            await parts.Log.DeleteDroppedAsync();
            ForgetRecovered();
            parts.Log.TakeOld(OpenMax).ForEach(Enqueue);
            parts.Holds.Advance(OpenMax).ForEach(EnqueueHeld);
            RecoverWaiting();
        }
    }

    // After a restart thousands of slots wait, so the next ones begin as soon as the last have ended.
    private async Task PauseAsync()
    {
        var pause = Task.Delay(Pause, parts.Time, Stopping);
        while (_waiting.Count > 0 && await Task.WhenAny(pause, Task.WhenAll(_recovering.Values)) != pause)
        {
            ForgetRecovered();
            RecoverWaiting();
        }

        await pause;
    }

    private void ForgetRecovered()
    {
        foreach (var (slot, _) in _recovering.Where(static each => each.Value.IsCompleted).ToList())
        {
            _recovering.Remove(slot);
            _due.Remove(slot);
        }
    }

    private void Enqueue(Slot slot)
    {
        if (_due.Add(slot))
        {
            _waiting.Enqueue(slot);
        }
    }

    private void EnqueueHeld(Slot slot)
    {
        var now = parts.Holds.Now;
        var cluster = parts.Coordination.Cluster.Now;
        if (!cluster.Owns(slot))
        {
            parts.Holds.NoteRecovery(slot, now, ReleaseDelay); // its new owners hold it instead
        }
        else if (parts.TooFew(cluster, slot) is null)
        {
            Enqueue(slot);
        }
    }

    private void RecoverWaiting()
    {
        while (_recovering.Count < RecoveriesMax && _waiting.TryDequeue(out var slot))
        {
            // The recovery of one slot usually finishes all slots of its proposal.
            if (parts.Log.VoteOf(slot) is { Open: null } dropped && parts.Holds.NoteFinished(slot, dropped.Ballot, ReleaseDelay))
            {
                _due.Remove(slot);
            }
            else
            {
                _recovering[slot] = RecoverAsync(slot);
            }
        }
    }

    private async Task RecoverAsync(Slot slot)
    {
        var askedAt = parts.Holds.Now;
        if (await recover(slot))
        {
            parts.Holds.NoteRecovery(slot, askedAt, ReleaseDelay);
        }
    }
}
