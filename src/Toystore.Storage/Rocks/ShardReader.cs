using System.Runtime.CompilerServices;

namespace Toystore.Storage.Rocks;

/// <summary>Reads single records of a shard: from the table if it has them, otherwise from the database. Safe on any thread.</summary>
internal sealed class ShardReader(ShardDatabase database, Tuning tuning, RecordTable records, ShardVotes votes)
{
    /// <summary>Reads the record of a key from memory; false if the disk would have to be read.</summary>
    public bool TryGetFromMemory(in StoreKey key, out StoreRead read)
    {
        read = default;
        if (!database.Gate.TryEnter())
        {
            return false;
        }

        try
        {
            return Get(key, tuning.ReadMemory, out read) != NativeErrorKind.Incomplete;
        }
        finally
        {
            database.Gate.Exit();
        }
    }

    /// <summary>
    /// Copies the record of a key from memory to the caller's buffer. <paramref name="length"/> is the length of the record, 0 if there is
    /// none. Returns false if the disk would have to be read, if the record does not fit, or if anything is wrong.
    /// </summary>
    public bool TryPeek(in StoreKey key, Span<byte> into, out int length) =>
        (records.TryRead(key, into, out length, out var since) || TryPeekInDatabase(key, into, since, out length)) && length <= into.Length;

    /// <summary>Returns the record of a key. May block on the disk.</summary>
    public StoreRead Get(in StoreKey key)
    {
        database.Gate.Enter();
        try
        {
            Get(key, tuning.Read, out var read);
            return read;
        }
        finally
        {
            database.Gate.Exit();
        }
    }

    /// <summary>
    /// Shows a visitor the record of a key, but only the head of a large one, and no bytes of a damaged one. Does nothing if there is none.
    /// </summary>
    /// <exception cref="StoreException">The disk could not be read.</exception>
    [SkipLocalsInit]
    public void Show(in StoreKey key, RecordVisitor visitor)
    {
        using var lease = database.Use();
        Span<byte> buffer = stackalloc byte[RecordTable.RecordBytesMax]; // for the record, or else for its key
        if (records.TryRead(key, buffer, out var length, out _))
        {
            if (length > 0)
            {
                visitor(key.Place, key.Key.Span, buffer[..length]);
            }

            return;
        }

        var error = PinnedValue.Read(database.Handle, tuning.Read, StoreKeyBytes.Write(key, buffer), database.Directory, out var value);
        using (value)
        {
            if (error.Kind is not (NativeErrorKind.None or NativeErrorKind.Corrupt))
            {
                throw new StoreException($"A record could not be read from the disk: {error.Message}");
            }

            if (value.IsThere || error.Kind == NativeErrorKind.Corrupt)
            {
                visitor(key.Place, key.Key.Span, value.Bytes);
            }
        }
    }

    private bool TryPeekInDatabase(in StoreKey key, Span<byte> into, int since, out int length)
    {
        length = 0;
        if (!database.Gate.TryEnter())
        {
            return false;
        }

        try
        {
            var isFound =
                database.IsOpen
                && GetAndKeep(key, tuning.ReadMemory, into, since, out length, out var isThere) == NativeErrorKind.None
                && isThere == length > 0;
            if (!records.TryRead(key, into, out var held, out _))
            {
                return isFound;
            }

            length = held; // the table counts, as in Get
            return true;
        }
        finally
        {
            database.Gate.Exit();
        }
    }

    [SkipLocalsInit]
    private NativeErrorKind Get(in StoreKey key, nint options, out StoreRead read)
    {
        read = new StoreRead(StoreReadStatus.Unreadable, default);
        if (!database.IsOpen)
        {
            return NativeErrorKind.Broken;
        }

        // Most records are small, and one call copies them here.
        Span<byte> small = stackalloc byte[RecordTable.RecordBytesMax];
        if (!records.TryRead(key, small, out var length, out var since))
        {
            var kind = GetAndKeep(key, options, small, since, out length, out var isThere);
            if (kind == NativeErrorKind.None && IsLarge(key, small, length))
            {
                kind = GetLarge(key, options, ref read);
            }
            else if (kind == NativeErrorKind.None)
            {
                read = isThere ? new StoreRead(StoreReadStatus.Found, small[..length].ToArray()) : default;
            }

            // If the key has entered the table meanwhile, that counts: the database may show a write that the next reader would not see.
            if (!records.TryRead(key, small, out length, out _))
            {
                if (kind == NativeErrorKind.Corrupt)
                {
                    read = new StoreRead(StoreReadStatus.Garbled, default);
                }

                return kind;
            }
        }

        read = length == 0 ? default : new StoreRead(StoreReadStatus.Found, small[..length].ToArray());
        return NativeErrorKind.None;
    }

    [SkipLocalsInit]
    private NativeErrorKind GetAndKeep(in StoreKey key, nint options, Span<byte> into, int since, out int length, out bool isThere)
    {
        if (key.Area == StoreArea.Votes && !votes.TrySave())
        {
            length = 0;
            isThere = false;
            return NativeErrorKind.Broken;
        }

        var bytes = StoreKeyBytes.Write(key, stackalloc byte[StoreKeyBytes.LengthMax]);
        var kind = database.Get(bytes, options, into, out length, out isThere);
        if (kind == NativeErrorKind.None && isThere == length > 0 && !IsLarge(key, into, length))
        {
            records.Add(key, into[..length], since);
        }

        return kind;
    }

    private static bool IsLarge(in StoreKey key, ReadOnlySpan<byte> buffer, int length) =>
        length > buffer.Length || (key.Area == StoreArea.Data && LargeRecord.MissingLengthOf(buffer[..length]) > 0);

    // Reads a record that is longer than the buffer for small ones, or has a body.
    [SkipLocalsInit]
    private NativeErrorKind GetLarge(in StoreKey key, nint options, ref StoreRead read)
    {
        Span<byte> buffer = stackalloc byte[StoreKeyBytes.LengthMax];
        var bytes = StoreKeyBytes.Write(key, buffer);
        var kind = PinnedValue.Read(database.Handle, options, bytes, database.Directory, out var value).Kind;
        using (value)
        {
            if (kind != NativeErrorKind.None || key.Area != StoreArea.Data || LargeRecord.MissingLengthOf(value.Bytes) == 0)
            {
                if (kind == NativeErrorKind.None)
                {
                    read = value.Copy();
                }

                return kind;
            }
        }

        // Both parts must be of one moment: after a write in between, a head would get the body of another record.
        var snapshot = Native.rocksdb_create_snapshot(database.Handle);
        var then = Tuning.CreateReadOptions(snapshot, isInMemory: options == tuning.ReadMemory);
        try
        {
            return GetWithBody(bytes, then, ref read);
        }
        finally
        {
            Native.rocksdb_readoptions_destroy(then);
            Native.rocksdb_release_snapshot(database.Handle, snapshot);
        }
    }

    private NativeErrorKind GetWithBody(Span<byte> key, nint options, ref StoreRead read)
    {
        var kind = PinnedValue.Read(database.Handle, options, key, database.Directory, out var head).Kind;
        using (head)
        {
            if (kind != NativeErrorKind.None || LargeRecord.MissingLengthOf(head.Bytes) == 0)
            {
                if (kind == NativeErrorKind.None)
                {
                    read = head.Copy();
                }

                return kind;
            }

            key[0] = StoreKeyBytes.Bodies;
            kind = PinnedValue.Read(database.Handle, options, key, database.Directory, out var body).Kind;
            using (body)
            {
                if (kind == NativeErrorKind.None)
                {
                    read = new StoreRead(StoreReadStatus.Found, PinnedValue.Join(head.Bytes, body.Bytes));
                }

                return kind;
            }
        }
    }
}
