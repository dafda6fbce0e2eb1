using System.Runtime.CompilerServices;

namespace Toystore.Storage.Rocks;

// Large records: their heads are stored among the other records, and their bodies apart, under the same keys but for the first byte
// (LargeRecord, StoreKeyBytes.Bodies).
internal sealed unsafe partial class Shard
{
    private volatile bool _hasBodies;

    /// <summary>
    /// Adds a record, or its removal, to a batch. Also removes the body that the previous record under the key may have had. For the writer
    /// thread only.
    /// </summary>
    /// <param name="batch">The native batch.</param>
    /// <param name="key">The key of the record. Its first byte is changed.</param>
    /// <param name="bytes">The record to write.</param>
    /// <param name="delete">True to remove the record.</param>
    /// <param name="isThere">True if the database is known to have a record under the key, and so its name.</param>
    /// <param name="bodies">True if the batch already has a body. The database does not show those in the batch yet.</param>
    private void Put(nint batch, Span<byte> key, ReadOnlySpan<byte> bytes, bool delete, bool isThere, ref bool bodies)
    {
        var isData = key[0] == (byte)StoreArea.Data;
        var headLength = isData && LargeRecord.HeadLengthOf(bytes) is > 0 and var length ? length : bytes.Length;
        Put(batch, key, bytes[..headLength], delete);
        if (isData && (delete || !isThere))
        {
            PutName(batch, key, delete);
        }

        if (headLength < bytes.Length)
        {
            _hasBodies = bodies = true;
            key[0] = StoreKeyBytes.Bodies;
            Put(batch, key, bytes[headLength..], delete: false);
        }
        else if (isData && _hasBodies)
        {
            key[0] = StoreKeyBytes.Bodies;
            if (bodies || MayBeThere(key))
            {
                Put(batch, key, default, delete: true);
            }
        }
    }

    /// <summary>
    /// Adds the removal of all records of a place to a batch. For the writer thread only. Changes <paramref name="first"/> and <paramref
    /// name="end"/>.
    /// </summary>
    private void Drop(nint batch, Span<byte> first, Span<byte> end)
    {
        if (first[0] == (byte)StoreArea.Data)
        {
            DropNames(batch, first, end);
        }

        DropRange(batch, first, end);
        if (first[0] == (byte)StoreArea.Data && _hasBodies)
        {
            first[0] = end[0] = StoreKeyBytes.Bodies;
            DropRange(batch, first, end);
        }
    }

    private static void Put(nint batch, ReadOnlySpan<byte> key, ReadOnlySpan<byte> bytes, bool delete)
    {
        fixed (
            byte* keyStart = key,
                value = bytes
        )
        {
            if (delete)
            {
                Native.rocksdb_writebatch_delete(batch, keyStart, (nuint)key.Length);
            }
            else
            {
                Native.rocksdb_writebatch_put(batch, keyStart, (nuint)key.Length, value, (nuint)bytes.Length);
            }
        }
    }

    private static void DropRange(nint batch, ReadOnlySpan<byte> first, ReadOnlySpan<byte> end)
    {
        fixed (
            byte* start = first,
                until = end
        )
        {
            Native.rocksdb_writebatch_delete_range(batch, start, (nuint)first.Length, until, (nuint)end.Length);
        }
    }

    // True unless the filters in memory exclude the key. The disk is not read.
    private bool MayBeThere(ReadOnlySpan<byte> key) =>
        Get(key, _tuning.ReadMemory, [], out _, out var isThere) != NativeErrorKind.None || isThere;

    // Reads a record that is longer than the buffer for small ones, or has a body.
    [SkipLocalsInit]
    private NativeErrorKind GetLarge(in StoreKey key, nint options, ref StoreRead read)
    {
        Span<byte> buffer = stackalloc byte[StoreKeyBytes.LengthMax];
        var bytes = StoreKeyBytes.Write(key, buffer);
        var kind = PinnedValue.Read(_db, options, bytes, _directory, out var value).Kind;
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
        var snapshot = Native.rocksdb_create_snapshot(_db);
        var then = Tuning.CreateReadOptions(snapshot, isInMemory: options == _tuning.ReadMemory);
        try
        {
            return GetWithBody(bytes, then, ref read);
        }
        finally
        {
            Native.rocksdb_readoptions_destroy(then);
            Native.rocksdb_release_snapshot(_db, snapshot);
        }
    }

    private NativeErrorKind GetWithBody(Span<byte> key, nint options, ref StoreRead read)
    {
        var kind = PinnedValue.Read(_db, options, key, _directory, out var head).Kind;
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
            kind = PinnedValue.Read(_db, options, key, _directory, out var body).Kind;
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

    // Finds out whether the shard has any bodies. If it never had one, small records are written without a search for old bodies.
    private void LookForBodies()
    {
        byte first = StoreKeyBytes.Bodies,
            end = StoreKeyBytes.Bodies + 1;
        var options = Native.rocksdb_readoptions_create();
        Native.rocksdb_readoptions_set_fill_cache(options, 0);
        Native.rocksdb_readoptions_set_iterate_upper_bound(options, &end, 1);
        var iterator = Native.rocksdb_create_iterator(_db, options);
        Native.rocksdb_iter_seek(iterator, &first, 1);
        byte* text = null;
        Native.rocksdb_iter_get_error(iterator, &text);
        _hasBodies = Native.rocksdb_iter_valid(iterator) != 0 || NativeError.Take(text).Kind != NativeErrorKind.None;
        Native.rocksdb_iter_destroy(iterator);
        Native.rocksdb_readoptions_destroy(options);
    }
}
