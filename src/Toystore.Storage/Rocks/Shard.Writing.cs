using System.Runtime.CompilerServices;
using Toystore.Core;
using Toystore.Core.Placement;

namespace Toystore.Storage.Rocks;

// A group of writes, on its way to the log, the database and the table. A group that only writes records is deferred: the database gets
// the small ones, and the names of new keys, when they are saved (Shard.Saving.cs). Votes and large records in such a group, and all other
// groups, reach the database at once.
internal sealed unsafe partial class Shard
{
    private const int BatchKeepBytes = 1 << 20;
    private const int DirectKeysMax = 8;

    private readonly Lock _writing = new(); // held from the log to the table, so that a file of the log ends between two groups
    private nint _batch = Native.rocksdb_writebatch_create();
    private readonly LogBatch _deferred = new();
    private readonly List<Key> _newKeys = []; // of the deferred group
    private readonly List<Key> _directKeys = []; // of its records that reach the database at once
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

                error = error.Kind == NativeErrorKind.None ? Apply(group, share, isDeferred) : error;
                if (Fails(error) && !error.WroteNothing)
                {
                    _isLogInDoubt = true;
                }

                SaveIfDue();
                return error;
            }
            finally
            {
                _deferred.Clear();
                Empty(ref _batch);
                _newKeys.Clear();
                _directKeys.Clear();
            }
        }
    }

    private bool MayDefer(List<WriteRequest> group, ShardShare share)
    {
        var (records, bytes) = (0, 0L);
        foreach (var request in group)
        {
            if (request.Batch is not { } batch)
            {
                return false;
            }

            foreach (ref readonly var change in batch.Changes)
            {
                if (
                    change is not ({ Key.Area: StoreArea.Votes } or { Key.Area: StoreArea.Data, Delete: false })
                    && share.Has(change.Key.Slot)
                )
                {
                    return false;
                }
            }

            (records, bytes) = (records + batch.Changes.Length, bytes + batch.Bytes);
        }

        // Missing names are looked for in the database. And where saving falls behind, RocksDB has to slow the writes down.
        return _isMarked && !_isCopied && _log!.Length < 2 * LogBytesMax && Records.HasRoomForUnsaved(records, bytes);
    }

    // Returns false if too many records have to reach the database at once.
    [SkipLocalsInit]
    private bool TryFillDeferred(List<WriteRequest> group, ShardShare share)
    {
        Span<byte> buffer = stackalloc byte[StoreKeyBytes.LengthMax];
        Span<byte> name = stackalloc byte[StoreKeyBytes.LengthMax];
        var bodies = false;
        foreach (var request in group)
        {
            foreach (ref readonly var change in request.Batch!.Changes)
            {
                if (!share.Has(change.Key.Slot))
                {
                    continue;
                }

                var key = StoreKeyBytes.Write(change.Key, buffer);
                if (change.Key.Area == StoreArea.Votes)
                {
                    Put(_batch, key, change.Bytes.Span, change.Delete);
                    continue;
                }

                var isKnown = Records.TryRead(change.Key, [], out var length, out _);
                if (!RecordTable.Suits(change) || _directKeys.Contains(change.Key.Key) || (!isKnown && MayHaveBody(key)))
                {
                    if (_directKeys.Count == DirectKeysMax)
                    {
                        Empty(ref _batch);
                        return false;
                    }

                    _directKeys.Add(change.Key.Key);
                    Put(_batch, key, change.Bytes.Span, delete: false, isThere: length > 0, ref bodies);
                    continue;
                }

                _deferred.Put(key, change.Bytes.Span);
                if (length == 0)
                {
                    name[0] = StoreKeyBytes.Names;
                    change.Key.Key.Span.CopyTo(name[1..]);
                    _deferred.Put(name[..(1 + change.Key.Key.Length)], []);
                    _newKeys.Add(change.Key.Key);
                }
            }
        }

        _deferred.Add(BytesOf(_batch)); // last, since no deferred record follows a direct one of the same key
        return true;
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
        var (bodies, removes) = (false, false);
        foreach (var request in group)
        {
            if (request.Batch is null)
            {
                var length = StoreKeyBytes.WritePrefix(request.Place, request.Place.Slot.Index, buffer);
                var end = buffer.Slice(length, length);
                StoreKeyBytes.WritePrefix(request.Place, request.Place.Slot.Index + 1, end);
                _ = TrySave(SlotRange.Of(request.Place, request.Place)); // the names to drop are looked up in the database
                Drop(_batch, buffer[..length], end);
                removes = true;
                continue;
            }

            foreach (ref readonly var change in request.Batch.Changes)
            {
                if (share.Has(change.Key.Slot))
                {
                    removes |= change.Delete; // the table does not show that yet
                    var isThere = !removes && Records.TryRead(change.Key, [], out var length, out _) && length > 0;
                    Put(_batch, StoreKeyBytes.Write(change.Key, buffer), change.Bytes.Span, change.Delete, isThere, ref bodies);
                }
            }
        }

        _ = removes && TrySaveNames(); // a name that is saved after its removal would stay for ever
    }

    // Makes a group that is in the log readable, or takes it out of the log again.
    private NativeError Apply(List<WriteRequest> group, ShardShare share, bool isDeferred)
    {
        if (isDeferred && BytesOf(_batch).Length == LogFormat.NumbersBytes)
        {
            Defer(group, share);
            return default;
        }

        NativeError error;
        lock (_saving)
        {
            Records.Pause(!isDeferred || _directKeys.Count > 0);
            error = WriteToDatabase(_batch);
            if (error.Kind == NativeErrorKind.None && isDeferred)
            {
                Defer(group, share);
            }
            else if (error.Kind == NativeErrorKind.None)
            {
                ApplyToTable(group, share, areSaved: true);
                _showsNames = _hasNames;
            }

            Records.Pause(false);
        }

        return error.Kind == NativeErrorKind.None ? error : error with { WroteNothing = _log!.TryTakeBack() };
    }

    private void Defer(List<WriteRequest> group, ShardShare share)
    {
        _names.Add(_newKeys);
        ApplyToTable(group, share, areSaved: false);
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

/// <summary>The slots of one shard among several.</summary>
internal readonly record struct ShardShare(int Index, int Shards)
{
    /// <summary>True if a slot belongs to the shard.</summary>
    public bool Has(Slot slot) => Shards == 1 || slot.Index % Shards == Index;
}
