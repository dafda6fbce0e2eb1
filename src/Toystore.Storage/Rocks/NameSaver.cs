using Toystore.Core;

namespace Toystore.Storage.Rocks;

/// <summary>Holds the <see cref="UnsavedNames"/> of a shard, and saves them: in the background if they are many, or when asked.</summary>
internal sealed class NameSaver
{
    private readonly ShardDatabase _database;
    private readonly RecordTable _records;
    private readonly RecordSaver _saver;
    private readonly ShardHealth _health;

    private readonly Lock _naming = new(); // guards _hasLostNames, and lets one thread at a time save or search _names
    private UnsavedNames _names;
    private bool _hasLostNames; // true once the database has refused some, which only the log can give back
    private bool _isSavingNames;

    public NameSaver(ShardDatabase database, RecordTable records, RecordSaver saver, ShardHealth health)
    {
        _database = database;
        _records = records;
        _saver = saver;
        _health = health;
        _names = new UnsavedNames(records, saver.Saving, WriteNames);
    }

    /// <inheritdoc cref="UnsavedNames.Add"/>
    public Lock.Scope Add(List<StoreKey> keys) => _names.Add(keys);

    /// <summary>Saves the fresh names, and returns the first of the others from <paramref name="start"/> to before an end.</summary>
    /// <exception cref="StoreException">The database has refused some names.</exception>
    public SortedSet<Key> Find(ReadOnlySpan<byte> start, ReadOnlySpan<byte> end, int max)
    {
        lock (_naming)
        {
            if (!TrySave(static names => names.SaveFresh()))
            {
                throw new StoreException(_health.Trouble!.Sentence);
            }

            return _names.Find(start, end, max);
        }
    }

    /// <summary>Saves the oldest names if enough are fresh: in the background, or at once if that has fallen behind.</summary>
    public void SaveIfDue()
    {
        if (_names.AreTooMany)
        {
            _ = TrySave(static names => names.SaveOldest());
        }
        else if (_names.AreDue && !Volatile.Read(ref _isSavingNames))
        {
            _database.RunInBackground(ref _isSavingNames, () =>
            {
                _ = TrySave(static names => names.SaveOldest());
                Volatile.Write(ref _isSavingNames, false);
                _database.Gate.Exit();
            });
        }
    }

    /// <summary>Saves all names; false if the database has refused some.</summary>
    public bool TrySaveAll(Tombstones tombstones) => TrySave(names => names.SaveAll(tombstones));

    /// <summary>Forgets the unsaved names, which the log gives back. Needs no lock, since the database is closed.</summary>
    public void NoteClosed()
    {
        _names = new UnsavedNames(_records, _saver.Saving, WriteNames);
        _hasLostNames = false;
    }

    private bool TrySave(Action<UnsavedNames> save)
    {
        lock (_naming)
        {
            save(_names);
            if (!_hasLostNames)
            {
                return true;
            }
        }

        _health.NoteStuck();
        return false;
    }

    // Requires RecordSaver.Saving.
    private void WriteNames(NameRun names)
    {
        if (!_saver.TryWrite(names))
        {
            _hasLostNames = true;
        }
    }
}
