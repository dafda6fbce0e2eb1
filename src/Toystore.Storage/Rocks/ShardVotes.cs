using System.Runtime.CompilerServices;

namespace Toystore.Storage.Rocks;

/// <summary>
/// The votes of deferred groups. A new one stays in memory until it is removed. It reaches the database only if its area is read, or its
/// file of the log is deleted, before that.
/// </summary>
/// <remarks><see cref="RecordSaver.Saving"/> guards the votes. The methods that save take it; callers of the others hold it.</remarks>
internal sealed class ShardVotes(ShardDatabase database, RecordSaver saver, ShardHealth health)
{
    private const int NewVotesMax = 16; // of a group. Each costs a lookup, and larger groups are promises, which stay

    private UnsavedVotes _votes = new();
    private UnsavedVotes _older = new(); // those from before the log's current file

    /// <summary>True if no vote is unsaved.</summary>
    public bool IsEmpty => _votes.IsEmpty && _older.IsEmpty;

    /// <summary>
    /// The size of the unsaved votes from before the log's current file, in bytes. Needs no lock, since it is only a hint.
    /// </summary>
    public long OlderBytes => _older.Bytes;

    /// <summary>True if a key has an unsaved vote.</summary>
    public bool Has(in StoreKey key) => _votes.Has(key) || _older.Has(key);

    /// <summary>Notes that the log has gone on in its next file. The votes of the one before the last must be saved.</summary>
    public void NoteNextFile() => (_votes, _older) = (_older, _votes);

    /// <summary>True if all votes that a group writes are new, and fit into memory.</summary>
    [SkipLocalsInit]
    public bool MayKeep(List<WriteRequest> group, ShardSlots share)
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
                var fits = count <= NewVotesMax && _votes.HasRoomFor(_older.Bytes + bytes, areSegments: request.Batch.HasOnlyNewKeys);
                if (!fits || (!request.Batch.HasOnlyNewKeys && database.MayBeThere(StoreKeyBytes.Write(change.Key, buffer))))
                {
                    return false;
                }
            }
        }

        return true;
    }

    /// <summary>
    /// Applies a batch to the unsaved votes. <paramref name="areKept"/>: true if the database was not given the votes that it writes.
    /// </summary>
    public void Apply(StoreBatch batch, ShardSlots share, bool areKept)
    {
        foreach (ref readonly var change in batch.Changes)
        {
            if (change.Key.Area == StoreArea.Votes && share.Has(change.Key.Slot))
            {
                _votes.Remove(change.Key);
                _older.Remove(change.Key);
                if (areKept && !change.Delete)
                {
                    _votes.Add(change.Key, change.Bytes.Span);
                }
            }
        }
    }

    /// <summary>Saves all unsaved votes; false if the database refuses.</summary>
    public bool TrySave() => TrySave(olderOnly: false);

    /// <summary>Saves the votes from before the log's current file; false if the database refuses.</summary>
    public bool TrySaveOlder() => TrySave(olderOnly: true);

    /// <summary>Saves all unsaved votes.</summary>
    /// <exception cref="StoreException">The database refuses them.</exception>
    public void Save()
    {
        if (!TrySave())
        {
            throw new StoreException(health.Trouble!.Sentence);
        }
    }

    /// <summary>Forgets the unsaved votes, which the log gives back. Needs no lock, since the database is closed.</summary>
    public void NoteClosed()
    {
        _votes.Clear();
        _older.Clear();
    }

    private bool TrySave(bool olderOnly)
    {
        lock (saver.Saving)
        {
            if (TryWrite(_older) && (olderOnly || TryWrite(_votes)))
            {
                return true;
            }
        }

        health.NoteStuck();
        return false;
    }

    private bool TryWrite(UnsavedVotes votes)
    {
        var isWritten = saver.TryWrite(votes);
        if (isWritten)
        {
            votes.Clear();
        }

        return isWritten;
    }
}
