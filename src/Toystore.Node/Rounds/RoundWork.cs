using System.Diagnostics;
using Toystore.Core.Placement;
using Toystore.Node.Cluster;
using Toystore.Node.Requests;
using Toystore.Node.Runtime;
using Toystore.Node.Voting;

namespace Toystore.Node.Rounds;

/// <summary>
/// A part of a <see cref="Round"/>: Redis jobs (<see cref="CommandWork"/>), or an operation on one record
/// (<see cref="RecordWork"/>). No other work of this node touches its keys between <see cref="Open"/> and its end.
/// </summary>
internal abstract class RoundWork(Slot slot) : WheelEntry, ICommitListener
{
    /// <summary>The slot of its keys; the first one if it has several.</summary>
    public Slot Slot { get; set; } = slot;

    /// <summary>The span of a sampled request that it serves; null if there is none.</summary>
    public Activity? Span { get; protected set; }

    /// <summary>The queues in which it waits, and which wait for its end.</summary>
    public WorkQueues? Queues { get; set; }

    /// <summary>The position among all work of its queues, in the order of arrival.</summary>
    public long Number { get; set; }

    /// <summary>The number of pieces of work that had ended in its queues when it started (see <see cref="WorkQueues.TryTake"/>).</summary>
    public long EndedBefore { get; set; }

    /// <summary>The lines of the slots that it waits for or has. The lock of the queues guards them.</summary>
    public List<WorkQueues.SlotLine> Lines { get; } = new(1);

    /// <summary>True while it is listed for a round that has not begun.</summary>
    public bool IsInNextRound { get; set; }

    /// <summary>True if this node runs it as the hub.</summary>
    public bool IsAtHub { get; set; }

    /// <summary>True if its batches are shared, so that it skips the jobs that would wait.</summary>
    public virtual bool IsShared => false;

    /// <summary>The lead of its slot, or the reason why there is none; <c>default</c> if it has needed none.</summary>
    public Claim Claim { get; set; }

    /// <summary>The slots that its round has failed to claim for it, with the reasons; null for none.</summary>
    public Dictionary<Slot, Claim>? FailedClaims { get; set; }

    /// <summary>The slots whose ballots it has waited for, if it has won them all and that took long; otherwise null.</summary>
    public List<Slot>? SlowBallots { get; set; }

    /// <summary>The authority under which it runs, from <see cref="Open"/> to its end.</summary>
    public Authority Authority { get; set; } = null!;

    /// <summary>True if its batches are shared, and each of their jobs stays in one slot.</summary>
    public virtual bool HasIndependentJobs => false;

    /// <summary>True if it has requests, and none of them has asked this node to borrow slots.</summary>
    public virtual bool MayGoToOwners => false;

    /// <summary>True if its jobs were sent as fallbacks.</summary>
    public virtual bool IsFallback => false;

    /// <summary>True if it uses the owners in this node's region, and so has no ballot (regions.md, rule 3).</summary>
    public virtual bool IsInRegion => false;

    /// <summary>Returns what it needs before it reads, at an owner. Ask once for each round.</summary>
    public virtual LeadNeed TakeNeed() => LeadNeed.None;

    /// <summary>Returns the slots whose ballots it needs before it reads, if it runs at the hub.</summary>
    public virtual IEnumerable<Slot> SlotsToBorrow() => [];

    /// <summary>Begins to read its keys.</summary>
    public abstract void Open(RoundStart round);

    /// <summary>
    /// Runs its operations in memory, once the round's digests have arrived. If this does not complete at once, the work leaves its round.
    /// </summary>
    public abstract ValueTask<Ending> RunAsync();

    /// <inheritdoc/>
    public void Committed(WriteAttempt attempt)
    {
        // Step 7b of an INCR, the way back: Conclude takes the outcome, and End frees the slot and answers the batch. Next: Leader.RunAsync
        // returns the replies to BatchSender.SendAsync, and that returns them to JobDispatcher.
        Exception? failure = null;
        try
        {
            Conclude(attempt);
        }
        catch (Exception problem)
        {
            failure = problem;
        }

        End(failure);
    }

    /// <inheritdoc/>
    public void Failed(Exception problem) => End(problem);

    /// <summary>Takes the outcome of the ending that <see cref="RunAsync"/> has returned.</summary>
    protected abstract void Conclude(WriteAttempt attempt);

    /// <summary>Lets go of its keys. <paramref name="hasFailed"/>: true if a bug has left them in an unknown state.</summary>
    protected virtual void Close(bool hasFailed) { }

    /// <summary>Answers its requests, with an exception if there is one.</summary>
    protected abstract void Answer(Exception? problem);

    protected internal override void OnDue() { }

    // A bug costs the requests of this work, and not the slot.
    private void End(Exception? problem)
    {
        Close(hasFailed: problem is not null);
        Authority?.EndHolds();
        Authority?.Release(); // work may fail before it has one
        Authority = null!;
        FailedClaims = null;
        SlowBallots = null;
        Queues!.Release(this);
        Answer(problem);
    }
}

/// <summary>The things that work needs of its slot's leadership.</summary>
internal enum LeadNeed
{
    /// <summary>Nothing: it only reads with a quorum.</summary>
    None,

    /// <summary>The absence of another leader, so that its writes are ordered with the slot's atomic operations.</summary>
    Order,

    /// <summary>A ballot.</summary>
    Ballot,
}

/// <summary>The things that all work of a round shares.</summary>
/// <param name="Cluster">The topology.</param>
/// <param name="ClockShifts">The shifts of the node's clock before it was read.</param>
/// <param name="Now">The time at which its operations run.</param>
/// <param name="Timestamp">The same moment on the monotonic clock.</param>
/// <param name="Reads">The reads of its keys.</param>
internal sealed record RoundStart(ClusterSnapshot Cluster, int ClockShifts, DateTimeOffset Now, long Timestamp, DigestReads Reads);
