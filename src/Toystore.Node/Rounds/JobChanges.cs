using System.Runtime.CompilerServices;
using Toystore.Commands;
using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Node.Blocking;
using Toystore.Node.Cluster;
using Toystore.Node.Collections;
using Toystore.Node.Copies;
using Toystore.Node.Jobs;
using Toystore.Node.Requests;
using Toystore.Node.Runtime;
using Toystore.Node.Voting;
using Toystore.Storage;
using Toystore.Tasks;

namespace Toystore.Node.Rounds;

/// <summary>
/// The changes of a <see cref="CommandWork"/> in one round, and the replies that depend on them. They go to the work's
/// <see cref="PendingCommit"/> as one write set, or as several if they are too large. If that fails, memory and the replies are taken back.
/// </summary>
/// <param name="services">The node's services that it uses.</param>
/// <param name="authority">The authority under which the changes are stored.</param>
/// <param name="commit">The commit that stores them.</param>
/// <param name="opened">The keys, whose journal has the changes.</param>
/// <param name="uncommitted">An empty list for the replies that depend on the commit.</param>
/// <param name="deadline">The deadline of the work.</param>
internal sealed class JobChanges(
    JobChangesServices services,
    Authority authority,
    PendingCommit commit,
    OpenedKeys opened,
    List<UncommittedReply> uncommitted,
    Deadline deadline
)
{
    private const int ChangedBytesMax = 32 << 20;
    private const long BytesOfRecord = 4000; // for timeouts, the overhead of each record counts as this many bytes

    private static readonly WriteOptions Options = new() { OmitsContext = true };
    private static readonly WriteOutcome NothingToStore = new WriteOutcome.Done(default, 0, default);

    private static readonly WriteOutcome PartlyStored = new WriteOutcome.Unknown(
        0,
        0,
        "The write takes several batches, and only a part of it is known to be stored."
    );

    private static readonly WriteOutcome.NotDone TooLarge = new(
        NotDoneReason.TooLarge,
        $"A transaction or script may store {WriteSetLimits.BytesMax >> 20} MiB, including overhead; nothing was done. Split it."
    );

    private static readonly Reply Undone = Errors.Of(
        ErrorCause.Busy,
        "A write that ran together with this command has an unknown outcome; this command changed nothing."
    );

    private bool _isAtomic;
    private bool _onlyRepairsHeads;
    private bool? _firstJobWrites; // null unless reads are kept apart from writes
    private bool? _firstWriteNeedsRoom; // null unless disks are full
    private (long Records, long Bytes)? _indivisibleSize; // of all changes; null unless an all-or-nothing transaction made some
    private FootprintWrites? _footprints;
    private List<OrderNeededException>? _unsorted;
    private CommitPlan? _plan; // null if nothing has changed
    private Leftovers? _leftovers;
    private WriteSet? _set; // the one that is being stored
    private int _storedCount; // the plan's writes that were stored before _set

    /// <summary>True if so much has changed that further jobs have to wait for the next round.</summary>
    public bool IsFull => Keys.Journal.Count >= WriteSetLimits.RecordsMax / 4 || Keys.ReplacedBytes + Keys.AddedBytes >= ChangedBytesMax;

    private TimeProvider Time => services.Time;

    private Keyspace Keys => opened.Keys;

    private bool HasRecords => Keys.Journal.Count > 0 || commit.Receipts is { HaveChanged: true };

    /// <summary>
    /// Adds a job that has replied. Returns false, with the job undone, if it has to wait for the next round. <paramref name="before"/>:
    /// the index of its first change in the journal.
    /// </summary>
    public bool TryAdd(JobRequest request, Job job, Reply reply, int before)
    {
        if (!IsOfFirstJobsKind(before) || !TryFitDisks(request, job, ref reply, before))
        {
            Keys.UndoTo(before);
            return false;
        }

        if (LargeChange.LacksTime(job, Keys, before, request.Deadline, Time))
        {
            Keys.UndoTo(before);
            Keep(request, job, LargeChange.NeedsTime, before);
            return false;
        }

        if (!TryFitMessage(request, ref reply, before) || !TryKeepInOneSet(job, before))
        {
            Keys.UndoTo(before);
            return false;
        }

        Keep(request, job, reply, before);
        return true;
    }

    /// <summary>Schedules the sorting of a large collection for when the round no longer changes it.</summary>
    public void SortAfterwards(OrderNeededException needed) => (_unsorted ??= []).Add(needed);

    /// <summary>Returns the ending of the work. If the changes take several write sets, it first stores all but the last.</summary>
    public ValueTask<Ending> FinishAsync()
    {
        if (opened.HeadsToRepair is { } keys && authority.NeedsOwners)
        {
            _onlyRepairsHeads = !HasRecords;
            keys.ForEach(Keys.Repair);
        }

        return HasRecords ? StoreAsync() : new(FinishWithoutRecords());
    }

    /// <summary>Takes the outcome of the ending.</summary>
    public void Conclude(WriteAttempt attempt)
    {
        NoteDots();
        attempt = commit.Conclude(attempt);
        if (attempt.Outcome is WriteOutcome.Done)
        {
            KeepInMemory();
        }
        else if (_onlyRepairsHeads)
        {
            PostponeReads(attempt);
        }
        else if (_storedCount > 0)
        {
            FailJobs(PartlyStored);
        }
        else if (attempt.StartsAgain || IsProposalUnavailable(attempt))
        {
            // If the ballot has ended, the next round refuses the atomic operations, and runs the others without one.
            PostponeJobs(mayBeStored: false);
        }
        else
        {
            FailJobs(attempt.Outcome);
        }
    }

    /// <summary>Lets go of the keys. <paramref name="hasFailed"/>: true if a bug has left them in an unknown state.</summary>
    public void Close(bool hasFailed)
    {
        Keys.End();
        foreach (var key in Keys.Keys)
        {
            if (hasFailed && key.Changes > 0)
            {
                services.Cache.Remove(key.Key);
            }
        }

        _unsorted?.ForEach(Sort);
        if (_set is not null)
        {
            _footprints?.Complete(_set);
        }
    }

    private static bool IsChangedOnWeakRead(OpenKey key) => key is StoredKey { Changes: > 0, Certainty: < Certainty.Strict };

    private static bool IsLikeFirst(ref bool? first, bool value)
    {
        first ??= value;
        return value == first;
    }

    private bool IsProposalUnavailable(WriteAttempt attempt) =>
        commit.IsProposed && attempt.Outcome is WriteOutcome.NotDone { Reason: NotDoneReason.Unavailable };

    // While commits fail, reads and writes get separate rounds, so that the reads do not fail with them.
    private bool IsOfFirstJobsKind(int before) =>
        !services.RefusedReads.AreRecent || IsLikeFirst(ref _firstJobWrites, Keys.Journal.Count > before);

    // While a disk of any owner is full, keeps jobs that need space and jobs that only remove in separate rounds, so that the removals do
    // not fail with the others. Returns false if the job has to wait. A job that needs space on this node's full disk is undone and gets an
    // error, if no other node can run it.
    private bool TryFitDisks(JobRequest request, Job job, ref Reply reply, int before)
    {
        if (Keys.Journal.Count <= before)
        {
            return true;
        }

        var isDiskFull = IsStoppedByOwnDisk(request);
        if (!isDiskFull && !services.StoreRefusals.HasMetFullDisks)
        {
            return true;
        }

        var needsRoom = !Keys.Journal.Skip(before).All(static change => change.NeedsNoRoom);
        if (!needsRoom || !isDiskFull)
        {
            return IsLikeFirst(ref _firstWriteNeedsRoom, needsRoom);
        }

        if (job.IsWrite && !request.Batch.IsLastResort && !Leads.IsSoleOwner(services.Cluster.Now, request.Slot))
        {
            return false; // the disk has filled since the batch arrived, so its next try goes to another node
        }

        Keys.UndoTo(before);
        reply = Errors.Of(services.StoreRefusals.Unwritable());
        return true;
    }

    // Returns false if the reply has to wait for the next message. A job whose reply fits no message is undone, so that it pops nothing.
    private bool TryFitMessage(JobRequest request, ref Reply reply, int before)
    {
        request.RepliesBytes += JobCodec.SizeBound(reply);
        if (request.RepliesBytes <= JobCodec.BytesMax)
        {
            return true;
        }

        if (request.Replies.Count > 0)
        {
            return false;
        }

        if (Keys.Journal.Count > before)
        {
            Keys.UndoTo(before);
            reply = JobCodec.TooLarge;
        }

        return true;
    }

    private bool IsStoppedByOwnDisk(JobRequest request) =>
        services.Store.Writable == StoreWrite.Full && !services.Fitness.LeadsWhileFull(request.Role, request.Slot);

    // An all-or-nothing transaction shares a round only with changes that fit into its write set. The plan has the exact check.
    private bool TryKeepInOneSet(Job job, int before)
    {
        if (Keys.Journal.Count == before || (_indivisibleSize is null && !AllOrNothing.IsMarked(job.Commands)))
        {
            return true;
        }

        var earlier = _indivisibleSize.GetValueOrDefault();
        var added = AllOrNothing.SizeOf(Keys.Journal, _indivisibleSize is null ? 0 : before);
        var records = earlier.Records + added.Records;
        var bytes = earlier.Bytes + added.Bytes;
        if (before > 0 && !WriteSetLimits.SurelyFit(records, bytes))
        {
            return false;
        }

        _indivisibleSize = (records, bytes);
        return true;
    }

    private void Keep(JobRequest request, Job job, Reply reply, int before)
    {
        if (job.Footprint is not null)
        {
            _footprints ??= new FootprintWrites(Keys);
        }

        _footprints?.Add(job, before);
        var hasChanged = Keys.Journal.Count > before;
        request.HasChanged |= hasChanged;
        _isAtomic |= hasChanged && (job.IsAtomic || Keys.HasTurnedAtomic);
        if (opened.Certainty == Certainty.Strict && (job.WantsVote || Keys.HasTurnedAtomic))
        {
            authority.NoteAtomic();
        }

        if (Keys.Journal.Count > 0 || authority.NeedsOwners)
        {
            uncommitted.Add(new UncommittedReply(request, request.Replies.Count, hasChanged));
        }

        if (Keys.Journal.Count > 0)
        {
            Keys.JoinLast(kept: 0);
        }

        request.Replies.Add(reply);
    }

    [AsyncMethodBuilder(typeof(PooledBuilder<>))]
    private async ValueTask<Ending> StoreAsync()
    {
        _plan = new CommitPlan(services.Cache, services.Random, UnixTime.From(Keys.Now), services.Floors, authority.Cluster.Topology)
        {
            Limits = services.Packing,
            View = authority.Cluster.View,
            IsAtomic = authority.CommitsAtomically,
        };
        _plan.Add(Keys);

        // Run again if a changed key was read without a strict quorum. A voted write covers all earlier writes of this process, so it would
        // erase the packed elements that the read has missed.
        if (authority.IsVoted && opened.Certainty < Certainty.Strict && Keys.Keys.Any(IsChangedOnWeakRead))
        {
            authority.DistrustOwnCopies();
            return Ending.RunAgain;
        }

        if (_plan.Leftovers is { } removals)
        {
            _leftovers = new Leftovers(removals.GetEnumerator());
            _plan.Writes.AddRange(_leftovers.Take(WriteSetLimits.RecordsMax - _plan.Writes.Count));
        }

        var isKnown = _plan.KnownRecords();
        commit.AnnounceAfterwards(_plan.Events, _plan.Messages);
        var isOneSet = WriteSetLimits.CountFitting(_plan.Writes, 0, out _) == _plan.Writes.Count;
        if (!isOneSet && _indivisibleSize is not null)
        {
            return Ending.Decided(TooLarge);
        }

        if (!isOneSet || !authority.CommitsAtomically)
        {
            _plan.PostponeDrops(Keys, includesRemoved: !isOneSet);
        }

        var receipts = commit.PrependReceipts(_plan.Writes, isOneSet);
        while (_storedCount < _plan.Writes.Count)
        {
            _set = NextSet(isKnown, _storedCount == 0 ? receipts : 0);
            var ending = await commit.StoreAsync(_set);
            var isLastSet = _storedCount + _set.Places.Length == _plan.Writes.Count && !_plan.HasPostponedDrops;
            if (ending.Kind == EndingKind.Decided || isLastSet)
            {
                return ending;
            }

            var attempt = await StoreAheadAsync(ending);
            if (attempt.Outcome is not WriteOutcome.Done)
            {
                return Ending.Decided(attempt);
            }

            NoteSetStored(_plan, _set);
        }

        return FinishWithoutRecords();
    }

    // Stores a set that is not the last, without waiting for the end of the round.
    private async ValueTask<WriteAttempt> StoreAheadAsync(Ending ending)
    {
        if (ending.Kind == EndingKind.Propose)
        {
            ending.Proposal.IsPartial = true;
        }

        var storing = new AwaitedOutcome();
        EndingBatch.RunAlone(services.Claims, services.CommitServices, authority.Cluster, ending, storing);
        return await storing.Result;
    }

    private void NoteSetStored(CommitPlan plan, WriteSet set)
    {
        NoteDots();
        foreach (var dot in set.Dots)
        {
            plan.NoteStored(_storedCount, dot);
            _storedCount++;
        }

        if (_storedCount == plan.Writes.Count)
        {
            plan.AddPostponedDrops();
        }
    }

    private Ending FinishWithoutRecords()
    {
        if (uncommitted.Count == 0 && authority.HasMetBusySlots)
        {
            return Ending.RunAgain; // no reply depends on what was read
        }

        return commit.Confirm(NothingToStore);
    }

    private WriteSet NextSet(Predicate<Key>? isKnown, int receipts)
    {
        var all = _plan!.Writes;
        var count = receipts + WriteSetLimits.CountFitting(all, _storedCount + receipts, out var bytes);
        var places = new StoreKey[count];
        var first = _storedCount;
        for (var index = 0; index < count; index++)
        {
            var planned = all[_storedCount + index];
            places[index] = planned.PlaceIn(authority.SlotOf(planned.Key));
        }

        var storeBy = Deadline.After(services.Limits.TimeoutOf(bytes + (BytesOfRecord * count)), Time);
        return new WriteSet(places, index => all[first + index].Write, Options)
        {
            IsAtomic = _isAtomic,
            BeginBy = _storedCount == 0 ? deadline : storeBy,
            Deadline = storeBy,
            IsKnown = isKnown,
            ReadAloneAt = authority.ReadAloneAt,
        };
    }

    private void NoteDots()
    {
        for (var index = 0; index < _set?.Dots.Length; index++)
        {
            _plan!.Writes[_storedCount + index].Element?.Dot = _set.Dots[index];
        }
    }

    // A job that has changed nothing is sent again, unless it could then see a later write of its batch.
    private void FailJobs(WriteOutcome failure)
    {
        var mayBeStored = failure is WriteOutcome.Unknown;
        _plan?.Revert(Keys, mayBeStored);
        var error = ReferenceEquals(failure, TooLarge) ? Errors.Of(ErrorCause.TooLarge, TooLarge.Detail) : Errors.Of(failure);
        JobRequest? withLaterWrite = null;
        foreach (var (request, index, hasChanged) in Enumerable.Reverse(uncommitted))
        {
            if (hasChanged || _plan is null)
            {
                request.Replies[index] = error;
                withLaterWrite = request;
            }
            else
            {
                request.Replies[index] = mayBeStored && request == withLaterWrite ? Undone : Reply.SendAgain.Instance;
                services.RefusedReads.Note();
            }
        }
    }

    // No job has changed anything, so all can run again, whatever has become of the heads.
    private void PostponeReads(WriteAttempt attempt)
    {
        var isRefused = attempt.Outcome is WriteOutcome.NotDone { Reason: not (NotDoneReason.Unavailable or NotDoneReason.Overloaded) };
        opened.HeadsToRepair!.ForEach(key => services.Opener.Repairs.Note(key.Key, isRefused ? HeadRepair.Refused : HeadRepair.Due));
        PostponeJobs(mayBeStored: _storedCount > 0 || attempt.Outcome is WriteOutcome.Unknown);
    }

    // A job without a reply is sent again.
    private void PostponeJobs(bool mayBeStored)
    {
        _plan?.Revert(Keys, mayBeStored);
        foreach (var (request, index, _) in Enumerable.Reverse(uncommitted))
        {
            request.Replies.RemoveRange(index, request.Replies.Count - index); // with those of skipped jobs
        }
    }

    private void KeepInMemory()
    {
        if (_plan is not { } plan)
        {
            return;
        }

        foreach (var (key, cached) in plan.Changed)
        {
            if (authority.SpansSlots && !authority.Cluster.Owns(Slot.Of(key)))
            {
                services.Waiters.Wake(key);
            }

            if (cached is not null)
            {
                services.Cache.NoteUse(cached);
            }
            else if (Keys.IfOpen(key) is StoredKey { Cached: not null })
            {
                services.Cache.Remove(key);
            }

            if (cached is { Collection.Count: 0 })
            {
                services.Tidier.Note(key);
            }
        }

        if (_leftovers is not null)
        {
            _ = _leftovers.RemoveAsync(services.LeftoversServices, Options, authority.Cluster.View);
        }
    }

    // Sorts on another thread. The collection counts as loading meanwhile, so that only the jobs for its key wait.
    private void Sort(OrderNeededException needed)
    {
        if (needed.Key is StoredKey { Cached: { Loading.IsCompleted: true } cached } && services.Cache.Find(cached.Key) == cached)
        {
            cached.Loading = services.LongWork.TryRunAsync(() => cached.Collection.OrderOf(needed.Order));
        }
    }
}

/// <summary>A reply that holds only if its <see cref="PendingCommit"/> succeeds.</summary>
/// <param name="Request">The batch.</param>
/// <param name="Index">The position among its replies.</param>
/// <param name="HasChanged">True if the job has changed something itself.</param>
internal readonly record struct UncommittedReply(JobRequest Request, int Index, bool HasChanged);

/// <summary>The services that every <see cref="JobChanges"/> of a node uses.</summary>
internal sealed record JobChangesServices(
    CurrentCluster Cluster,
    NodeRandom Random,
    IStore Store,
    LeaderFitness Fitness,
    StoreRefusals StoreRefusals,
    LeadClaims Claims,
    KeyWaiters Waiters,
    RefusedReads RefusedReads,
    PackingLimits Packing,
    KeyOpener Opener,
    CollectionCache Cache,
    CollectionTidier Tidier,
    SlotFloors Floors,
    LongWork LongWork,
    CommitServices CommitServices,
    LeftoversServices LeftoversServices,
    NodeLimits Limits,
    TimeProvider Time
);
