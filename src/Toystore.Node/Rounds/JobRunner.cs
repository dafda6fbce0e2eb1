using System.Runtime.CompilerServices;
using Toystore.Commands;
using Toystore.Core;
using Toystore.Core.Clocks;
using Toystore.Core.Placement;
using Toystore.Node.Collections;
using Toystore.Node.Jobs;
using Toystore.Node.Peers.Messages;
using Toystore.Node.Requests;
using Toystore.Node.Runtime;
using Toystore.Tasks;

namespace Toystore.Node.Rounds;

/// <summary>
/// Brings each job of a <see cref="CommandWork"/> to its outcome, in one round. It checks that the job's keys were read with the quorum
/// that it needs, and runs the job again whenever it has missed keys, the result of a query, or another thread.
/// </summary>
/// <param name="authority">The authority under which the jobs run.</param>
/// <param name="opened">The keys.</param>
/// <param name="changes">The changes of the jobs so far.</param>
/// <param name="requests">The batches of the work.</param>
/// <param name="deadline">The deadline of the work.</param>
internal sealed class JobRunner(Authority authority, OpenedKeys opened, JobChanges changes, List<JobRequest> requests, Deadline deadline)
{
    private const int RunsInAnyCase = 4; // so that a stall of the machine is not taken for a job that never has its keys

    private static readonly Reply TooManyKeys = new Reply.Error(
        "ERR The command uses more keys than could be read in time; nothing was done. Split it, or name a script's keys in KEYS."
    );

    private static readonly Reply TooFewOwners = Errors.Of(
        ErrorCause.Unavailable,
        "Too few owners of the key can be reached; nothing was done. Try again when more nodes are up."
    );

    private static readonly Reply NoThread = Errors.Of(
        ErrorCause.Busy,
        "The leader of the slot is busy with other long scripts or commands; nothing was done."
    );

    private static readonly Reply UnknownUser = Errors.Of(
        ErrorCause.Busy,
        "The node that runs the script does not know its user, who is new or was removed; nothing was done."
    );

    private Attempts _attempts; // of the job that is running
    private KeyScout? _scout; // null until a job has missed keys
    private bool _hasKeptOpenKeys;

    private LeaderParts Parts => authority.Parts;

    private TimeProvider Time => Parts.Coordination.Time;

    private Keyspace Keys => opened.Keys;

    private JobExecution Execution => new(authority, Keys, changes);

    private Reply NoQuorum => (authority.Refusal ?? opened.Transient) is { } refusal ? Errors.Of(refusal) : TooFewOwners;

    /// <summary>True for the reply of a job that was refused for its size. Parts of it may fit.</summary>
    public static bool IsTooLarge(Reply reply) =>
        reply is Reply.Error error && (error.Cause == ErrorCause.TooLarge || reply == JobCodec.TooLarge || reply == TooManyKeys);

    /// <summary>Checks a batch's receipt. Returns false if the batch has run or is void, or if the receipt cannot be read now.</summary>
    public async ValueTask<bool> TryAdmitAsync(JobRequest request, Receipt receipt)
    {
        if (opened.Receipts?.Find(receipt) is null)
        {
            await opened.TryOpenAsync([receipt.Key], deadline);
        }

        return request.TryPass(authority.Admit(request, request.Jobs[0], receipt.Slot))
            && authority.TryEnter(receipt.Slot)
            && opened.Receipts?.Find(receipt) is { } open
            && (open.Admits(receipt) || request.Jobs[0].Purpose == SlotPurpose.Receipt);
    }

    /// <summary>Runs a job until it has replied, is redirected, or has to wait for the next round.</summary>
    public ValueTask<JobOutcome> RunAsync(JobRequest request, Job job) =>
        job.Purpose == SlotPurpose.None ? RunOnKeysAsync(request, job) : RunOnSlotAsync(request, job);

    private static Certainty CertaintyNeededBy(JobRequest request, Job job) =>
        job.IsAtomic ? Certainty.Strict
        : job.OnlyWrites ? Certainty.Alone
        : request.Batch.AcceptsStale && job.MayBeStale ? Certainty.Stale
        : Certainty.Sloppy;

    private static List<Key> KeysOutside(Slot slot, IReadOnlyList<Key> keys) => [.. keys.Where(key => Slot.Of(key) != slot)];

    [AsyncMethodBuilder(typeof(PooledBuilder<>))]
    private async ValueTask<JobOutcome> RunOnKeysAsync(JobRequest request, Job job)
    {
        if (request.Role == LeaderRole.Borrower)
        {
            authority.NoteUse(job.Keys);
        }

        if (!Execution.TryActAsUserOf(job))
        {
            return JobOutcome.Replied(UnknownUser);
        }

        var kept = request.KeptQueries;
        _attempts = new Attempts { Seed = kept?.Seed ?? Parts.Coordination.Random.Next(), Results = kept?.Results };
        JobOutcome outcome;
        do
        {
            outcome = CheckClock();
            if (outcome.Kind != JobOutcomeKind.Runnable)
            {
                break;
            }

            var reads = ReadsOf(request, job);
            outcome = CheckQuorum(request, job, reads);
            if (outcome.Kind != JobOutcomeKind.Runnable)
            {
                break;
            }

            var before = Keys.Journal.Count;
            var run = _attempts.IsLong ? await RunAsideAsync(job) : Execution.Run(job, _attempts.Seed, isBrief: true, _attempts.Results);
            outcome = run.Kind switch
            {
                // Running this job here would hold up all slots of the batch.
                JobOutcomeKind.NeedsThread or JobOutcomeKind.NeedsQuery when request.IsShared => Discard(JobOutcome.NextRound),
                JobOutcomeKind.NeedsThread => MoveAside(),
                _ when Keys.HasTurnedAtomic && !reads.CanBeVoted => UndoAtomic(job, before),
                JobOutcomeKind.Replied when reads.IsBlindWrite && !await MayMergeAsync(request, job, before) => UndoBlindWrite(before),
                JobOutcomeKind.Replied => Accept(job, run, reads),
                JobOutcomeKind.NeedsQuery => await RunQueryAsync(request, job, Discard(run).Needed),
                JobOutcomeKind.NeedsKeys => await OpenMissingAsync(request, job, Discard(run).Missing),
                _ => Discard(run),
            };
        } while (outcome.Kind == JobOutcomeKind.Runnable);

        return outcome;
    }

    private JobOutcome CheckClock()
    {
        var clock = Parts.Coordination.Clock;
        if (clock.State == ClockState.Checking)
        {
            return JobOutcome.Replied(Errors.Of(ErrorCause.Transient, ClusterClock.Checking));
        }

        return opened.ClockShifts == clock.Shifts ? JobOutcome.Runnable : JobOutcome.NextRound; // after a shift, the round's time is wrong
    }

    private Reads ReadsOf(JobRequest request, Job job)
    {
        var needed = CertaintyNeededBy(request, job);

        // A stale read must not fail because this node lacks the key of another job.
        var reached = needed == Certainty.Stale && opened.Certainty < Certainty.Sloppy ? opened.CertaintyOf(job) : opened.Certainty;
        return new Reads(needed, reached, CanBeVoted: opened.Certainty == Certainty.Strict && authority.MayRunAtomic);
    }

    private JobOutcome CheckQuorum(JobRequest request, Job job, Reads reads)
    {
        if (!reads.CanBeVoted && Fallbacks.MustBeVoted(request, job))
        {
            return OutcomeWithoutVote(job);
        }

        if (reads.Reached < reads.Needed || !authority.MayRun(job))
        {
            return JobOutcome.Replied(NoQuorum);
        }

        // A proposal has only what was read with a strict quorum. The job runs in a later round, without a vote.
        if (opened.Certainty < Certainty.Strict && authority.NeedsOwners)
        {
            authority.DistrustOwnCopies();
            return JobOutcome.NextRound;
        }

        return JobOutcome.Runnable;
    }

    // Ends a run that has no reply. The run that replies reports the commands that were refused.
    private JobOutcome Discard(JobOutcome outcome)
    {
        _ = Keys.TakeRefusals();
        return outcome;
    }

    private JobOutcome MoveAside()
    {
        _attempts.IsLong = true;
        return JobOutcome.Runnable;
    }

    // Ends a job that has turned out to be an atomic operation, in a round that cannot be voted on.
    private JobOutcome UndoAtomic(Job job, int firstChange)
    {
        Keys.UndoTo(firstChange);
        return !job.IsOrdered && authority.TryAskForBallot() ? JobOutcome.NextRound : JobOutcome.Replied(NoQuorum);
    }

    private JobOutcome UndoBlindWrite(int firstChange)
    {
        Keys.UndoTo(firstChange);
        return JobOutcome.Replied(NoQuorum);
    }

    private JobOutcome Accept(Job job, JobOutcome run, Reads reads)
    {
        if (job.IsOrdered && !reads.CanBeVoted)
        {
            Parts.Coordination.Counters.CountFallback();
        }

        Report(job);
        return reads.AreStale ? JobOutcome.Replied(new Reply.Stale(run.Reply)) : run;
    }

    private async Task<JobOutcome> RunQueryAsync(JobRequest request, Job job, QueryNeededException needed)
    {
        _attempts.Results = needed.Results;
        _attempts.Queries ??= NewQueries(request, job, request.KeptQueries ?? new QueryState(needed.Results, _attempts.Seed));
        if (await _attempts.Queries.RunAsync(needed.Query) is { } failure)
        {
            return JobOutcome.Replied(failure);
        }

        _attempts.OpenUntil = null; // the query must not use up the time for opening keys
        return JobOutcome.Runnable;
    }

    [AsyncMethodBuilder(typeof(PooledBuilder<>))]
    private async ValueTask<JobOutcome> OpenMissingAsync(JobRequest request, Job job, IReadOnlyList<Key> missing)
    {
        var outcome = CheckMissing(request, job, missing);
        if (outcome.Kind != JobOutcomeKind.NeedsKeys)
        {
            return outcome;
        }

        // Half of the time is left for the other jobs, and for the commit. Loaded collections stay, so the next round gets further.
        _attempts.Misses++;
        _attempts.OpenUntil ??= Deadline.After(deadline.Remaining(Time) / 2, Time);
        if (await TryOpenAsync(job, missing, _attempts.OpenUntil.Value))
        {
            return JobOutcome.Runnable;
        }

        KeepCollections(request, job, missing);
        return opened.HasLoaded ? JobOutcome.NextRound : JobOutcome.Replied(TooManyKeys);
    }

    private JobOutcome OutcomeWithoutVote(Job job)
    {
        var refusal = authority.Refusal ?? opened.Transient ?? (MayHaveMetSlowOwners() ? Refusals.SlowOwners : null);
        if (refusal == Refusals.SlowOwners && authority.Refusal is null && authority.LeadOf(authority.Home) is { } lead)
        {
            lead.End(); // an election gives the owners more time, and tells why they do not answer
            return JobOutcome.NextRound;
        }

        if (Fallbacks.RedirectOf(job, refusal, authority.Cluster.Self) is { } redirect)
        {
            authority.DistrustOwnCopies(); // a saved read would commit the next round to a vote
            return authority.NeedsOwners ? JobOutcome.NextRound : JobOutcome.Redirected(redirect);
        }

        return refusal != Refusals.NoLeader ? JobOutcome.Replied(NoQuorum)
            : job.NeedsBallot ? JobOutcome.Replied(Reply.SendAgain.Instance)
            : JobOutcome.NextRound;
    }

    // True if a load may have timed out although a majority may be within reach. Owners that lack a key or disk space say so at once.
    private bool MayHaveMetSlowOwners() =>
        Time.GetUtcNow() - Keys.Now > Parts.Coordination.Limits.Timeout / 16
        && !Parts.Coordination.LacksMajority(authority.Cluster, authority.Home);

    private JobQueries NewQueries(JobRequest request, Job job, QueryState state)
    {
        request.NoteQueries(state);
        return new JobQueries(Parts, job, Deadline.After(deadline.Remaining(Time) * 3 / 4, Time), state);
    }

    private async Task<JobOutcome> RunAsideAsync(Job job)
    {
        var run = JobOutcome.Replied(NoThread);
        var beginBy = Deadline.After(deadline.Remaining(Time) / 2, Time);
        await Parts.LongWork.TryRunAsync(() => run = Execution.Run(job, _attempts.Seed, isBrief: false, _attempts.Results), beginBy);
        return run;
    }

    // True if a merging write that has run without a read quorum may be answered. Its changes begin at this index of the journal.
    private async ValueTask<bool> MayMergeAsync(JobRequest request, Job job, int firstChange)
    {
        if (UnconfirmedReads.HasSource(job, Keys))
        {
            return false;
        }

        // A write needs W nodes even if it changes nothing. Otherwise a node that is cut off would acknowledge every removal.
        var hasChanged = Keys.Journal.Count > firstChange;
        if (hasChanged || UnconfirmedReads.FirstOf(job.Keys.ToArray(), Keys) is not { Certainty: not Certainty.InRegion } unread)
        {
            return true;
        }

        unread.IsOnWritableSide ??= await Parts.Opener.IsOnWritableSideAsync(authority.Cluster, Slot.Of(unread.Key), request.Deadline);
        return unread.IsOnWritableSide.Value;
    }

    // Logs the commands that a job's scripts were refused, and counts its hits and misses.
    private void Report(Job job)
    {
        if (Keys.TakeRefusals() is { } refusals)
        {
            Parts.Refused(job.User!, refusals);
        }

        Parts.Coordination.Counters.CountLookups(Keys.Lookups);
    }

    // Tells the cache which collections a job needs in its next round. A script may need any open one, unless other slots share the round.
    private void KeepCollections(JobRequest request, Job job, IReadOnlyList<Key> missing)
    {
        HashSet<Key> needed = [.. job.Keys, .. missing];
        if (job.MayUseOtherKeys && !request.Batch.IsShared && !_hasKeptOpenKeys)
        {
            _hasKeptOpenKeys = true;
            foreach (var open in Keys.Keys)
            {
                needed.Add(open.Key);
            }
        }

        Parts.Cache.KeepTogether([
            .. needed.Select(key => (Keys.IfOpen(key) as StoredKey)?.Cached ?? Parts.Cache.Find(key)).OfType<CachedCollection>(),
        ]);
    }

    // Returns NeedsKeys if this round may open the keys that a job has missed, and otherwise the job's outcome.
    private JobOutcome CheckMissing(JobRequest request, Job job, IReadOnlyList<Key> missing)
    {
        if (opened.HasFailedToOpen(missing))
        {
            KeepCollections(request, job, missing);
            return JobOutcome.NextRound;
        }

        if (!authority.LetsSpanSlots(job) && KeysOutside(request.SlotOf(job), missing) is { Count: > 0 } foreign)
        {
            // The whole batch goes on at the hub, so that the client's later jobs do not pass this one.
            var spansSlots = request.Batch.IsToFallback ? job.AlwaysSpansSlots : job.MaySpanSlots;
            var isForHub = spansSlots && !job.Keys.IsEmpty;
            return isForHub ? JobOutcome.Redirected(Redirect.ToHub) : JobOutcome.Replied(new Reply.Needs(foreign));
        }

        foreach (var key in missing)
        {
            var admission = authority.Admit(request, job, authority.SlotOf(key));

            // Only the first key is certain to be needed. A wrong guess in a slot without a quorum must not fail the job.
            var mayBeNeedless = admission is Admission.Refused && key != missing[0];
            if (admission is not Admission.Admitted && !mayBeNeedless)
            {
                return JobOutcome.Denied(job, admission);
            }
        }

        if (opened.ExcessOf(missing) is { } excess)
        {
            // The keys of a later job may fit once it has a round to itself.
            var isFirst = ReferenceEquals(job, requests[0].Jobs.FirstOrDefault());
            return isFirst ? JobOutcome.Replied(excess) : JobOutcome.NextRound;
        }

        return JobOutcome.NeedsKeys(missing);
    }

    // Opens the keys that a job has missed, with those that later jobs are likely to miss. Returns false if the time is up.
    private async ValueTask<bool> TryOpenAsync(Job job, IReadOnlyList<Key> missing, Deadline until)
    {
        if (_attempts.Misses > RunsInAnyCase && until.HasPassed(Time))
        {
            return false;
        }

        var scouted = _attempts.IsLong ? [] : (_scout ??= NewScout()).KeysFrom(job, _attempts.Seed);
        var wanted = missing.Concat(scouted).ToList();
        wanted.ForEach(Parts.Coordination.NoteCacheUse);
        var isInTime = await opened.TryOpenAsync(wanted, until);
        if (isInTime && authority.LetsSpanSlots(job))
        {
            authority.NoteUse([.. missing]);
        }

        return isInTime;
    }

    private KeyScout NewScout()
    {
        var until = Deadline.After(deadline.Remaining(Time) / 4, Time);
        Job[] jobs = [.. requests.SelectMany(static request => request.Jobs)];
        return new KeyScout(jobs, Keys, Execution, mustStop: () => changes.IsFull || until.HasPassed(Time));
    }

    // Runs a job that is about a slot, and uses no key.
    [AsyncMethodBuilder(typeof(PooledBuilder<>))]
    private async ValueTask<JobOutcome> RunOnSlotAsync(JobRequest request, Job job)
    {
        await authority.EnterAsync([request.Slot]);
        var admission = authority.Admit(request, job, request.Slot);
        return admission is Admission.Admitted ? JobOutcome.Replied(ReplyAboutSlot(request, job)) : JobOutcome.Denied(job, admission);
    }

    private Reply ReplyAboutSlot(JobRequest request, Job job)
    {
        var hasQuorum = authority.IsExclusiveIn(request.Slot) && opened.Certainty == Certainty.Strict;
        switch (job.Purpose)
        {
            case SlotPurpose.Leader:
                return Reply.Of([Reply.Of((long)authority.Cluster.Self.Value), Reply.Of(authority is Borrowed)]);
            case SlotPurpose.Recovery when hasQuorum:
                authority.RequireVoteIn(request.Slot);
                return Reply.Ok;
            case SlotPurpose.Receipt when hasQuorum && request.Receipt is { } receipt:
                authority.NoteAtomic();
                return opened.Receipts!.Settle(receipt);
            case SlotPurpose.Snapshot when hasQuorum:
                return ReplyAboutSnapshot(request, job);
            default:
                return NoQuorum;
        }
    }

    private Reply ReplyAboutSnapshot(JobRequest request, Job job)
    {
        try
        {
            var tenure = new Tenure(request.Since, authority.LeadOf(request.Slot));
            var reply = SnapshotJobs.Answer(Parts, request.Slot, tenure, job.Commands[0], out var mustConfirm);
            if (mustConfirm)
            {
                authority.NoteAtomic();
            }

            return reply;
        }
        catch (CommandException wrong)
        {
            return wrong.Reply;
        }
    }

    // The certainty that a job needs of its keys, and the one with which they were read.
    private readonly record struct Reads(Certainty Needed, Certainty Reached, bool CanBeVoted)
    {
        public bool IsBlindWrite => Needed == Certainty.Alone && Reached < Certainty.Sloppy; // it has run without a read quorum

        public bool AreStale => Needed == Certainty.Stale && Reached < Certainty.Sloppy;
    }

    // The state that the runs of one job share.
    private struct Attempts
    {
        public ulong Seed; // so that each run draws the same random numbers
        public bool IsLong;
        public int Misses;
        public JobQueries? Queries; // null until it has needed one
        public QueryResults? Results;
        public Deadline? OpenUntil; // null until it has missed keys
    }
}
