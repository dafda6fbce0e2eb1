using Toystore.Core.Placement;
using Toystore.Node.Cluster;
using Toystore.Node.Copies;
using Toystore.Node.Runtime;

namespace Toystore.Node.Voting;

/// <summary>
/// Deletes dropped votes from the disk, and ends the votes and holds that have lost their leader or a message. Such a vote keeps floors
/// from rising, and such a hold turns plain requests into jobs. So the slot's leader is asked for an empty proposal
/// (docs/protocols/atomic.md, rule 9; holds.md, rule 5). Does nothing while there are no votes, holds or notices.
/// </summary>
/// <param name="current">The cluster as this node sees it.</param>
/// <param name="holds">The keys that leaders hold at this node.</param>
/// <param name="voteLog">This node's stored votes.</param>
/// <param name="voteRefusals">Tells whether too few owners of a slot can be reached.</param>
/// <param name="limits">The timeouts and limits.</param>
/// <param name="time">The clock.</param>
/// <param name="recover">Has the leader of a slot recover it. Returns true if a quorum has accepted its proposal.</param>
internal sealed class VoteUpkeep(
    CurrentCluster current,
    HeldKeys holds,
    VoteLog voteLog,
    VoteRefusals voteRefusals,
    NodeLimits limits,
    TimeProvider time,
    Func<Slot, Task<bool>> recover
) : BackgroundLoop
{
    private const int RecoveriesMax = 256;
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(200);
    private static readonly TimeSpan OpenMax = TimeSpan.FromSeconds(1);

    private readonly Dictionary<Slot, Task> _recovering = [];
    private readonly Queue<Slot> _waiting = [];
    private readonly SlotSet _due = new(); // the slots that wait or are being recovered

    // A hold outlasts its recovery by this time, since this node may lack the records. A read that asked another owner before they were
    // stored there must not count this node too.
    private TimeSpan ReleaseDelay => limits.Timeout;

    private TimeSpan NoticeAgeMax => limits.TimeoutOf(limits.ValueBytesMax);

    /// <inheritdoc/>
    public override void Start()
    {
        voteLog.HasRecords += Wakeup.Set;
        holds.NeedsUpkeep += Wakeup.Set;
        base.Start();
    }

    /// <inheritdoc/>
    protected override async Task WorkAsync()
    {
        while (true)
        {
            var hasNotices = holds.DropNotices(NoticeAgeMax);
            if (!hasNotices && !voteLog.AnyRecords && !holds.AnyHolds)
            {
                await Wakeup.WaitAsync();
            }

            await PauseAsync();
            await voteLog.DeleteDroppedAsync();
            ForgetRecovered();
            voteLog.TakeOld(OpenMax).ForEach(Enqueue);
            holds.Advance(OpenMax).ForEach(EnqueueHeld);
            RecoverWaiting();
        }
    }

    // After a restart thousands of slots wait, so the next ones begin as soon as the last have ended.
    private async Task PauseAsync()
    {
        var pause = Task.Delay(Pause, time, Stopping);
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
        var now = holds.Now;
        var cluster = current.Now;
        if (!cluster.Owns(slot))
        {
            holds.NoteRecovery(slot, now, ReleaseDelay); // its new owners hold it instead
        }
        else if (voteRefusals.TooFew(cluster, slot) is null)
        {
            Enqueue(slot);
        }
    }

    private void RecoverWaiting()
    {
        while (_recovering.Count < RecoveriesMax && _waiting.TryDequeue(out var slot))
        {
            // The recovery of one slot usually finishes all slots of its proposal.
            if (voteLog.VoteOf(slot) is { Open: null } dropped && holds.NoteFinished(slot, dropped.Ballot, ReleaseDelay))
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
        var askedAt = holds.Now;
        if (await recover(slot))
        {
            holds.NoteRecovery(slot, askedAt, ReleaseDelay);
        }
    }
}
