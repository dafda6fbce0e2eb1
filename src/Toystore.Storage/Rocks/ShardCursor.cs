namespace Toystore.Storage.Rocks;

/// <summary>
/// An iterator over one shard. Keys and values are native memory, valid until the next move. Dispose it: nothing else frees it.
/// </summary>
internal sealed unsafe class ShardCursor : IDisposable
{
    private readonly ShardDatabase.Lease _lease;
    private readonly nint _options;
    private readonly nint _iterator;
    private byte* _key;
    private int _keyLength;

    /// <param name="database">The database of the shard, which stays open until <see cref="Dispose"/>.</param>
    /// <param name="snapshot">The snapshot to read; null for what the database has now, without bodies and unsaved records.</param>
    /// <param name="end">The first key that is out of range. Its memory must stay in place until <see cref="Dispose"/>.</param>
    /// <param name="endLength">The length of that key.</param>
    /// <param name="readAheadBytes">The number of bytes that are read from the disk at a time; 0 lets RocksDB choose.</param>
    /// <param name="fillsCache">True to keep the blocks that are read in the cache, as a lookup does.</param>
    /// <exception cref="StoreException">The snapshot was lost.</exception>
    public ShardCursor(
        ShardDatabase database,
        ShardSnapshot? snapshot,
        byte* end,
        int endLength,
        int readAheadBytes,
        bool fillsCache = false
    )
    {
        _lease = database.Use();
        if (snapshot is { Handle: 0 })
        {
            _lease.Dispose();
            throw new StoreException(
                "The snapshot is lost, because the store was closed or reopened since it was taken: take another one."
            );
        }

        _options = Native.rocksdb_readoptions_create();
        Native.rocksdb_readoptions_set_fill_cache(_options, fillsCache ? (byte)1 : (byte)0);
        Native.rocksdb_readoptions_set_iterate_upper_bound(_options, end, (nuint)endLength);
        Native.rocksdb_readoptions_set_readahead_size(_options, (nuint)readAheadBytes);
        if (snapshot is not null)
        {
            Native.rocksdb_readoptions_set_snapshot(_options, snapshot.Handle);
        }

        _iterator = Native.rocksdb_create_iterator(_lease.Database, _options);
    }

    /// <summary>True if the cursor is at a record; false at the end.</summary>
    public bool IsValid { get; private set; }

    /// <summary>The key at the cursor, if valid.</summary>
    public ReadOnlySpan<byte> Key => new(_key, _keyLength);

    /// <summary>The value at the cursor, if valid.</summary>
    public ReadOnlySpan<byte> Value
    {
        get
        {
            nuint length;
            var bytes = Native.rocksdb_iter_value(_iterator, &length);
            return new ReadOnlySpan<byte>(bytes, checked((int)length));
        }
    }

    /// <summary>
    /// Returns the head at the cursor together with its body, both of the same moment. If the body is damaged or missing, returns the head
    /// alone, which then counts as a damaged record.
    /// </summary>
    /// <exception cref="StoreException">The disk could not be read.</exception>
    public byte[] ReadBody()
    {
        Span<byte> key = [StoreKeyBytes.Bodies, .. Key[1..]];
        var error = PinnedValue.Read(_lease.Database, _options, key, directory: null, out var body);
        using (body)
        {
            return error.Kind is NativeErrorKind.None or NativeErrorKind.Corrupt
                ? PinnedValue.Join(Value, body.Bytes)
                : throw new StoreException($"A scan could not read the disk: {error.Message}");
        }
    }

    /// <summary>Moves to the first key that is not before <paramref name="start"/>.</summary>
    /// <exception cref="StoreException">The disk could not be read.</exception>
    public void Seek(ReadOnlySpan<byte> start)
    {
        fixed (byte* bytes = start)
        {
            Native.rocksdb_iter_seek(_iterator, bytes, (nuint)start.Length);
        }

        Look();
    }

    /// <summary>Moves to the next key.</summary>
    /// <exception cref="StoreException">The disk could not be read.</exception>
    public void Next()
    {
        Native.rocksdb_iter_next(_iterator);
        Look();
    }

    public void Dispose()
    {
        Native.rocksdb_iter_destroy(_iterator);
        Native.rocksdb_readoptions_destroy(_options);
        _lease.Dispose();
    }

    // An iterator that has failed looks as if it were at its end. Only its error tells the two apart.
    private void Look()
    {
        IsValid = Native.rocksdb_iter_valid(_iterator) != 0;
        if (!IsValid)
        {
            byte* text = null;
            Native.rocksdb_iter_get_error(_iterator, &text);
            if (text is not null)
            {
                _lease.NoteDamage();
                throw new StoreException($"A scan could not read the disk: {NativeError.Take(text).Message}");
            }

            return;
        }

        nuint length;
        _key = Native.rocksdb_iter_key(_iterator, &length);
        _keyLength = (int)length;
    }
}
