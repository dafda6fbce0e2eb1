using System.Runtime.CompilerServices;
using Toystore.Commands;
using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Node.Jobs;
using Toystore.Node.Peers.Messages;
using Toystore.Node.Publishing;
using Toystore.Node.Requests;
using Toystore.Node.Runtime;
using Toystore.Node.Voting;
using Toystore.Node.Watching;
using Toystore.Tasks;

namespace Toystore.Node.Rounds;

/// <summary>
/// The Redis jobs of one slot in a round, or of several. They run one after the other in memory, and what they have changed is
/// stored together. So any number of them cost one quorum read for each key, and one quorum write.
/// </summary>
/// <remarks>
/// <see cref="OpenedKeys"/> reads, <see cref="JobRunner"/> runs, <see cref="JobChanges"/> makes records, and <see cref="PendingCommit"/>
/// stores them. They are new in each round. This object is reused for its keyspace and its lists, which are a third of what a job would
/// allocate otherwise.
/// </remarks>
internal sealed partial class CommandWork(CommandWorkServices services) : RoundWork(default)
{
    private const int RequestsMax = 256;
    private const int RepliesBytesMax = 4 << 20; // the later jobs of a batch wait for the next round

    private readonly Keyspace _keys = new(default, services.Random, services.KeyspaceLimits);
    private readonly List<JobRequest> _requests = new(1);
    private readonly List<(Key Key, DigestRead Read)> _reads = new(1);
    private readonly List<UncommittedReply> _uncommitted = [];
    private RoundState _round;
    private int _peakEntries; // the most entries that its lists have had

    /// <inheritdoc/>
    public override bool MayGoToOwners => _requests.TrueForAll(static request => request.Role != LeaderRole.Borrower);

    /// <inheritdoc/>
    public override bool IsShared => _requests is [{ IsShared: true }, ..];

    /// <inheritdoc/>
    public override bool HasIndependentJobs =>
        IsShared
        && _requests.TrueForAll(static request =>
            Array.TrueForAll(request.Jobs, static job => job is { OnlySlot: not null, MayUseOtherKeys: false, Purpose: SlotPurpose.None })
        );

    /// <inheritdoc/>
    public override bool IsFallback => _requests is [var first, ..] && Fallbacks.IsFallback(first);

    /// <inheritdoc/>
    public override bool IsInRegion => _requests is [{ Batch.IsInRegion: true }, ..];

    /// <summary>The batches. The lock of the queues guards them until the work starts.</summary>
    public IReadOnlyList<JobRequest> Requests => _requests;

    private TimeProvider Time => services.Time;

    private bool ReportsTimes => services.Waits is not null;

    /// <summary>Adds a request before the work has begun. Returns false if it needs other work.</summary>
    public bool TryAdd(JobRequest request)
    {
        if (_requests.Count == RequestsMax || (_requests.Count > 0 && !IsOfSameKind(request)))
        {
            return false;
        }

        // Keep large changes apart from other requests: work has the deadline of its most urgent request, which would cut them short.
        if (_requests is [var first, ..] && LargeChange.HasTime(first.Deadline, Time) != LargeChange.HasTime(request.Deadline, Time))
        {
            return false;
        }

        _requests.Add(request);
        Span ??= Spans.Current;
        return true;
    }

    /// <inheritdoc/>
    public override LeadNeed TakeNeed()
    {
        var need = services.Leads.TakeWanted(Slot) ? LeadNeed.Ballot : LeadNeed.None;
        foreach (var request in _requests)
        {
            if (request.Batch.IsToFallback)
            {
                continue;
            }

            foreach (var job in request.Jobs)
            {
                var needOfJob =
                    job.WantsVote || job.Purpose is SlotPurpose.Snapshot or SlotPurpose.Receipt ? LeadNeed.Ballot
                    : job.IsWrite || job.Purpose == SlotPurpose.Leader ? LeadNeed.Order
                    : LeadNeed.None;
                if (needOfJob > need)
                {
                    need = needOfJob;
                }
            }
        }

        return need;
    }

    /// <inheritdoc/>
    public override IEnumerable<Slot> SlotsToBorrow()
    {
        foreach (var request in _requests)
        {
            // Borrow nothing in advance for a script without keys: it waits in the line of some slot, which it may never use.
            if (!request.IsShared && !Array.TrueForAll(request.Jobs, NamesItsSlots))
            {
                continue;
            }

            foreach (var slot in request.Slots)
            {
                if (Queues!.BelongsToHub(request.IsShared ? slot : request.Slot, request.Role))
                {
                    yield return slot;
                }
            }
        }

        static bool NamesItsSlots(Job job) => !job.Keys.IsEmpty || job.Purpose != SlotPurpose.None;
    }

    /// <inheritdoc/>
    public override void Open(RoundStart round)
    {
        _round.Deadline = Admit(round);
        _keys.Now = round.Now;
        _keys.Until = (_round.Deadline.Timestamp, Time);
        _keys.NotesEvents = services.Streams.AreEventsWanted;

        _round.Commit = new PendingCommit(services.Snapshots, services.Streams, services.Publisher, Authority, _round.Deadline);
        _round.Opened = new OpenedKeys(services.OpenedKeysServices, Authority, _round.Commit, _keys, _reads, _round.Deadline)
        {
            ClockShifts = round.ClockShifts,
        };
        _round.Changes = new JobChanges(
            services.JobChangesServices,
            Authority,
            _round.Commit,
            _round.Opened,
            _uncommitted,
            _round.Deadline
        );
        _round.Opened.BeginNamed(_requests, round.Reads);
    }

    /// <inheritdoc/>
    [AsyncMethodBuilder(typeof(PooledBuilder<>))]
    public override async ValueTask<Ending> RunAsync()
    {
        // Even a short request, such as an APPEND, may rewrite a large string. So it waits for a place among the large writes.
        if (_round.Opened.AwaitsLargeString() && _requests.Exists(static request => request.IsWrite))
        {
            var wait = IsShared ? WorkQueues.SharedWaitMax : _round.Deadline.Remaining(Time) / 4;
            _round.WritesLarge = await services.LargeWrites.TryEnterAsync(Deadline.After(wait, Time));
            if (!_round.WritesLarge)
            {
                return Ending.RunAgain;
            }
        }

        await _round.Opened.OpenNamedAsync();

        // Step 5 of an INCR (ARCHITECTURE.md): the jobs run in memory (runner.RunAsync below), and JobChanges.FinishAsync turns their
        // changes into records. Next: Round.RunAndCommit passes the ending through an EndingBatch to Proposer.Run.
        var runner = new JobRunner(services.JobRunnerServices, Authority, _round.Opened, _round.Changes, _requests, _round.Deadline);
        Deadline? stopAt = null; // so that many long scripts leave time for the commit
        foreach (var request in _requests)
        {
            if (request.IsShared && !TryAdmitShared(request))
            {
                continue;
            }

            if (request.Receipt is { } receipt && !await runner.TryAdmitAsync(request, receipt))
            {
                continue;
            }

            SkippedJobs? skipped = null;
            foreach (var job in request.Jobs)
            {
                if (request.IsShared && (skipped?.HoldBack(job) == true || !IsAdmitted(request, job)))
                {
                    Skip(request, job, ReplyOfSkipped(request, job), ref skipped);
                    continue;
                }

                var firstChange = _keys.Journal.Count;
                var isFull = _round.Changes.IsFull || request.RepliesBytes >= RepliesBytesMax || stopAt?.HasPassed(Time) == true;
                var began = Time.GetTimestamp();
                var waited = _round.Opened.WaitTime;
                var outcome = isFull ? JobOutcome.NextRound : await runner.RunAsync(request, job);
                if (ReportsTimes)
                {
                    request.NoteRun(job, Time.GetElapsedTime(began) - (_round.Opened.WaitTime - waited));
                }

                if (request.IsShared && !isFull && _keys.Journal.Count == firstChange && HasToGoAlone(request, job, outcome))
                {
                    Skip(request, job, Reply.SendAlone.Instance, ref skipped);
                    continue;
                }

                if (outcome.Kind == JobOutcomeKind.Redirected)
                {
                    request.RedirectIfUnanswered(outcome.Redirect);
                }

                if (!outcome.HasReplied || !_round.Changes.TryAdd(request, job, outcome.Reply, firstChange))
                {
                    break;
                }

                if (MayComeAgain(job, outcome.Reply))
                {
                    break;
                }

                if (stopAt is null && job.IsScriptOrTransaction)
                {
                    stopAt = Deadline.After(_round.Deadline.Remaining(Time) / 3, Time);
                }
            }

            _round.Commit.AddReceiptOf(request);
        }

        _round.StoresSince = _keys.Journal.Count > 0 ? Time.GetTimestamp() : null;
        return await _round.Changes.FinishAsync();
    }

    /// <inheritdoc/>
    protected override void Conclude(WriteAttempt attempt) => _round.Changes.Conclude(attempt);

    /// <inheritdoc/>
    protected override void Close(bool hasFailed)
    {
        if (_round.WritesLarge)
        {
            services.LargeWrites.Leave();
        }

        _round.Changes?.Close(hasFailed); // work may fail before it is opened
    }

    /// <inheritdoc/>
    protected override void Answer(Exception? problem)
    {
        var disk = _round.StoresSince is { } since ? Time.GetElapsedTime(since) : TimeSpan.Zero;
        foreach (var request in _requests)
        {
            if (ReportsTimes && _round.Opened is { } opened)
            {
                request.NoteWaits(opened.LoadTime, disk, opened.IsLoading);
            }

            if (problem is null && request.TryRestart())
            {
                Queues!.Add(request);
            }
            else
            {
                request.Answer(problem);
            }
        }

        var entries = _keys.Keys.Count + _keys.Journal.Count + _uncommitted.Capacity + _reads.Capacity + Lines.Capacity;
        _peakEntries = Math.Max(_peakEntries, entries);
        if (problem is null)
        {
            _keys.Clear();
            _requests.Clear();
            _reads.Clear();
            _uncommitted.Clear();
            _round = default;
            Span = null;
            Queues!.Reuse(this, _peakEntries);
        }
    }

    private bool IsOfSameKind(JobRequest request) =>
        request.IsShared == IsShared && Fallbacks.IsFallback(request) == IsFallback && request.Batch.IsInRegion == IsInRegion;

    // True if the sender may follow this reply up: repeat the job, fetch its other keys, or split it among its slots. The batch then stops
    // here, so that later jobs do not overtake this one.
    private bool MayComeAgain(Job job, Reply reply) =>
        reply is Reply.Needs ? !job.Keys.IsEmpty || job.Order == JobOrder.All
        : JobRunner.IsTooLarge(reply) ? !job.IsScriptOrTransaction && (job.Keys.Length > 1 || job.MayUseOtherKeys)
        : Errors.IsUnavailable(reply) ? Authority.SpansSlots && !(job.IsScriptOrTransaction && job.NeedsBallot)
        : reply is Reply.Skipped;

    // Decides which requests run, and returns the deadline of the most urgent. A request that is nearly out of time is sent back, since its
    // deadline would fail the others.
    private Deadline Admit(RoundStart round)
    {
        var earliest = long.MaxValue;
        foreach (var request in _requests)
        {
            var isCurrent = request.Since == round.Cluster.Topology.SinceOf(request.Slot);
            var hasTime = request.HasTimeToRun(services.Limits, services.Time, round.Timestamp);
            if (!request.TryPass(Authority.Admit(request)) || !isCurrent || !hasTime || HasLostTimeToBallots(request))
            {
                request.Jobs = [];
                continue;
            }

            // Work that cannot run atomic operations needs no receipt: it runs nothing that the sender would send again.
            request.Receipt = request.Jobs.Length > 0 && Authority.MayRunAtomic ? request.Batch.Receipt : null;
            earliest = Math.Min(earliest, request.Deadline.Timestamp);
        }

        return new Deadline(earliest);
    }

    // True if the batch begins with a script or transaction that has waited long for its ballots. It is sent back: the sender gives it its
    // full time again, and the ballots stay here. Only the first job counts, because each try may bring later jobs with new slots, and then
    // no job would ever run.
    private bool HasLostTimeToBallots(JobRequest request) =>
        SlowBallots is { } slots
        && request.Jobs is [{ IsScriptOrTransaction: true } first, ..]
        && first.Keys.ToArray().Select(static key => Slot.Of(key)).Intersect(slots).Any();

    private struct RoundState
    {
        public Deadline Deadline;
        public OpenedKeys Opened;
        public JobChanges Changes;
        public PendingCommit Commit;
        public long? StoresSince; // the timestamp at which the jobs ended and storing began; null if they have changed nothing
        public bool WritesLarge; // true while the work has a place among the large writes
    }
}

/// <summary>The services that every <see cref="CommandWork"/> of a node uses.</summary>
internal sealed record CommandWorkServices(
    NodeRandom Random,
    RecentWaits? Waits,
    Leads Leads,
    SlotSnapshots Snapshots,
    ChangeStreams Streams,
    Publisher Publisher,
    Turnstile LargeWrites,
    KeyspaceLimits KeyspaceLimits,
    JobChangesServices JobChangesServices,
    JobRunnerServices JobRunnerServices,
    OpenedKeysServices OpenedKeysServices,
    NodeLimits Limits,
    TimeProvider Time
);
