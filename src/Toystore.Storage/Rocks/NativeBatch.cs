namespace Toystore.Storage.Rocks;

/// <summary>A batch of changes for RocksDB, in native memory. Not thread-safe.</summary>
internal sealed unsafe class NativeBatch : IDisposable
{
    private const int KeepBytes = 1 << 20;

    /// <summary>The handle of RocksDB's batch, until the next <see cref="Clear"/>.</summary>
    public nint Handle { get; private set; } = Native.rocksdb_writebatch_create();

    /// <summary>The batch, until the next change.</summary>
    public ReadOnlySpan<byte> Bytes
    {
        get
        {
            nuint length;
            return new ReadOnlySpan<byte>(Native.rocksdb_writebatch_data(Handle, &length), checked((int)length));
        }
    }

    /// <summary>Adds a record, or its removal.</summary>
    public void Put(ReadOnlySpan<byte> key, ReadOnlySpan<byte> bytes, bool delete)
    {
        fixed (
            byte* keyStart = key,
                value = bytes
        )
        {
            if (delete)
            {
                Native.rocksdb_writebatch_delete(Handle, keyStart, (nuint)key.Length);
            }
            else
            {
                Native.rocksdb_writebatch_put(Handle, keyStart, (nuint)key.Length, value, (nuint)bytes.Length);
            }
        }
    }

    /// <summary>Adds the name that belongs to a record's key, or the removal of that name.</summary>
    public void PutName(Span<byte> record, bool delete)
    {
        // The byte before the key becomes that of a name, and is put back.
        var name = record[(StoreKeyBytes.HeaderLength(StoreArea.Data) - 1)..];
        var last = name[0];
        name[0] = StoreKeyBytes.Names;
        Put(name, default, delete);
        name[0] = last;
    }

    /// <summary>Adds the removal of all keys from <paramref name="first"/> to before <paramref name="end"/>.</summary>
    public void DropRange(ReadOnlySpan<byte> first, ReadOnlySpan<byte> end)
    {
        fixed (
            byte* start = first,
                until = end
        )
        {
            Native.rocksdb_writebatch_delete_range(Handle, start, (nuint)first.Length, until, (nuint)end.Length);
        }
    }

    /// <summary>Removes all changes. A native batch keeps its largest buffer for ever, so a large one is replaced.</summary>
    public void Clear()
    {
        if (Bytes.Length <= KeepBytes)
        {
            Native.rocksdb_writebatch_clear(Handle);
            return;
        }

        Native.rocksdb_writebatch_destroy(Handle);
        Handle = Native.rocksdb_writebatch_create();
    }

    /// <summary>Frees the native memory.</summary>
    public void Dispose() => Native.rocksdb_writebatch_destroy(Handle);
}
