using Toystore.Core.Placement;
using Toystore.Core.Voting;
using Toystore.Storage;

namespace Toystore.Node.Copies;

/// <content>Reads the records at the start, and deletes those that are no longer needed.</content>
internal sealed partial class VoteLog
{
    private const int RecordsOfPage = 4096;
    private const int BytesOfPage = 4 << 20;

    /// <summary>True if any record of votes may be on the disk.</summary>
    public bool AnyRecords
    {
        get
        {
            lock (_lock)
            {
                return _records.Count > 0;
            }
        }
    }

    /// <summary>
    /// Reads the disk; call it once. <paramref name="noteLoss"/> is called if something is damaged, and returns true once the loss is
    /// recorded. The damaged records are deleted then.
    /// </summary>
    public async Task LoadAsync(Func<ValueTask<bool>> noteLoss, CancellationToken cancellationToken)
    {
        var damaged = new StoreBatch();
        var isUnreadable = false;
        try
        {
            for (StoreKey? last = null; ; )
            {
                var first = last?.Slot ?? default;
                var end = new Slot(Slot.Count - 1);
                var page = await store.ScanAsync(StoreArea.Votes, first, last?.Key, end, RecordsOfPage, BytesOfPage, cancellationToken);
                foreach (var record in page.Records.Where(record => !TryLoad(record)))
                {
                    damaged.Delete(record.Key);
                }

                if (page.Complete)
                {
                    break;
                }

                last = page.Records[^1].Key;
            }
        }
        catch (StoreException)
        {
            isUnreadable = true;
        }
        catch (Exception problem) when (problem is OperationCanceledException or ObjectDisposedException)
        {
            return; // the node stops
        }

        if ((isUnreadable || !damaged.Changes.IsEmpty) && await noteLoss())
        {
            await OutcomeOfAsync(Write(damaged, Durability.Fsync));
        }
    }

    /// <summary>
    /// Returns the slots whose vote has been open for longer than <paramref name="age"/>, and restarts their age, so that they are returned
    /// again if they stay open. The votes of slots that this node no longer owns are forgotten instead.
    /// </summary>
    public List<Slot> TakeOld(TimeSpan age)
    {
        var old = new List<Slot>();
        lock (_lock)
        {
            foreach (var record in _records.Where(record => record.Users > 0 && time.GetElapsedTime(record.OpenSince) >= age))
            {
                record.OpenSince = time.GetTimestamp();
                foreach (var slot in record.Slots.Where(slot => EntryOf(slot).Record == record))
                {
                    if (cluster.Now.Owns(slot))
                    {
                        old.Add(slot);
                        continue;
                    }

                    EntryOf(slot).Acceptor.Forget(EntryOf(slot).Dropped);
                    SetRecord(EntryOf(slot), null);
                }
            }
        }

        return old;
    }

    /// <summary>
    /// Deletes the records that have no open vote, once the disk has the ballots of their dropped votes. One call at a time.
    /// </summary>
    public async ValueTask DeleteDroppedAsync()
    {
        var promises = new StoreBatch { MakesRoom = true };
        var ballots = new Dictionary<Entry, SlotBallot>();
        List<Record> unused;
        ValueTask<StoreWrite> writing;
        lock (_lock)
        {
            unused = _records.FindAll(static record => record.Users == 0);
            foreach (var slot in unused.SelectMany(static record => record.Slots))
            {
                var entry = EntryOf(slot);
                if (entry.Acceptor.Vote is { Open: null } vote && vote.Ballot > entry.DroppedOnDisk && ballots.TryAdd(entry, vote.Ballot))
                {
                    PutPromise(promises, slot, entry);
                }
            }

            writing = Write(promises, Durability.Fsync);
        }

        var deletes = new StoreBatch { Expected = unused.Count };
        unused.ForEach(record => deletes.Delete(record.Place));
        if (await OutcomeOfAsync(writing) != StoreWrite.Done || await OutcomeOfAsync(Write(deletes, Durability.Fsync)) != StoreWrite.Done)
        {
            return;
        }

        lock (_lock)
        {
            _records.RemoveAll(unused.ToHashSet().Contains);
            foreach (var (entry, ballot) in ballots)
            {
                entry.DroppedOnDisk = ballot;
                entry.HasStoredPromise = true;
            }
        }
    }

    private bool TryLoad(StoreRecord stored)
    {
        lock (_lock)
        {
            switch (VoteRecords.Read(stored))
            {
                case VoteRecords.Content.Fence(var fence):
                    _fence = fence;
                    _highest = Math.Max(_highest, fence);
                    return true;
                case VoteRecords.Content.Promise(var promise, var dropped):
                    var entry = EntryOf(stored.Key.Slot);
                    _ = entry.Acceptor.TryPromise(promise, fence: 0);
                    entry.HasStoredPromise = true;
                    entry.Dropped = dropped;
                    entry.DroppedOnDisk = dropped;
                    _highest = Math.Max(_highest, promise.Number);
                    Adopt(stored.Key.Slot, new SlotVote(dropped, 0, null), null);
                    return true;
                case VoteRecords.Content.Votes({ Length: > 0 } votes):
                    var record = AddRecord(votes, stored.Key);
                    Array.ForEach(votes, each => Adopt(each.Slot, each.Vote, record));
                    record.Users--;
                    return true;
                default:
                    return false;
            }
        }
    }
}
