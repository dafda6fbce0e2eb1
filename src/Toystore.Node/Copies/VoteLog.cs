using System.Runtime.CompilerServices;
using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Core.Versions;
using Toystore.Core.Voting;
using Toystore.Node.Cluster;
using Toystore.Node.Peers.Messages;
using Toystore.Node.Runtime;
using Toystore.Storage;
using Toystore.Tasks;

namespace Toystore.Node.Copies;

/// <summary>
/// This node's promises and votes, in memory and on the disk (docs/protocols/atomic.md). The votes of one message are one record, so a
/// round costs one write however many slots it has. A record is deleted when all its votes are dropped. Safe to call from any thread.
/// </summary>
/// <remarks>
/// A promise binds from the moment it is made, and is answered once it is on the disk. A vote is cast once it is on the disk, unless its
/// ballot is outdated then. So a record may have votes that were never cast, or were dropped long ago. The next process treats them as
/// open, which is no different from a proposal that arrives late.
/// </remarks>
internal sealed partial class VoteLog(
    IStore store,
    CurrentCluster cluster,
    Marks marks,
    DiskLife life,
    NodeRandom random,
    TimeProvider time
)
{
    private static readonly Entry Unused = new();

    private readonly Lock _lock = new(); // guards all fields below, and the entries and records that they hold
    private readonly List<Record> _records = []; // all that may be on the disk
    private Entry?[]? _entries; // by slot
    private ulong _recordNumber;
    private ulong _fence;
    private ulong _highest;

    /// <summary>Raised when the log gets a record after being empty.</summary>
    public event Action? HasRecords;

    /// <summary>The highest number of a ballot that this node has heard of.</summary>
    public ulong Highest => Volatile.Read(ref _highest);

    /// <summary>True if the disk has refused the latest promise. A full one does so only when its reserve is used up.</summary>
    public bool HasRefusedPromise
    {
        get => Volatile.Read(ref field);
        private set => Volatile.Write(ref field, value);
    }

    /// <summary>Notes the number of a ballot.</summary>
    public void Observe(ulong number)
    {
        if (number > Highest)
        {
            lock (_lock)
            {
                _highest = Math.Max(_highest, number);
            }
        }
    }

    /// <summary>Returns a number for new ballots. It counts as <see cref="Highest"/> at once, so a refilling owner fences it off.</summary>
    public ulong NextNumber()
    {
        lock (_lock)
        {
            return ++_highest;
        }
    }

    /// <summary>True unless this node has promised a higher ballot.</summary>
    public bool Admits(Slot slot, SlotBallot ballot)
    {
        lock (_lock)
        {
            return AcceptorOf(slot).Admits(ballot, _fence);
        }
    }

    /// <summary>Refuses the unanswered questions whose ballots this node no longer admits.</summary>
    public void RefuseOutvoted(SlotQuestion[] questions, SlotAnswer?[] answers)
    {
        lock (_lock)
        {
            for (var index = 0; index < answers.Length; index++)
            {
                if (answers[index] is null && !AcceptorOf(questions[index].Slot).Admits(questions[index].Vote.Ballot, _fence))
                {
                    answers[index] = SlotAnswer.Of(VoteVerdict.Outvoted);
                }
            }
        }
    }

    /// <summary>
    /// Finds the records that the unanswered questions ask to store: their own, or those of this node's open vote. Refuses a question if
    /// there are neither.
    /// </summary>
    public void FindChosen(SlotQuestion[] questions, SlotAnswer?[] answers, Span<Entries<VotedRecord>> records)
    {
        lock (_lock)
        {
            for (var index = 0; index < answers.Length; index++)
            {
                var asked = questions[index].Vote;
                var vote = asked.Open is null ? AcceptorOf(questions[index].Slot).Vote : asked;
                records[index] = vote.Records;
                if (vote.Open is null || vote.Ballot != asked.Ballot || vote.Number != asked.Number)
                {
                    answers[index] ??= SlotAnswer.Of(VoteVerdict.Outvoted);
                }
            }
        }
    }

    /// <summary>True if no ballot was ever promised here in a slot.</summary>
    public bool IsUnused(Slot slot) => _entries?[slot.Index] is null;

    /// <summary>True if the disk has a promise in a slot, so that the next process knows that keys may have been held there.</summary>
    public bool HasStoredPromise(Slot slot) => _entries?[slot.Index] is { HasStoredPromise: true };

    /// <summary>Stores a promise of a ballot that was won without this node, or of a higher one. Returns false if that fails.</summary>
    public async Task<bool> StorePromiseAsync(Slot slot, SlotBallot ballot)
    {
        Entry entry;
        ValueTask<StoreWrite> writing;
        lock (_lock)
        {
            var batch = new StoreBatch { MakesRoom = true };
            entry = EntryOf(slot);
            _ = entry.Acceptor.TryPromise(ballot, fence: 0);
            _highest = Math.Max(_highest, ballot.Number);
            PutPromise(batch, slot, entry);
            writing = Write(batch, Durability.Fsync);
        }

        if (await OutcomeOfAsync(writing) == StoreWrite.Done)
        {
            entry.HasStoredPromise = true;
        }

        return entry.HasStoredPromise;
    }

    /// <summary>Returns the node that was last known to use a slot's ballot; <c>default</c> if there is none.</summary>
    public NodeId LeaderOf(Slot slot) => _entries?[slot.Index]?.Leader ?? default;

    /// <summary>Notes the node that uses a slot's ballot; <c>default</c> if none does.</summary>
    public void NoteLeader(Slot slot, NodeId leader)
    {
        lock (_lock)
        {
            EntryOf(slot).Leader = leader;
        }
    }

    /// <summary>Returns the latest vote of a slot.</summary>
    public SlotVote VoteOf(Slot slot)
    {
        lock (_lock)
        {
            return AcceptorOf(slot).Vote;
        }
    }

    /// <summary>Promises the ballots of all unanswered questions, and fills in their answers.</summary>
    public async ValueTask PromiseAsync(PeerRequest.Votes request, SlotAnswer?[] answers)
    {
        var promised = new List<int>();
        ValueTask<StoreWrite> writing;
        lock (_lock)
        {
            var batch = new StoreBatch { MakesRoom = true };
            for (var index = 0; index < answers.Length; index++)
            {
                var slot = request.Each[index].Slot;
                var ballot = request.Each[index].Vote.Ballot;
                _highest = Math.Max(_highest, ballot.Number);
                if (answers[index] is not null || !EntryOf(slot).Acceptor.TryPromise(ballot, _fence))
                {
                    answers[index] ??= SlotAnswer.Of(VoteVerdict.Outvoted);
                    continue;
                }

                var entry = EntryOf(slot);
                entry.Leader = request.Leader;
                answers[index] = new SlotAnswer(VoteVerdict.Yes) { Vote = entry.Acceptor.Vote };
                PutPromise(batch, slot, entry);
                promised.Add(index);
            }

            writing = Write(batch, Durability.Fsync); // under the lock, so that the promises of a slot reach the disk in their order
        }

        if (promised.Count == 0)
        {
            return;
        }

        var verdict = VerdictOf(await OutcomeOfAsync(writing));
        HasRefusedPromise = verdict != VoteVerdict.Yes;
        if (verdict != VoteVerdict.Yes)
        {
            promised.ForEach(index => answers[index] = SlotAnswer.Of(verdict));
            return;
        }

        promised.ForEach(index => _entries![request.Each[index].Slot.Index]!.HasStoredPromise = true);
    }

    /// <summary>Votes on the unanswered questions whose use of the disk reserve matches the argument, and fills in their answers.</summary>
    [AsyncMethodBuilder(typeof(PooledBuilder))]
    public async ValueTask VoteAsync(PeerRequest.Votes request, bool usesReserve, SlotAnswer?[] answers)
    {
        var canWrite = request.Durability == Durability.Fsync || await life.NoteUnsyncedAsync();
        SlotQuestion[] votes;
        Record record;
        lock (_lock)
        {
            var count = 0;
            for (var index = 0; index < answers.Length; index++)
            {
                if (IsOpen(index))
                {
                    answers[index] = !canWrite ? SlotAnswer.Of(VoteVerdict.ReadOnly) : RefusalOf(request.Each[index]);
                    count += answers[index] is null ? 1 : 0;
                }
            }

            if (count == 0)
            {
                return;
            }

            votes = count == answers.Length ? request.Each : Open(count);
            record = AddRecord(votes); // with the check of the mark, so that no report comes between the two
        }

        var written = await WriteAsync(record, votes, request.Durability, usesReserve);
        lock (_lock)
        {
            for (var index = 0; index < answers.Length; index++)
            {
                if (IsOpen(index))
                {
                    answers[index] = SlotAnswer.Of(written != StoreWrite.Done ? VerdictOf(written) : Cast(request, index, record));
                }
            }

            record.Users--;
        }

        bool IsOpen(int index) => request.Each[index].Options.HasFlag(VoteOptions.UsesReserve) == usesReserve && answers[index] is null;

        SlotQuestion[] Open(int count)
        {
            var open = new SlotQuestion[count];
            for (int index = 0, next = 0; next < count; index++)
            {
                if (IsOpen(index))
                {
                    open[next++] = request.Each[index];
                }
            }

            return open;
        }
    }

    /// <summary>Drops the votes of proposals that a quorum has stored.</summary>
    public void Finish(Entries<FinishedProposal> finished)
    {
        lock (_lock)
        {
            foreach (var (slot, ballot, number) in finished)
            {
                Finish(slot, ballot, number);
            }
        }
    }

    /// <summary>Drops the votes of a proposal of this node, in the slots that it owns.</summary>
    public void Finish(ReadOnlySpan<SlotQuestion> rows, ClusterSnapshot begun)
    {
        lock (_lock)
        {
            foreach (ref readonly var row in rows)
            {
                if (begun.Owns(row.Slot))
                {
                    Finish(row.Slot, row.Vote.Ballot, row.Vote.Number);
                }
            }
        }
    }

    /// <summary>Refuses all ballots with numbers up to this from now on. Returns false if the disk did not store that.</summary>
    public async ValueTask<bool> FenceAsync(ulong fence)
    {
        ValueTask<StoreWrite> writing;
        lock (_lock)
        {
            _fence = Math.Max(_fence, fence);
            _highest = Math.Max(_highest, fence);
            writing = Write(new StoreBatch { MakesRoom = true }.Put(VoteRecords.FencePlace, VoteRecords.OfFence(_fence)), Durability.Fsync);
        }

        return await OutcomeOfAsync(writing) == StoreWrite.Done;
    }

    /// <summary>Adopts other owners' votes where they are later than this node's. Returns false if the disk did not store them.</summary>
    public async ValueTask<bool> AdoptAsync(List<(Slot Slot, SlotVote Vote)> others)
    {
        SlotQuestion[] votes = [.. others.Select(static each => new SlotQuestion(each.Slot, each.Vote))];
        Record record;
        lock (_lock)
        {
            record = AddRecord(votes);
        }

        var isStored = await WriteAsync(record, votes, Durability.Fsync, usesReserve: true) == StoreWrite.Done;
        lock (_lock)
        {
            foreach (var (slot, vote, _) in isStored ? votes : [])
            {
                Adopt(slot, vote, record);
            }

            record.Users--;
        }

        return isStored;
    }

    /// <summary>
    /// Returns the slots with a vote on the disk that a floor up to this mark could pass. They count as undelivered copies (atomic.md, rule
    /// 9).
    /// </summary>
    public SlotSet SlotsBelow(HybridTime mark)
    {
        lock (_lock)
        {
            return new SlotSet(_records.Where(record => record.Lowest <= mark).SelectMany(static record => record.Slots));
        }
    }

    /// <summary>Returns the verdict for the outcome of a write.</summary>
    public static VoteVerdict VerdictOf(StoreWrite written) =>
        written switch
        {
            StoreWrite.Done => VoteVerdict.Yes,
            StoreWrite.Full => VoteVerdict.Full,
            StoreWrite.ReadOnly => VoteVerdict.ReadOnly,
            StoreWrite.Overloaded => VoteVerdict.Busy,
            _ => VoteVerdict.Unsure,
        };

    // Requires the lock, as do all other methods below that await nothing.
    private SlotAnswer? RefusalOf(in SlotQuestion question) =>
        !EntryOf(question.Slot).Acceptor.Admits(question.Vote.Ballot, _fence) ? SlotAnswer.Of(VoteVerdict.Outvoted)
        : question.Options.HasFlag(VoteOptions.IsRecovered) ? null
        : !marks.TakesNew ? SlotAnswer.Of(VoteVerdict.Busy)
        : question.Vote.Lowest <= marks.Mark ? SlotAnswer.Of(VoteVerdict.TooLow)
        : null;

    // Casts a stored vote. If its ballot is outdated, the answer is Unsure, not a refusal: the next process may still find the vote. But a
    // recovery gets Outvoted. It infers nothing from a refusal, and must learn of its rival, or its jobs would fall back.
    private VoteVerdict Cast(PeerRequest.Votes request, int index, Record record)
    {
        var slot = request.Each[index].Slot;
        var vote = request.Each[index].Vote;
        var entry = EntryOf(slot);
        if (!cluster.IsSince(slot, vote.Ballot.Since) || !entry.Acceptor.TryVote(vote, _fence))
        {
            return request.Each[index].Options.HasFlag(VoteOptions.IsRecovered) ? VoteVerdict.Outvoted : VoteVerdict.Unsure;
        }

        entry.Leader = request.Leader;
        _highest = Math.Max(_highest, vote.Ballot.Number);
        SetRecord(entry, record);
        return VoteVerdict.Yes;
    }

    private void Finish(Slot slot, SlotBallot ballot, ulong number)
    {
        var entry = EntryOf(slot);
        entry.Acceptor.Finish(ballot, number);
        SetRecord(entry, entry.Record);
    }

    private void Adopt(Slot slot, SlotVote vote, Record? record)
    {
        var entry = EntryOf(slot);
        var before = entry.Acceptor.Vote;
        entry.Acceptor.Adopt(vote);
        _highest = Math.Max(_highest, vote.Ballot.Number);
        SetRecord(entry, entry.Acceptor.Vote == before ? entry.Record : record);
    }

    // Keeps a record from being deleted while the entry's vote in it is open.
    private static void SetRecord(Entry entry, Record? record)
    {
        entry.Record?.Users -= 1;
        entry.Record = entry.Acceptor.Vote.Open is null ? null : record;
        entry.Record?.Users += 1;
    }

    private ref readonly SlotAcceptor AcceptorOf(Slot slot) => ref (_entries?[slot.Index] ?? Unused).Acceptor;

    private Entry EntryOf(Slot slot) => (_entries ??= new Entry?[Slot.Count])[slot.Index] ??= new Entry();

    private static void PutPromise(StoreBatch batch, Slot slot, Entry entry)
    {
        if (entry.Acceptor.Vote is { Open: null } dropped)
        {
            entry.Dropped = dropped.Ballot;
        }

        batch.Put(VoteRecords.PromisePlace(slot), VoteRecords.OfPromise(slot, entry.Acceptor.Promise, entry.Dropped));
    }

    private Record AddRecord(SlotQuestion[] votes, StoreKey? place = null)
    {
        _recordNumber = _recordNumber == 0 ? random.Next() : _recordNumber + 1;
        var record = new Record(place ?? VoteRecords.VotesPlace(votes[0].Slot, _recordNumber), votes, time.GetTimestamp());
        _records.Add(record);
        if (_records.Count == 1)
        {
            HasRecords?.Invoke();
        }

        return record;
    }

    [AsyncMethodBuilder(typeof(PooledBuilder<>))]
    private async ValueTask<StoreWrite> WriteAsync(Record record, SlotQuestion[] votes, Durability durability, bool usesReserve)
    {
        var encoded = VoteRecords.Of(record.Place, votes);
        var bytes = store.CopiesBatches ? encoded.Written : encoded.Written.ToArray();
        var written = await OutcomeOfAsync(Write(new StoreBatch { MakesRoom = usesReserve }.Put(record.Place, bytes), durability));
        encoded.Release();
        return written;
    }

    private ValueTask<StoreWrite> Write(StoreBatch batch, Durability durability)
    {
        try
        {
            return batch.Changes.IsEmpty ? default : store.TracedWriteAsync(batch, durability);
        }
        catch (ObjectDisposedException)
        {
            return new(StoreWrite.Failed); // the node has stopped
        }
    }

    [AsyncMethodBuilder(typeof(PooledBuilder<>))]
    private static async ValueTask<StoreWrite> OutcomeOfAsync(ValueTask<StoreWrite> writing)
    {
        try
        {
            return await writing;
        }
        catch (ObjectDisposedException)
        {
            return StoreWrite.Failed;
        }
    }

    private sealed class Entry
    {
        public SlotAcceptor Acceptor;
        public NodeId Leader;
        public Record? Record; // of the open vote
        public SlotBallot Dropped; // as it was last handed to the store
        public SlotBallot DroppedOnDisk;
        public volatile bool HasStoredPromise; // only ever set, so it needs no lock
    }

    private sealed class Record(StoreKey place, SlotQuestion[] votes, long writtenAt)
    {
        public StoreKey Place => place;

        public Slot[] Slots { get; } = Array.ConvertAll(votes, static each => each.Slot);

        public HybridTime Lowest { get; } =
            new(
                votes.Aggregate(SlotVote.NoDot.Value, static (low, each) =>
                    each.Vote.Open is null ? low : Math.Min(low, each.Vote.Lowest.Value)
                )
            );

        public long OpenSince { get; set; } = writtenAt;

        public int Users { get; set; } = 1; // its writer, and then the slots whose open vote it has
    }
}
