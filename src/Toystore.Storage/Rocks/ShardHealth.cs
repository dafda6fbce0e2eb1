namespace Toystore.Storage.Rocks;

/// <summary>The failures of a shard's disk since its database was opened: why it takes no writes, and whether reopening helps.</summary>
/// <param name="directory">The directory of the shard, for messages.</param>
internal sealed class ShardHealth(string directory)
{
    private volatile bool _isStuck; // the database has refused records, names or votes that were unsaved
    private volatile bool _isLogInDoubt; // the log may have a write that readers were not shown, or lack one

    /// <summary>Raised when <see cref="NeedsReplay"/> may have become true.</summary>
    public event Action? Stuck;

    /// <summary>The reason why the shard takes no writes; null if it does. Cleared by the writer thread alone.</summary>
    public ShardTrouble? Trouble
    {
        get;
        private set => Volatile.Write(ref field, value);
    }

    /// <summary>True if scans fail until the database is opened again: it refuses unsaved records, and can get them from the log.</summary>
    public bool NeedsReplay => _isStuck && !_isLogInDoubt;

    /// <summary>
    /// Returns true if there is an error, after which the shard takes no writes. A trouble that needs a person is never replaced.
    /// </summary>
    public bool Fails(NativeError error)
    {
        if (error.Kind != NativeErrorKind.None && Trouble?.Outcome != StoreWrite.Failed)
        {
            Trouble = ShardTrouble.From(error, directory);
        }

        return error.Kind != NativeErrorKind.None;
    }

    /// <summary>Notes how a write to the log has ended. The log is in doubt if a failed write may have reached it.</summary>
    public void NoteOutcomeOfLog(NativeError error)
    {
        if (Fails(error) && !error.WroteNothing)
        {
            _isLogInDoubt = true;
        }
    }

    /// <summary>Notes how a sync of the log has ended. The log is in doubt after any failure.</summary>
    public void NoteOutcomeOfSync(NativeError error)
    {
        if (Fails(error))
        {
            _isLogInDoubt = true;
        }
    }

    /// <summary>Notes that the database has refused unsaved records, names or votes.</summary>
    public void NoteStuck()
    {
        _isStuck = true;
        Stuck?.Invoke();
    }

    /// <summary>Replaces the trouble with the reason why the database could not be opened.</summary>
    public void NoteFailedOpening(NativeError error) => Trouble = ShardTrouble.From(error, directory);

    /// <summary>Forgets the trouble, after an attempt to open the database for writing.</summary>
    public void ClearTrouble() => Trouble = null;

    /// <summary>Notes that the database is closed, so that the next opening replays the log. The trouble stays.</summary>
    public void NoteClosed()
    {
        _isStuck = false;
        _isLogInDoubt = false;
    }
}
