using System.Runtime.CompilerServices;

namespace Toystore.Storage.Rocks;

// The votes of deferred groups. A new one stays in memory until it is removed. It reaches the database only if its area is read, or its
// file of the log is deleted, before that. All of this requires _saving.
internal sealed unsafe partial class Shard
{
    private const int NewVotesMax = 16; // of a group. Each costs a lookup, and larger groups are promises, which stay

    private readonly UnsavedVotes _votes = new();

    // True if all votes that a group writes are new, and fit into memory.
    [SkipLocalsInit]
    private bool MayKeepVotes(List<WriteRequest> group, ShardShare share)
    {
        Span<byte> buffer = stackalloc byte[StoreKeyBytes.LengthMax];
        var count = 0;
        var bytes = 0L;
        foreach (var request in group)
        {
            foreach (ref readonly var change in request.Batch!.Changes)
            {
                if (change.Key.Area != StoreArea.Votes || change.Delete || !share.Has(change.Key.Slot))
                {
                    continue;
                }

                count++;
                bytes += change.Bytes.Length;
                if (count > NewVotesMax || !_votes.HasRoomFor(bytes) || MayBeThere(StoreKeyBytes.Write(change.Key, buffer)))
                {
                    return false;
                }
            }
        }

        return true;
    }

    // `areKept`: true if the database was not given the votes that the batch writes.
    private void ApplyToVotes(StoreBatch batch, ShardShare share, bool areKept)
    {
        foreach (ref readonly var change in batch.Changes)
        {
            if (change.Key.Area == StoreArea.Votes && share.Has(change.Key.Slot))
            {
                _votes.Remove(change.Key);
                if (areKept && !change.Delete)
                {
                    _votes.Add(change.Key, change.Bytes.Span);
                }
            }
        }
    }

    private bool TrySaveVotes()
    {
        lock (_saving)
        {
            _votes.Show((in place, key, record) => AddSaved(place, key, record, lacksName: false));
            var fails = Fails(WriteToDatabase(_saved));
            Empty(ref _saved);
            if (!fails)
            {
                _votes.Clear();
                return true;
            }
        }

        NoteStuck();
        return false;
    }

    private void SaveVotes()
    {
        if (!TrySaveVotes())
        {
            throw new StoreException(Trouble!.Sentence);
        }
    }
}
