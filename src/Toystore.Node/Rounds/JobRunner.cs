using System.Runtime.CompilerServices;
using Toystore.Commands;
using Toystore.Core;
using Toystore.Core.Clocks;
using Toystore.Core.Placement;
using Toystore.Node.Cluster;
using Toystore.Node.Copies;
using Toystore.Node.Jobs;
using Toystore.Node.Peers.Messages;
using Toystore.Node.Requests;
using Toystore.Node.Runtime;
using Toystore.Tasks;

namespace Toystore.Node.Rounds;

/// <summary>
/// Brings each job of a <see cref="CommandWork"/> to its outcome, in one round. It checks that the job's keys were read with the quorum
/// that it needs. A run may stop because it needs keys that are not open, the result of a query, or a thread for long work. The runner then
/// supplies that, and runs the job again.
/// </summary>
/// <param name="services">The node's services that it uses.</param>
/// <param name="authority">The authority under which the jobs run.</param>
/// <param name="opened">The keys.</param>
/// <param name="changes">The changes of the jobs so far.</param>
/// <param name="requests">The batches of the work.</param>
/// <param name="deadline">The deadline of the work.</param>
internal sealed class JobRunner(
    JobRunnerServices services,
    Authority authority,
    OpenedKeys opened,
    JobChanges changes,
    List<JobRequest> requests,
    Deadline deadline
)
{
    private static readonly Reply NoThread = Errors.Of(
        ErrorCause.Busy,
        "The leader of the slot is busy with other long scripts or commands; nothing was done."
    );

    private static readonly Reply UnknownUser = Errors.Of(
        ErrorCause.Busy,
        "The node that runs the script does not know its user, who is new or was removed; nothing was done."
    );

    private Attempts _attempts; // of the job that is running
    private MissedKeys? _missed; // null until a job has missed keys

    private TimeProvider Time => services.Time;

    private Keyspace Keys => opened.Keys;

    // The seed for a KeyScout, which runs the job on trial to find more of the keys that it will need. Null, for no scout, if the job is
    // long: it must not run on a thread that serves sockets.
    private ulong? ScoutSeed => _attempts.IsLong ? null : _attempts.Seed;

    private JobExecution Execution => new(services.Cluster, services.Counters, services.Watched, authority, Keys, changes);

    private MissedKeys Missed => _missed ??= new MissedKeys(services.MissedKeysServices, authority, opened, changes, requests, deadline);

    /// <summary>True for the reply of a job that was refused for its size. Parts of it may fit.</summary>
    public static bool IsTooLarge(Reply reply) =>
        reply is Reply.Error { Cause: ErrorCause.TooLarge } or Reply.Error { Code: RefusalCode.JobTooLarge };

    /// <summary>
    /// Checks a batch's receipt. Returns false if the batch has already run, if its sender has made it void (cancelled it), or if the
    /// receipt cannot be read now.
    /// </summary>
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
        job.Purpose == SlotPurpose.None
            ? RunOnKeysAsync(request, job)
            : SlotJobs.RunAsync(services.Replica, services.Snapshots, services.LongWork, authority, opened, request, job);

    private void NoteUseOfSlots(Job job)
    {
        foreach (var key in job.Keys)
        {
            authority.NoteUse(Slot.Of(key));
        }
    }

    private static Certainty CertaintyNeededBy(JobRequest request, Job job) =>
        job.IsAtomic ? Certainty.Strict
        : job.OnlyWrites ? Certainty.Alone
        : request.Batch.AcceptsStale && job.MayBeStale ? Certainty.Stale
        : Certainty.Sloppy;

    [AsyncMethodBuilder(typeof(PooledBuilder<>))]
    private async ValueTask<JobOutcome> RunOnKeysAsync(JobRequest request, Job job)
    {
        if (request.Role == LeaderRole.Borrower)
        {
            NoteUseOfSlots(job);
        }

        if (!Execution.TryActAsUserOf(job))
        {
            return JobOutcome.Replied(UnknownUser);
        }

        var kept = request.KeptQueries;
        _attempts = new Attempts { Seed = kept?.Seed ?? services.Random.Next(), Results = kept?.Results };
        _missed?.BeginJob();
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
            var run = _attempts.IsLong ? await RunOnLongWorkThreadAsync(job) : RunHere(request, job);
            await opened.FinishOpeningAsync();
            // The first arm that matches wins. An arm that returns Runnable has supplied what the job lacked, and the loop runs the job
            // again. Discard drops the refusals that the run has noted, and returns its argument.
            outcome = run.Kind switch
            {
                // Running this job here would hold up all slots of the batch.
                JobOutcomeKind.NeedsThread or JobOutcomeKind.NeedsQuery when request.IsShared => Discard(JobOutcome.NextRound),
                JobOutcomeKind.NeedsThread => MarkAsLong(),

                // These two undo a run whose keys were not read with the quorum that it has turned out to need.
                _ when Keys.HasTurnedAtomic && !reads.CanBeVoted => UndoAtomic(job, before),
                JobOutcomeKind.Replied when reads.IsBlindWrite && !await MayMergeAsync(request, job, before) => UndoBlindWrite(before),

                JobOutcomeKind.Replied => Accept(job, run, reads),
                JobOutcomeKind.NeedsQuery => await RunQueryAsync(request, job, Discard(run).Needed),
                JobOutcomeKind.NeedsKeys => await Missed.OpenAsync(request, job, Discard(run).Missing, ScoutSeed),
                _ => Discard(run),
            };
        } while (outcome.Kind == JobOutcomeKind.Runnable);

        return outcome;
    }

    private JobOutcome CheckClock()
    {
        var clock = services.Clock;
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
            return JobOutcome.Replied(opened.NoQuorum);
        }

        // A proposal may contain only keys that were read with a strict quorum. So the job waits for a later round, without a vote.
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

    private JobOutcome MarkAsLong()
    {
        _attempts.IsLong = true;
        return JobOutcome.Runnable;
    }

    // Ends a job that has turned out to be an atomic operation, in a round that cannot be voted on.
    private JobOutcome UndoAtomic(Job job, int firstChange)
    {
        Keys.UndoTo(firstChange);
        return !job.IsOrdered && authority.TryAskForBallot() ? JobOutcome.NextRound : JobOutcome.Replied(opened.NoQuorum);
    }

    private JobOutcome UndoBlindWrite(int firstChange)
    {
        Keys.UndoTo(firstChange);
        return JobOutcome.Replied(opened.NoQuorum);
    }

    private JobOutcome Accept(Job job, JobOutcome run, Reads reads)
    {
        // With a log, the client's node decides to merge, and counts that.
        if (job.IsOrdered && !reads.CanBeVoted && services.Cluster.Now.Electorate is null)
        {
            services.Counters.CountFallback();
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

        _missed?.RenewTime(); // the query must not use up the time for opening keys
        return JobOutcome.Runnable;
    }

    private JobOutcome OutcomeWithoutVote(Job job)
    {
        var refusal = authority.Refusal ?? opened.Transient ?? (MayHaveMetSlowOwners() ? Refusals.SlowOwners : null);
        if (refusal.Is(RefusalCode.SlowOwners) && authority.Refusal is null && authority.LeadOf(authority.Home) is { } lead)
        {
            lead.End(); // an election gives the owners more time, and tells why they do not answer
            return JobOutcome.NextRound;
        }

        if (Fallbacks.RedirectOf(job, refusal, authority.Cluster.Self) is { } redirect)
        {
            // The next round must not skip its quorum read, since keys from this node's copies alone can be checked only by a vote.
            authority.DistrustOwnCopies();
            return authority.NeedsOwners ? JobOutcome.NextRound : JobOutcome.Redirected(redirect);
        }

        return !refusal.Is(RefusalCode.NoLeader) ? JobOutcome.Replied(opened.NoQuorum)
            : job.NeedsBallot ? JobOutcome.Replied(Reply.SendAgain.Instance)
            : JobOutcome.NextRound;
    }

    // True if a load may have timed out although a majority may be within reach. Owners that lack a key or disk space say so at once.
    private bool MayHaveMetSlowOwners() =>
        Time.GetUtcNow() - Keys.Now > services.Limits.Timeout / 16 && !services.Reach.LacksMajority(authority.Cluster, authority.Home);

    private JobQueries NewQueries(JobRequest request, Job job, QueryState state)
    {
        request.NoteQueries(state);
        return new JobQueries(services.JobQueriesServices, job, Deadline.After(deadline.Remaining(Time) * 3 / 4, Time), state);
    }

    private JobOutcome RunHere(JobRequest request, Job job)
    {
        Keys.Opener = authority.SavesReads && job.IsScriptOrTransaction ? Missed.OpenerFor(request, job) : null;
        return Execution.Run(job, _attempts.Seed, isBrief: true, _attempts.Results);
    }

    private async Task<JobOutcome> RunOnLongWorkThreadAsync(Job job)
    {
        var run = JobOutcome.Replied(NoThread);
        var beginBy = Deadline.After(deadline.Remaining(Time) / 2, Time);
        await services.LongWork.TryRunAsync(() => run = Execution.Run(job, _attempts.Seed, isBrief: false, _attempts.Results), beginBy);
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

        unread.IsOnWritableSide ??= await services.KeyReader.IsOnWritableSideAsync(
            authority.Cluster,
            Slot.Of(unread.Key),
            request.Deadline
        );
        return unread.IsOnWritableSide.Value;
    }

    // Logs the commands that a job's scripts were refused, and counts its hits and misses.
    private void Report(Job job)
    {
        if (Keys.TakeRefusals() is { } refusals)
        {
            services.Refused(job.User!, refusals);
        }

        services.Counters.CountLookups(Keys.Lookups);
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
        public JobQueries? Queries; // null until it has needed one
        public QueryResults? Results;
    }
}

/// <summary>The services that every <see cref="JobRunner"/> of a node uses.</summary>
internal sealed record JobRunnerServices(
    CurrentCluster Cluster,
    ClusterClock Clock,
    NodeCounters Counters,
    NodeRandom Random,
    Replica Replica,
    Reach Reach,
    SlotSnapshots Snapshots,
    WatchedVersions Watched,
    Action<string, List<ScriptRefusal>> Refused,
    KeyReader KeyReader,
    LongWork LongWork,
    JobQueriesServices JobQueriesServices,
    MissedKeysServices MissedKeysServices,
    NodeLimits Limits,
    TimeProvider Time
);
