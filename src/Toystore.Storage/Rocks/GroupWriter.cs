using System.Runtime.CompilerServices;

namespace Toystore.Storage.Rocks;

/// <summary>Takes a group of writes to the log, the database and the table of a shard.</summary>
/// <remarks>
/// A group that changes only records and votes is <em>deferred</em>: the database gets the small records, the names of new keys and new
/// votes when they are saved (<see cref="RecordSaver"/>), and no removal of what it never had. The rest of such a group, and all other
/// groups, reach the database at once. The lock <c>writing</c> guards all fields.
/// </remarks>
internal sealed class GroupWriter(
    ShardDatabase database,
    RecordTable records,
    RecordSaver saver,
    ShardNames names,
    NameSaver unsavedNames,
    ShardVotes votes,
    ShardBodies bodies,
    LogTrimmer trimmer,
    ShardHealth health,
    Lock writing
) : IDisposable
{
    private const int DirectKeysMax = 8;

    private readonly NativeBatch _batch = new();
    private readonly LogBatch _deferred = new();
    private readonly List<StoreKey> _newKeys = []; // of the deferred group
    private readonly List<StoreKey> _directKeys = []; // of its records that reach the database at once
    private bool _hasRemovals; // of records, in the deferred group
    private bool _hasVotes;

    /// <summary>
    /// Writes the shard's part of a group, and sets <see cref="ShardHealth.Trouble"/> if that fails. <paramref name="addsNames"/>: true to
    /// add some of the names that are missing. For the thread that holds the write lock only.
    /// </summary>
    public NativeError Write(List<WriteRequest> group, ShardSlots share, bool sync, bool addsNames)
    {
        lock (writing)
        {
            try
            {
                var isDeferred = MayDefer(group, share) && TryFillDeferred(group, share);
                if (!isDeferred)
                {
                    Fill(group, share, addsNames);
                }

                var error = database.Log!.Append(isDeferred ? _deferred.Bytes : _batch.Bytes);
                if (error.Kind == NativeErrorKind.None && sync)
                {
                    database.Log.PrepareForSyncs();
                    error = database.Log.Sync();
                }

                if (error.Kind == NativeErrorKind.None)
                {
                    error = Apply(group, share, isDeferred);
                }

                health.NoteOutcomeOfLog(error);
                trimmer.SaveIfDue();
                unsavedNames.SaveIfDue();
                return error;
            }
            finally
            {
                _deferred.Clear();
                _batch.Clear();
                _newKeys.Clear();
                _directKeys.Clear();
                _hasRemovals = false;
                _hasVotes = false;
            }
        }
    }

    /// <summary>Frees the native batch.</summary>
    public void Dispose() => _batch.Dispose();

    private bool MayDefer(List<WriteRequest> group, ShardSlots share)
    {
        var changes = 0;
        var bytes = 0L;
        foreach (var request in group)
        {
            if (request.Batch is not { } batch)
            {
                return false;
            }

            foreach (ref readonly var change in batch.Changes)
            {
                if (change.Key.Area is not (StoreArea.Data or StoreArea.Votes) && share.Has(change.Key.Slot))
                {
                    return false;
                }
            }

            changes += batch.Changes.Length;
            bytes += batch.Bytes;
        }

        // Missing names are looked for in the database. And where saving falls behind, RocksDB has to slow the writes down.
        return names.AreMarked && trimmer.AllowsDeferring && records.HasRoomForUnsaved(changes, bytes);
    }

    // Returns false if the group has to reach the database at once after all.
    [SkipLocalsInit]
    private bool TryFillDeferred(List<WriteRequest> group, ShardSlots share)
    {
        Span<byte> buffer = stackalloc byte[StoreKeyBytes.LengthMax];
        var batchHasBody = false;
        foreach (var request in group)
        {
            foreach (ref readonly var change in request.Batch!.Changes)
            {
                if (share.Has(change.Key.Slot) && !TryAddDeferred(change, StoreKeyBytes.Write(change.Key, buffer), ref batchHasBody))
                {
                    _batch.Clear();
                    return false;
                }
            }
        }

        _deferred.Add(_batch.Bytes); // last, since no deferred change follows a direct one of the same key
        return true;
    }

    // Removals and direct records never share a deferred group, since the database would get them in the wrong order.
    private bool TryAddDeferred(in StoreChange change, Span<byte> key, ref bool batchHasBody)
    {
        if (change.Key.Area == StoreArea.Votes)
        {
            _hasVotes = true;
            _deferred.Put(key, change.Bytes.Span, change.Delete);
            return true;
        }

        var isKnown = records.TryRead(change.Key, [], out var length, out _);
        var replacesLarge = !isKnown && bodies.MayHaveBody(key);
        if (change.Delete)
        {
            _hasRemovals = true;
            _deferred.Delete(key);
            _deferred.PutName(key, delete: true);
            return !replacesLarge && _directKeys.Count == 0;
        }

        if (!RecordTable.Suits(change) || _directKeys.Contains(change.Key) || replacesLarge)
        {
            if (_directKeys.Count == DirectKeysMax || _hasRemovals)
            {
                return false;
            }

            _directKeys.Add(change.Key);
            bodies.PutRecord(_batch, key, change.Bytes.Span, delete: false, isThere: records.HasSavedName(change.Key), ref batchHasBody);
            return true;
        }

        _deferred.Put(key, change.Bytes.Span);
        if (length == 0 || _hasRemovals) // the table does not show the removals yet
        {
            _deferred.PutName(key, delete: false);
            _newKeys.Add(change.Key);
        }

        return true;
    }

    [SkipLocalsInit]
    private void Fill(List<WriteRequest> group, ShardSlots share, bool addsNames)
    {
        if (addsNames)
        {
            names.AddMissing(_batch);
        }

        names.Mark(_batch);
        Span<byte> buffer = stackalloc byte[StoreKeyBytes.LengthMax];
        var batchHasBody = false;
        var removes = false;
        foreach (var request in group)
        {
            if (request.Batch is null)
            {
                AddDrop(request.Place, buffer);
                removes = true;
                continue;
            }

            foreach (ref readonly var change in request.Batch.Changes)
            {
                if (share.Has(change.Key.Slot))
                {
                    removes |= change.Delete; // the table does not show that yet
                    var isThere = !removes && change.Key.Area == StoreArea.Data && records.HasSavedName(change.Key);
                    var key = StoreKeyBytes.Write(change.Key, buffer);
                    bodies.PutRecord(_batch, key, change.Bytes.Span, change.Delete, isThere, ref batchHasBody);
                }
            }
        }
    }

    // Adds the removal of all records of a place to the batch, with their names and bodies.
    private void AddDrop(StorePlace place, Span<byte> buffer)
    {
        var length = StoreKeyBytes.WritePrefix(place, place.Slot.Index, buffer);
        var first = buffer[..length];
        var end = buffer.Slice(length, length);
        StoreKeyBytes.WritePrefix(place, place.Slot.Index + 1, end);
        _ = saver.TrySave(SlotRange.Of(place, place)); // the names to drop are looked up in the database
        if (place.Area == StoreArea.Votes)
        {
            _ = votes.TrySave();
        }

        if (place.Area == StoreArea.Data)
        {
            names.Drop(_batch, first, end);
        }

        _batch.DropRange(first, end);
        if (place.Area == StoreArea.Data)
        {
            bodies.Drop(_batch, first, end);
        }
    }

    // Makes a group that is in the log readable, or takes it out of the log again.
    private NativeError Apply(List<WriteRequest> group, ShardSlots share, bool isDeferred)
    {
        if (isDeferred && !_hasVotes && !_hasRemovals && _directKeys.Count == 0)
        {
            Defer(group, share);
            return default;
        }

        NativeError error;
        lock (saver.Saving)
        {
            error = isDeferred ? ApplyDeferred(group, share) : ApplyAtOnce(group, share);
        }

        return error.Kind == NativeErrorKind.None ? error : error with { WroteNothing = database.Log!.TryTakeBack() };
    }

    private NativeError ApplyDeferred(List<WriteRequest> group, ShardSlots share)
    {
        var keepsVotes = _hasVotes && votes.MayKeep(group, share);
        AddWhatDatabaseNeeds(group, share, keepsVotes);
        records.Pause(_hasRemovals || _directKeys.Count > 0);
        var error = database.Write(_batch);
        if (error.Kind == NativeErrorKind.None)
        {
            Defer(group, share);
            foreach (var key in _directKeys)
            {
                _ = records.TakeName(new RecordName(key), Tombstones.Save); // the database has it now
            }

            foreach (var request in group)
            {
                votes.Apply(request.Batch!, share, keepsVotes);
            }
        }

        records.Pause(false);
        return error;
    }

    private NativeError ApplyAtOnce(List<WriteRequest> group, ShardSlots share)
    {
        records.Pause(true);
        var error = database.Write(_batch);
        if (error.Kind == NativeErrorKind.None)
        {
            ApplyToTable(group, share, areSaved: true);
            names.NoteBatchWritten();
            foreach (var request in group)
            {
                if (request.Batch is { } batch && !votes.IsEmpty)
                {
                    votes.Apply(batch, share, areKept: false);
                }
            }
        }

        records.Pause(false);
        return error;
    }

    // Adds a deferred group's removals of what the database may have, and its votes unless they are kept. This is decided only now, since
    // a record may have been saved while the log was synced.
    [SkipLocalsInit]
    private void AddWhatDatabaseNeeds(List<WriteRequest> group, ShardSlots share, bool keepsVotes)
    {
        Span<byte> buffer = stackalloc byte[StoreKeyBytes.LengthMax];
        foreach (var request in group)
        {
            foreach (ref readonly var change in request.Batch!.Changes)
            {
                if (!share.Has(change.Key.Slot))
                {
                    continue;
                }

                if (change.Key.Area == StoreArea.Votes && (!keepsVotes || (change.Delete && !votes.Has(change.Key))))
                {
                    _batch.Put(StoreKeyBytes.Write(change.Key, buffer), change.Bytes.Span, change.Delete);
                }
                else if (change is { Key.Area: StoreArea.Data, Delete: true } && !records.IsOnlyHere(change.Key))
                {
                    var key = StoreKeyBytes.Write(change.Key, buffer);
                    _batch.Put(key, [], delete: true);
                    _batch.PutName(key, delete: true);
                }
            }
        }
    }

    private void Defer(List<WriteRequest> group, ShardSlots share)
    {
        using (unsavedNames.Add(_newKeys))
        {
            ApplyToTable(group, share, areSaved: false);
        }
    }

    private void ApplyToTable(List<WriteRequest> group, ShardSlots share, bool areSaved)
    {
        foreach (var request in group)
        {
            if (request.Batch is not null)
            {
                records.Write(request.Batch.Changes, share, areSaved);
            }
            else if (request.Place.Area == StoreArea.Data)
            {
                records.Drop(request.Place.Slot);
            }
        }
    }
}
