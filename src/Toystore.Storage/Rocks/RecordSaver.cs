using System.Runtime.CompilerServices;

namespace Toystore.Storage.Rocks;

/// <summary>Saves to the database what only the log and the memory have: the unsaved records of the table, and names and votes.</summary>
internal sealed class RecordSaver(ShardDatabase database, RecordTable records, ShardHealth health) : IDisposable
{
    private const int SavedAtOnce = 128;

    private readonly NativeBatch _saved = new();

    /// <summary>
    /// The lock that is held while anything is written to the database, so that no older record follows a newer one. It also guards the
    /// batch of this class, and the unsaved votes.
    /// </summary>
    public Lock Saving { get; } = new();

    /// <summary>Saves the unsaved records of some slots, as <see cref="TrySave"/> does.</summary>
    /// <exception cref="StoreException">The database refuses them.</exception>
    public void Save(bool mayCut, params ReadOnlySpan<SlotRange> slots)
    {
        foreach (var range in slots)
        {
            if (!TrySave(range, mayCut))
            {
                throw new StoreException(health.Trouble!.Sentence);
            }
        }
    }

    /// <summary>
    /// Saves the unsaved records of some slots; false if the database refuses. Writes wait for each piece, so a slot with many records is
    /// cut. If they come faster than they are saved, the rest is one piece.
    /// </summary>
    public bool TrySave(SlotRange slots, bool mayCut = true, Tombstones tombstones = Tombstones.Save)
    {
        var cuts = mayCut ? 2 * records.UnsavedBytes / RecordEntry.CostOf(SavedAtOnce, 0) : 0;
        for (var slot = slots.First; slot <= slots.Last && records.UnsavedBytes > 0; )
        {
            bool fails;
            lock (Saving)
            {
                slot = records.BeginSaving(slot, slots.Last, SavedAtOnce, mayCut: cuts > 0, AddSaved, tombstones);
                cuts--;
                fails = health.Fails(database.Write(_saved));
                records.EndSaving(areSaved: !fails);
                _saved.Clear();
            }

            if (fails)
            {
                health.NoteStuck();
                return false;
            }
        }

        return true;
    }

    /// <summary>Writes names to the database; false if it refuses. Requires <see cref="Saving"/>.</summary>
    public bool TryWrite(NameRun names)
    {
        for (var index = 0; index < names.Count; index++)
        {
            _saved.Put(names[index], default, delete: false);
        }

        return TryWriteBatch();
    }

    /// <summary>Writes votes to the database; false if it refuses. Requires <see cref="Saving"/>.</summary>
    public bool TryWrite(UnsavedVotes votes)
    {
        votes.Show((in place, key, record) => AddSaved(place, key, record, lacksName: false));
        return TryWriteBatch();
    }

    /// <summary>Frees the native batch.</summary>
    public void Dispose() => _saved.Dispose();

    private bool TryWriteBatch()
    {
        var fails = health.Fails(database.Write(_saved));
        _saved.Clear();
        return !fails;
    }

    [SkipLocalsInit]
    private void AddSaved(in StorePlace place, ReadOnlySpan<byte> key, ReadOnlySpan<byte> record, bool lacksName)
    {
        var bytes = StoreKeyBytes.Write(place, key, stackalloc byte[StoreKeyBytes.LengthMax]);
        _saved.Put(bytes, record, delete: false);
        if (lacksName)
        {
            _saved.PutName(bytes, delete: false);
        }
    }
}
