using System.Runtime.CompilerServices;

namespace Toystore.Storage.Rocks;

// A group of writes, on its way to the log, the database and the table. A group that changes only records and votes is deferred: the
// database gets the small records, the names of new keys and new votes when they are saved (Shard.Saving.cs), and no removal of what it
// never had. The rest of such a group, and all other groups, reach the database at once.
internal sealed unsafe partial class Shard
{
    private const int BatchKeepBytes = 1 << 20;
    private const int DirectKeysMax = 8;

    private readonly Lock _writing = new(); // held from the log to the table, so that a file of the log ends between two groups
    private nint _batch = Native.rocksdb_writebatch_create();
    private readonly LogBatch _deferred = new();
    private readonly List<StoreKey> _newKeys = []; // of the deferred group
    private readonly List<StoreKey> _directKeys = []; // of its records that reach the database at once
    private bool _hasRemovals; // of records, in the deferred group
    private bool _hasVotes;
    private volatile bool _isLogInDoubt; // it may have a write that readers were not shown, or lack one

    /// <summary>
    /// Writes the shard's part of a group, and sets <see cref="Trouble"/> if that fails. <paramref name="addsNames"/>: true to add some of
    /// the names that are missing. For the thread that holds the pen only.
    /// </summary>
    public NativeError Write(List<WriteRequest> group, ShardShare share, bool sync, bool addsNames)
    {
        lock (_writing)
        {
            try
            {
                var isDeferred = MayDefer(group, share) && TryFillDeferred(group, share);
                if (!isDeferred)
                {
                    Fill(group, share, addsNames);
                }

                var error = _log!.Append(isDeferred ? _deferred.Bytes : BytesOf(_batch));
                if (error.Kind == NativeErrorKind.None && sync)
                {
                    _log.PrepareForSyncs();
                    error = _log.Sync();
                }

                if (error.Kind == NativeErrorKind.None)
                {
                    error = Apply(group, share, isDeferred);
                }

                NoteOutcomeOfLog(error);
                SaveIfDue();
                return error;
            }
            finally
            {
                _deferred.Clear();
                Empty(ref _batch);
                _newKeys.Clear();
                _directKeys.Clear();
                _hasRemovals = false;
                _hasVotes = false;
            }
        }
    }

    private void NoteOutcomeOfLog(NativeError error)
    {
        if (Fails(error) && !error.WroteNothing)
        {
            _isLogInDoubt = true;
        }
    }

    private bool MayDefer(List<WriteRequest> group, ShardShare share)
    {
        var records = 0;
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

            records = records + batch.Changes.Length;
            bytes = bytes + batch.Bytes;
        }

        // Missing names are looked for in the database. And where saving falls behind, RocksDB has to slow the writes down.
        return _isMarked && !_isCopied && _log!.Length < 2 * LogBytesMax && Records.HasRoomForUnsaved(records, bytes);
    }

    // Returns false if the group has to reach the database at once after all.
    [SkipLocalsInit]
    private bool TryFillDeferred(List<WriteRequest> group, ShardShare share)
    {
        Span<byte> buffer = stackalloc byte[StoreKeyBytes.LengthMax];
        var bodies = false;
        foreach (var request in group)
        {
            foreach (ref readonly var change in request.Batch!.Changes)
            {
                if (share.Has(change.Key.Slot) && !TryAddDeferred(change, StoreKeyBytes.Write(change.Key, buffer), ref bodies))
                {
                    Empty(ref _batch);
                    return false;
                }
            }
        }

        _deferred.Add(BytesOf(_batch)); // last, since no deferred change follows a direct one of the same key
        return true;
    }

    // Removals and direct records never share a deferred group, since the database would get them in the wrong order.
    private bool TryAddDeferred(in StoreChange change, Span<byte> key, ref bool bodies)
    {
        if (change.Key.Area == StoreArea.Votes)
        {
            _hasVotes = true;
            Log(key, change.Bytes.Span, change.Delete);
            return true;
        }

        var isKnown = Records.TryRead(change.Key, [], out var length, out _);
        var replacesLarge = !isKnown && MayHaveBody(key);
        if (change.Delete)
        {
            _hasRemovals = true;
            _deferred.Delete(key);
            LogName(key, delete: true);
            return !replacesLarge && _directKeys.Count == 0;
        }

        if (!RecordTable.Suits(change) || _directKeys.Contains(change.Key) || replacesLarge)
        {
            if (_directKeys.Count == DirectKeysMax || _hasRemovals)
            {
                return false;
            }

            _directKeys.Add(change.Key);
            Put(_batch, key, change.Bytes.Span, delete: false, isThere: Records.HasSavedName(change.Key), ref bodies);
            return true;
        }

        _deferred.Put(key, change.Bytes.Span);
        if (length == 0 || _hasRemovals) // the table does not show the removals yet
        {
            LogName(key, delete: false);
            _newKeys.Add(change.Key);
        }

        return true;
    }

    private void Log(ReadOnlySpan<byte> key, ReadOnlySpan<byte> record, bool delete)
    {
        if (delete)
        {
            _deferred.Delete(key);
        }
        else
        {
            _deferred.Put(key, record);
        }
    }

    // Overwrites a byte of the record's key.
    private void LogName(Span<byte> record, bool delete)
    {
        var name = record[(StoreKeyBytes.HeaderLength(StoreArea.Data) - 1)..];
        name[0] = StoreKeyBytes.Names;
        Log(name, [], delete);
    }

    // The body of a large record has to go at the moment at which the record is replaced.
    private bool MayHaveBody(Span<byte> key)
    {
        key[0] = StoreKeyBytes.Bodies;
        var mayBeThere = _hasBodies && MayBeThere(key);
        key[0] = (byte)StoreArea.Data;
        return mayBeThere;
    }

    [SkipLocalsInit]
    private void Fill(List<WriteRequest> group, ShardShare share, bool addsNames)
    {
        if (addsNames)
        {
            AddNames(_batch);
        }

        MarkNames(_batch);
        Span<byte> buffer = stackalloc byte[StoreKeyBytes.LengthMax];
        var bodies = false;
        var removes = false;
        foreach (var request in group)
        {
            if (request.Batch is null)
            {
                var length = StoreKeyBytes.WritePrefix(request.Place, request.Place.Slot.Index, buffer);
                var end = buffer.Slice(length, length);
                StoreKeyBytes.WritePrefix(request.Place, request.Place.Slot.Index + 1, end);
                _ = TrySave(SlotRange.Of(request.Place, request.Place)); // the names to drop are looked up in the database
                _ = request.Place.Area == StoreArea.Votes && TrySaveVotes();
                Drop(_batch, buffer[..length], end);
                removes = true;
                continue;
            }

            foreach (ref readonly var change in request.Batch.Changes)
            {
                if (share.Has(change.Key.Slot))
                {
                    removes |= change.Delete; // the table does not show that yet
                    var isThere = !removes && change.Key.Area == StoreArea.Data && Records.HasSavedName(change.Key);
                    Put(_batch, StoreKeyBytes.Write(change.Key, buffer), change.Bytes.Span, change.Delete, isThere, ref bodies);
                }
            }
        }
    }

    // Makes a group that is in the log readable, or takes it out of the log again.
    private NativeError Apply(List<WriteRequest> group, ShardShare share, bool isDeferred)
    {
        if (isDeferred && !_hasVotes && !_hasRemovals && _directKeys.Count == 0)
        {
            Defer(group, share);
            return default;
        }

        NativeError error;
        lock (_saving)
        {
            error = isDeferred ? ApplyDeferred(group, share) : ApplyAtOnce(group, share);
        }

        return error.Kind == NativeErrorKind.None ? error : error with { WroteNothing = _log!.TryTakeBack() };
    }

    private NativeError ApplyDeferred(List<WriteRequest> group, ShardShare share)
    {
        var keepsVotes = _hasVotes && MayKeepVotes(group, share);
        AddWhatDatabaseNeeds(group, share, keepsVotes);
        Records.Pause(_hasRemovals || _directKeys.Count > 0);
        var error = WriteToDatabase(_batch);
        if (error.Kind == NativeErrorKind.None)
        {
            Defer(group, share);
            foreach (var key in _directKeys)
            {
                _ = Records.TakeName(new RecordName(key), Tombstones.Save); // the database has it now
            }

            foreach (var request in group)
            {
                ApplyToVotes(request.Batch!, share, keepsVotes);
            }
        }

        Records.Pause(false);
        return error;
    }

    private NativeError ApplyAtOnce(List<WriteRequest> group, ShardShare share)
    {
        Records.Pause(true);
        var error = WriteToDatabase(_batch);
        if (error.Kind == NativeErrorKind.None)
        {
            ApplyToTable(group, share, areSaved: true);
            _showsNames = _hasNames;
            foreach (var request in group)
            {
                if (request.Batch is { } batch && !_votes.IsEmpty)
                {
                    ApplyToVotes(batch, share, areKept: false);
                }
            }
        }

        Records.Pause(false);
        return error;
    }

    // Adds a deferred group's removals of what the database may have, and its votes unless they are kept. This is decided only now, since
    // a record may have been saved while the log was synced.
    [SkipLocalsInit]
    private void AddWhatDatabaseNeeds(List<WriteRequest> group, ShardShare share, bool keepsVotes)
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

                if (change.Key.Area == StoreArea.Votes && (!keepsVotes || (change.Delete && !_votes.Has(change.Key))))
                {
                    Put(_batch, StoreKeyBytes.Write(change.Key, buffer), change.Bytes.Span, change.Delete);
                }
                else if (change is { Key.Area: StoreArea.Data, Delete: true } && !Records.IsOnlyHere(change.Key))
                {
                    var key = StoreKeyBytes.Write(change.Key, buffer);
                    Put(_batch, key, [], delete: true);
                    PutName(_batch, key, delete: true);
                }
            }
        }
    }

    private void Defer(List<WriteRequest> group, ShardShare share)
    {
        using (_names.Add(_newKeys))
        {
            ApplyToTable(group, share, areSaved: false);
        }
    }

    private void ApplyToTable(List<WriteRequest> group, ShardShare share, bool areSaved)
    {
        foreach (var request in group)
        {
            if (request.Batch is not null)
            {
                Records.Write(request.Batch.Changes, share, areSaved);
            }
            else if (request.Place.Area == StoreArea.Data)
            {
                Records.Drop(request.Place.Slot);
            }
        }
    }

    private NativeError WriteToDatabase(nint batch)
    {
        byte* text = null;
        if (BytesOf(batch).Length > LogFormat.NumbersBytes)
        {
            Native.rocksdb_write(_db, _tuning.Write, batch, &text);
        }

        return NativeError.Take(text, _directory);
    }

    // Returns true if there is an error, after which the shard takes no writes. A trouble that needs a person is never replaced.
    private bool Fails(NativeError error)
    {
        if (error.Kind != NativeErrorKind.None && Trouble?.Outcome != StoreWrite.Failed)
        {
            Trouble = ShardTrouble.From(error, _directory);
        }

        return error.Kind != NativeErrorKind.None;
    }

    private static ReadOnlySpan<byte> BytesOf(nint batch)
    {
        nuint length;
        return new ReadOnlySpan<byte>(Native.rocksdb_writebatch_data(batch, &length), checked((int)length));
    }

    // A native batch keeps its largest buffer for ever, so a large one is replaced.
    private static void Empty(ref nint batch)
    {
        if (BytesOf(batch).Length <= BatchKeepBytes)
        {
            Native.rocksdb_writebatch_clear(batch);
            return;
        }

        Native.rocksdb_writebatch_destroy(batch);
        batch = Native.rocksdb_writebatch_create();
    }
}
