namespace Toystore.Storage.Rocks;

/// <summary>
/// Writes and removes the bodies of large records (<see cref="LargeRecord"/>). Heads are stored among the other records, and bodies apart,
/// under the same keys but for the first byte (<see cref="StoreKeyBytes.Bodies"/>).
/// </summary>
internal sealed unsafe class ShardBodies(ShardDatabase database)
{
    private volatile bool _hasBodies;

    /// <summary>
    /// Finds out whether the shard has any bodies. If it never had one, small records are written without a search for old bodies.
    /// </summary>
    public void NoteOpened()
    {
        byte first = StoreKeyBytes.Bodies,
            end = StoreKeyBytes.Bodies + 1;
        var options = Native.rocksdb_readoptions_create();
        Native.rocksdb_readoptions_set_fill_cache(options, 0);
        Native.rocksdb_readoptions_set_iterate_upper_bound(options, &end, 1);
        var iterator = Native.rocksdb_create_iterator(database.Handle, options);
        Native.rocksdb_iter_seek(iterator, &first, 1);
        byte* text = null;
        Native.rocksdb_iter_get_error(iterator, &text);
        _hasBodies = Native.rocksdb_iter_valid(iterator) != 0 || NativeError.Take(text).Kind != NativeErrorKind.None;
        Native.rocksdb_iter_destroy(iterator);
        Native.rocksdb_readoptions_destroy(options);
    }

    /// <summary>
    /// Adds a record, or its removal, to a batch. Also removes the body that the previous record under the key may have had. For the writer
    /// thread only.
    /// </summary>
    /// <param name="batch">The native batch.</param>
    /// <param name="key">The key of the record. Its first byte is changed.</param>
    /// <param name="bytes">The record to write.</param>
    /// <param name="delete">True to remove the record.</param>
    /// <param name="isThere">True if the database is known to have a record under the key, and so its name.</param>
    /// <param name="batchHasBody">True if the batch already has a body. The database does not show those in the batch yet.</param>
    public void PutRecord(NativeBatch batch, Span<byte> key, ReadOnlySpan<byte> bytes, bool delete, bool isThere, ref bool batchHasBody)
    {
        var isData = key[0] == (byte)StoreArea.Data;
        var headLength = isData ? HeadLengthOf(bytes) : bytes.Length;
        batch.Put(key, bytes[..headLength], delete);
        if (isData && (delete || !isThere))
        {
            batch.PutName(key, delete);
        }

        if (headLength < bytes.Length)
        {
            batchHasBody = true;
            _hasBodies = true;
            key[0] = StoreKeyBytes.Bodies;
            batch.Put(key, bytes[headLength..], delete: false);
        }
        else if (isData && _hasBodies)
        {
            key[0] = StoreKeyBytes.Bodies;
            if (batchHasBody || database.MayBeThere(key))
            {
                batch.Put(key, default, delete: true);
            }
        }
    }

    /// <summary>Adds to a batch the removal of the bodies in a range of records. Changes the first byte of both keys.</summary>
    public void Drop(NativeBatch batch, Span<byte> first, Span<byte> end)
    {
        if (_hasBodies)
        {
            first[0] = StoreKeyBytes.Bodies;
            end[0] = StoreKeyBytes.Bodies;
            batch.DropRange(first, end);
        }
    }

    /// <summary>True if the record of a key may have a body, which has to go at the moment at which the record is replaced.</summary>
    public bool MayHaveBody(Span<byte> key)
    {
        key[0] = StoreKeyBytes.Bodies;
        var mayBeThere = _hasBodies && database.MayBeThere(key);
        key[0] = (byte)StoreArea.Data;
        return mayBeThere;
    }

    // A record without a body is all head.
    private static int HeadLengthOf(ReadOnlySpan<byte> record)
    {
        var length = LargeRecord.HeadLengthOf(record);
        return length > 0 ? length : record.Length;
    }
}
