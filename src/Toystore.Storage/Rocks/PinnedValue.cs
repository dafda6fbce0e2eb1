namespace Toystore.Storage.Rocks;

/// <summary>A value in RocksDB's own memory, copied only if necessary. Dispose it: nothing else frees it.</summary>
internal readonly unsafe ref struct PinnedValue : IDisposable
{
    private readonly nint _slice;

    private PinnedValue(nint slice) => _slice = slice;

    /// <summary>True if there is such a record and it could be read.</summary>
    public bool IsThere => _slice != 0;

    /// <summary>The bytes of the value; empty if it is not there.</summary>
    public ReadOnlySpan<byte> Bytes
    {
        get
        {
            nuint length = 0;
            var bytes = _slice == 0 ? null : Native.rocksdb_pinnableslice_value(_slice, &length);
            return new ReadOnlySpan<byte>(bytes, checked((int)length));
        }
    }

    /// <summary>Reads the value of a key.</summary>
    public static NativeError Read(nint database, nint options, ReadOnlySpan<byte> key, string? directory, out PinnedValue value)
    {
        byte* text = null;
        fixed (byte* start = key)
        {
            value = new PinnedValue(Native.rocksdb_get_pinned(database, options, start, (nuint)key.Length, &text));
        }

        return NativeError.Take(text, directory);
    }

    /// <summary>Returns a head and its body as one record, in an array of its own.</summary>
    public static byte[] Join(ReadOnlySpan<byte> head, ReadOnlySpan<byte> body)
    {
        var record = GC.AllocateUninitializedArray<byte>(head.Length + body.Length);
        head.CopyTo(record);
        body.CopyTo(record.AsSpan(head.Length));
        return record;
    }

    /// <summary>Returns a copy of the value as the outcome of a read.</summary>
    public StoreRead Copy() => IsThere ? new StoreRead(StoreReadStatus.Found, Bytes.ToArray()) : default;

    public void Dispose()
    {
        if (_slice != 0)
        {
            Native.rocksdb_pinnableslice_destroy(_slice);
        }
    }
}
