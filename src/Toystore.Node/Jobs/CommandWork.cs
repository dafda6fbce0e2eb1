using System.Runtime.CompilerServices;
using Toystore.Commands;
using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Node.Cluster;
using Toystore.Node.Peers.Messages;
using Toystore.Node.Runtime;
using Toystore.Storage;
using Toystore.Tasks;

namespace Toystore.Node.Jobs;

/// <summary>
/// The Redis jobs of one slot in a round. They run one after the other in memory, and what they have changed is stored together. So any
/// number of them cost one quorum read for each key, and one quorum write.
/// </summary>
internal sealed partial class CommandWork(LeaderParts parts) : RoundWork(default)
{
    private const int RequestsMax = 256;
    private const int ChangedBytesMax = 32 << 20; // later jobs wait for the next round
    private const int RepliesBytesMax = 4 << 20; // the later jobs of that request do, too
    private const int ReusedSizeMax = 32; // entries of its lists, beyond which the work is not kept for another round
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

    private readonly Keyspace _keys = new(default, parts.Coordination.Random, parts.Limits);
    private JobRequest? _first;
    private JobRequest? _last;
    private int _requests;
    private ClusterSnapshot _cluster = null!;
    private Deadline _deadline;
    private bool _isAtomic;
    private bool _writesLarge; // true while it has a place among the large writes
    private bool? _needsRoom; // as the first job that has changed anything does; null unless disks are full

    private TimeProvider Time => parts.Coordination.Time;

    private bool IsFull => _keys.Journal.Count >= RecordsMax / 4 || _keys.ReplacedBytes + _keys.AddedBytes >= ChangedBytesMax;

    /// <summary>Adds a request before the work has begun. Returns false if it has too many.</summary>
    public bool TryAdd(JobRequest request)
    {
        if (_requests++ >= RequestsMax)
        {
            return false;
        }

        _last?.Next = request;
        (_first, _last) = (_first ?? request, request);
        Span ??= Spans.Current;
        return true;
    }

    /// <inheritdoc/>
    public override LeadNeed TakeNeed()
    {
        if (IsAtHub)
        {
            return LeadNeed.None; // it borrows each slot when a job first uses it
        }

        var need = parts.Leads.TakeWanted(Slot) ? LeadNeed.Ballot : LeadNeed.None;
        for (var request = _first; request is not null; request = request.Next)
        {
            foreach (var job in request.Batch.IsToFallback ? [] : request.Jobs)
            {
                var own =
                    job.WantsVote || job.Purpose is SlotPurpose.Snapshot or SlotPurpose.Receipt ? LeadNeed.Ballot
                    : job.IsWrite || job.Purpose == SlotPurpose.Leader ? LeadNeed.Order
                    : LeadNeed.None;
                need = own > need ? own : need;
            }
        }

        return need;
    }

    /// <inheritdoc/>
    /// <remarks>
    /// The work has the time of its most urgent request. One that is nearly out of time would fail the others, and is sent again.
    /// </remarks>
    public override void Open(RoundStart round)
    {
        var (deadline, wantsVote) = (long.MaxValue, false);
        for (var request = _first; request is not null; request = request.Next)
        {
            var admission = Authority.Admit(request);
            request.RedirectIfUnanswered((admission as Admission.Redirected)?.To);
            var isTaken =
                admission is Admission.Admitted
                && request.Since == round.Cluster.Topology.SinceOf(request.Slot)
                && Time.GetElapsedTime(round.Timestamp, request.Deadline.Timestamp) >= parts.Coordination.Limits.Timeout / 4;
            request.Jobs = isTaken ? request.Jobs : [];
            deadline = isTaken ? Math.Min(deadline, request.Deadline.Timestamp) : deadline;
            wantsVote = wantsVote || Array.Exists(request.Jobs, static job => job.WantsVote);
        }

        (_cluster, _deadline) = (round.Cluster, new Deadline(deadline));
        (_keys.Now, _keys.Until, _keys.Level) = (round.Now, (deadline, Time), round.Cluster.Topology.Level.Number);
        _keys.NotesEvents = parts.Streams.AreEventsWanted;
        _snapshotsBegun = parts.Snapshots.Begun is > 0 and var begun && Jobs().Any(static job => job.IsWrite) ? begun : 0;

        // An image has to be right even if the proposal is refused, so it is never made from this node's copy alone.
        if (wantsVote && (_snapshotsBegun == 0 || !parts.Snapshots.Has(Slot)))
        {
            Authority.SaveReadIfPossible();
        }

        BeginNamedKeys(round.Reads);
    }

    /// <inheritdoc/>
    [AsyncMethodBuilder(typeof(PooledBuilder<>))]
    public override async ValueTask<Ending> RunAsync()
    {
        // Step 5 of an INCR (ARCHITECTURE.md): the jobs run in memory, and their changes become records.
        if (
            MayWriteLargeString()
            && !(_writesLarge = await parts.LargeWrites.TryEnterAsync(Deadline.After(_deadline.Remaining(Time) / 4, Time)))
        )
        {
            return Ending.RunAgain;
        }

        await OpenBegunAsync(OpenedBytesMax / 4);
        for (var request = _first; request is not null; request = request.Next)
        {
            var (bytes, receipt) = (0L, ReceiptOf(request));
            foreach (var job in receipt is null || await AdmitsAsync(request, receipt) ? request.Jobs : [])
            {
                var before = _keys.Journal.Count;
                if (
                    IsFull
                    || bytes >= RepliesBytesMax
                    || await RunAsync(request, job) is not { } reply
                    || !TryKeep(request, job, reply, before, ref bytes)
                )
                {
                    break;
                }
            }

            if (receipt is not null)
            {
                NoteReplies(request, receipt);
            }
        }

        if (_keys.Journal.Count > 0 || _hasReceiptToStore)
        {
            return await PlanAsync();
        }

        return Note(Authority.Finish(NothingToStore, _deadline));
    }

    /// <inheritdoc/>
    protected override void Answer(Exception? problem)
    {
        EndFootprints();
        for (var request = _first; request is not null; request = request.Next)
        {
            if (problem is null)
            {
                request.Complete(new JobResult(request.Replies, request.Redirect));
            }
            else
            {
                request.Fail(problem);
            }
        }

        if (problem is null && _keys.Keys.Count + _keys.Journal.Count + _uncommitted.Capacity + _receipts.Count <= ReusedSizeMax)
        {
            Clear();
            Queues!.Reuse(this);
        }
    }

    // Its lists and tables are a third of what a job would allocate otherwise.
    private void Clear()
    {
        _keys.Clear();
        _uncommitted.Clear();
        (_first, _last, _requests, Span, _isAtomic, _writesLarge, _needsRoom) = (null, null, 0, null, false, false, null);
        (_unopened, _certainty, _transient, _openedBytes, _hasLoaded, _scouting) = (null, Certainty.Strict, null, 0, false, null);
        (_unsorted, _plan, _leftovers, _set, _stored, _begunKeys) = (null, null, null, null, 0, null);
        _isProposed = false;
        (_receiptsBytes, _hasReceiptToStore) = (0, false);
        _receipts.Clear();
        _begun.Clear();
    }

    // Adds the reply of a job that has run. Returns false, with the job undone, if it has to wait for the next round.
    private bool TryKeep(JobRequest request, Job job, Reply reply, int before, ref long bytes)
    {
        // A job that needs space would fail the commit of the removals beside it, if this disk is full or those of other owners are.
        var isDiskFull = _keys.Journal.Count > before && parts.Coordination.Store.Writable == StoreWrite.Full;
        if (isDiskFull || (_keys.Journal.Count > before && parts.Coordinator.HasMetFullDisks))
        {
            var needsRoom = !_keys.Journal.Skip(before).All(static change => change.NeedsNoRoom);
            if (needsRoom && isDiskFull)
            {
                _keys.UndoTo(before);
                reply = Errors.Of(parts.Coordinator.Unwritable());
            }
            else if (needsRoom != (_needsRoom ??= needsRoom))
            {
                _keys.UndoTo(before);
                return false;
            }
        }

        // Nothing is popped for a reply that cannot be sent.
        if ((bytes += JobCodec.SizeBound(reply)) > JobCodec.BytesMax && (request.Replies.Count > 0 || _keys.Journal.Count > before))
        {
            _keys.UndoTo(before);
            if (request.Replies.Count > 0)
            {
                return false;
            }

            reply = JobCodec.TooLarge;
        }

        KeepFootprint(job, before);
        var hasChanged = _keys.Journal.Count > before;
        request.HasChanged |= hasChanged;
        _isAtomic |= hasChanged && (job.IsAtomic || _keys.HasTurnedAtomic);
        if (_certainty == Certainty.Strict && (job.WantsVote || _keys.HasTurnedAtomic))
        {
            Authority.NoteAtomic();
        }

        if (_keys.Journal.Count > 0 || Authority.NeedsOwners)
        {
            _uncommitted.Add((request, request.Replies.Count, hasChanged));
        }

        if (_keys.Journal.Count > 0)
        {
            _keys.JoinLast(kept: 0);
        }

        request.Replies.Add(reply);
        return true;
    }

    // Runs a job, and again whenever it has found keys that are not open. Returns null if it has to wait for a later round.
    [AsyncMethodBuilder(typeof(PooledBuilder<>))]
    private async ValueTask<Reply?> RunAsync(JobRequest request, Job job)
    {
        if (job.Purpose != SlotPurpose.None)
        {
            return await RunOnSlotAsync(request, job);
        }

        if (request.Role == LeaderRole.Borrower)
        {
            Authority.NoteUse(job.Keys);
        }

        var acceptsStale = request.Batch.AcceptsStale && job.MayBeStale;
        var needed =
            job.IsAtomic ? Certainty.Strict
            : job.OnlyWrites ? Certainty.Alone
            : acceptsStale ? Certainty.Stale
            : Certainty.Sloppy;
        if (!TakePermitOf(job))
        {
            return UnknownUser;
        }

        var (seed, openUntil, isLong) = (parts.Coordination.Random.Next(), default(Deadline?), false);
        for (var runs = 1; ; runs++)
        {
            var certainty = acceptsStale && _certainty < Certainty.Sloppy ? CertaintyOf(job) : _certainty;
            if (certainty < needed || !Authority.MayRun(request, job))
            {
                return NoQuorum();
            }

            // A proposal has only what was read with a strict quorum. The job runs in a later round, without a vote.
            if (_certainty < Certainty.Strict && Authority.NeedsOwners)
            {
                Authority.DistrustOwnCopies();
                return null;
            }

            var before = _keys.Journal.Count;
            var run = isLong ? await RunAsideAsync(job, seed) : Run(job, seed, isBrief: true);
            if (run.IsLong)
            {
                (isLong, runs) = (true, runs - 1);
                continue;
            }

            if (_keys.HasTurnedAtomic && (_certainty < Certainty.Strict || !Authority.MayRunAtomic(request)))
            {
                _keys.UndoTo(before);
                return Authority.TryAskForBallot() ? null : NoQuorum();
            }

            if (
                needed == Certainty.Alone
                && _certainty < Certainty.Sloppy
                && run.Reply is not null
                && !await MayMergeAsync(request, job, before)
            )
            {
                _keys.UndoTo(before);
                return NoQuorum();
            }

            if (_keys.TakeRefusals() is { } refusals && run.Reply is not null) // any other job runs again
            {
                parts.Refused(job.User!, refusals);
            }

            if (run.Missing is not { } missing || _unopened?.Overlaps(missing) == true)
            {
                parts.Coordination.Counters.CountLookups(run.Reply is null ? default : _keys.Lookups);
                return acceptsStale && certainty == Certainty.Stale && run.Reply is not null ? new Reply.Stale(run.Reply) : run.Reply;
            }

            if (!Authority.LetsSpanSlots(job) && KeysOutside(request.Slot, missing) is { Count: > 0 } foreign)
            {
                // The whole batch goes on at the hub, so that the client's later jobs do not pass this one.
                var isForHub = _cluster.HasBallots && job.MaySpanSlots && !job.Keys.IsEmpty;
                request.RedirectIfUnanswered(isForHub ? Redirect.ToHub : null);
                return isForHub ? null : new Reply.Needs(foreign);
            }

            if (LacksSlot(request, job, missing.Select(static key => Slot.Of(key)), out var refusal))
            {
                return refusal;
            }

            if (ExcessOf(missing) is { } excess)
            {
                return ReferenceEquals(job, _first!.Jobs.FirstOrDefault()) ? excess : null; // others have opened keys before it
            }

            // Half of the time is left for the other jobs, and for the commit. Loaded collections stay, so the next round gets further.
            openUntil ??= Deadline.After(_deadline.Remaining(Time) / 2, Time);
            var isLate = runs > RunsInAnyCase && openUntil.Value.HasPassed(Time);
            if (isLate || !await TryOpenAsync(isLong ? missing : missing.Concat(Scout(job, seed)), openUntil.Value))
            {
                return _hasLoaded ? null : TooManyKeys;
            }

            if (Authority.LetsSpanSlots(job))
            {
                Authority.NoteUse([.. missing]);
            }
        }
    }

    // Returns false if the job has all these slots. Otherwise `reply` is its refusal, or null if it goes to another round.
    private bool LacksSlot(JobRequest request, Job job, IEnumerable<Slot> slots, out Reply? reply)
    {
        var lack = slots.Select(slot => Authority.Admit(request, job, slot)).FirstOrDefault(static each => each is not Admission.Admitted);
        request.RedirectIfUnanswered((lack as Admission.Redirected)?.To);
        reply = lack is Admission.Refused(var reason) ? Errors.Of(reason) : null;
        return lack is not null;
    }

    // Runs a job that is about a slot, and uses no key.
    private async ValueTask<Reply?> RunOnSlotAsync(JobRequest request, Job job)
    {
        await Authority.EnterAsync([request.Slot]);
        if (LacksSlot(request, job, [request.Slot], out var refusal))
        {
            return refusal;
        }

        if (job.Purpose == SlotPurpose.Leader)
        {
            return Reply.Of([Reply.Of((long)_cluster.Self.Value), Reply.Of(Authority is Borrowed)]);
        }

        if (job.Purpose == SlotPurpose.Recovery)
        {
            Authority.RequireVoteIn(request.Slot);
            return Reply.Ok;
        }

        if (!Authority.IsExclusiveIn(request.Slot) || _certainty < Certainty.Strict)
        {
            return NoQuorum();
        }

        if (job.Purpose == SlotPurpose.Receipt)
        {
            return SettleReceipt(request);
        }

        try
        {
            var tenure = new Tenure(request.Since, Authority.LeadOf(request.Slot));
            var reply = SnapshotJobs.Answer(parts, request.Slot, tenure, job.Commands[0], out var mustConfirm);
            if (mustConfirm)
            {
                Authority.NoteAtomic();
            }

            return reply;
        }
        catch (CommandException wrong)
        {
            return wrong.Reply;
        }
    }

    private Reply NoQuorum() => (Authority.Refusal ?? _transient) is { } refusal ? Errors.Of(refusal) : TooFewOwners;

    private static List<Key> KeysOutside(Slot slot, IReadOnlyList<Key> keys) => [.. keys.Where(key => Slot.Of(key) != slot)];

    // The lowest certainty of the keys that a job may use, so that a read does not fail for another job's key that is absent here.
    private Certainty CertaintyOf(Job job)
    {
        var lowest = job.MayUseOtherKeys ? _certainty : Certainty.Strict;
        foreach (var key in job.Keys)
        {
            lowest = _keys.IfOpen(key) is StoredKey stored && stored.Certainty < lowest ? stored.Certainty : lowest;
        }

        return lowest;
    }

    // Returns false if the job's user is not known here.
    private bool TakePermitOf(Job job)
    {
        var access = _cluster.Topology.Access;
        _keys.Permit = job.User is { } name && access.Find(name) is { IsOn: true } user ? access.PermitOf(user) : null;
        return job.User is null || _keys.Permit is not null;
    }

    private async Task<JobRun> RunAsideAsync(Job job, ulong seed)
    {
        var run = new JobRun(NoThread);
        await parts.LongWork.TryRunAsync(() => run = Run(job, seed, isBrief: false), Deadline.After(_deadline.Remaining(Time) / 2, Time));
        return run;
    }

    // `isBrief`: true on a thread that serves sockets, where a job ends as soon as it turns out to be long.
    private JobRun Run(Job job, ulong seed, bool isBrief)
    {
        var before = _keys.Journal.Count;
        var foreign = job.Foreign.Count == 0 ? [] : ForeignKeysOf(job);
        try
        {
            BeginFootprint(job);
            _keys.BeginJob(seed, isBrief);
            foreach (var key in foreign)
            {
                _keys.Open(key);
            }

            return HasReserved(job.Keys) ? new JobRun(Errors.ReservedKey) : new JobRun(ReplyOf(job));
        }
        catch (KeysNeededException needed)
        {
            _keys.UndoTo(before);
            return HasReserved([.. needed.Keys]) ? new JobRun(Errors.ReservedKey) : new JobRun(null) { Missing = needed.Keys };
        }
        catch (OrderNeededException needed)
        {
            _keys.UndoTo(before);
            (_unsorted ??= []).Add(needed);
            return default;
        }
        catch (LongJobException)
        {
            _keys.UndoTo(before);
            _ = _keys.TakeRefusals();
            return new JobRun(null) { IsLong = true };
        }
        finally
        {
            foreach (var key in foreign)
            {
                _keys.Close(key.Key);
            }
        }
    }

    private OpenKey[] ForeignKeysOf(Job job) =>
        [
            .. job
                .Foreign.Where(given => Authority.SpansSlots ? _keys.IfOpen(given.Key) is null : !Authority.Covers(given.Key))
                .Select(static given => new OpenKey(given.Key, NodeCommands.ContentOf(given.Dump) ?? default) { IsForeign = true }),
        ];

    // Returns null if the job asks for a version that the commit has yet to make.
    private Reply? ReplyOf(Job job)
    {
        _keys.Need(job.Keys);
        if (!job.IsTransaction)
        {
            var request = job.Commands[0];
            return job.Keys is [var key] && NodeCommands.AsksVersion(request) && _keys[key].Changes > 0 ? null : _keys.Run(request);
        }

        foreach (var watched in job.Watched)
        {
            var key = _keys[watched.Key];
            if (key.Changes > 0 || key.Version != watched.Version)
            {
                return Reply.NullArray.Instance;
            }
        }

        return _keys.RunAll(job.Commands);
    }

    // One run of a job. Without a reply it has been undone; if nothing else is set either, it has to wait for a later round.
    private readonly record struct JobRun(Reply? Reply)
    {
        public IReadOnlyList<Key>? Missing { get; init; } // the keys that it needs, and that are not open

        public bool IsLong { get; init; }
    }
}
