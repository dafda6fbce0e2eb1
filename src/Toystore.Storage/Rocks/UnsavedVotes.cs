using System.Runtime.InteropServices;
using Toystore.Core;

namespace Toystore.Storage.Rocks;

/// <summary>
/// Records of <see cref="StoreArea.Votes"/> that the log has, under keys that the database lacks. Most are removed within a second, and
/// then never reach it. Not thread-safe.
/// </summary>
internal sealed unsafe class UnsavedVotes
{
    private const long BytesMax = 4 << 20;
    private const long SegmentBytesMax = 96 << 20; // those of a replicated log stay for several seconds
    private const int OverheadBytes = 128;

    private readonly Dictionary<StoreKey, (nint Start, int Length)> _records = []; // in native memory

    /// <summary>The memory that the records take, in bytes.</summary>
    public long Bytes { get; private set; }

    /// <summary>True if there is no record.</summary>
    public bool IsEmpty => _records.Count == 0;

    /// <summary>True if so many more bytes fit.</summary>
    public bool HasRoomFor(long bytes, bool areSegments) => Bytes + bytes <= (areSegments ? SegmentBytesMax : BytesMax);

    /// <summary>True if a key has a record here.</summary>
    public bool Has(in StoreKey key) => _records.ContainsKey(key);

    /// <summary>Keeps a copy of a record. Its key must have none here.</summary>
    public void Add(in StoreKey key, ReadOnlySpan<byte> record)
    {
        var copy = NativeMemory.Alloc((nuint)record.Length);
        record.CopyTo(new Span<byte>(copy, record.Length));
        _records.Add(key with { Key = Key.From(key.Key.Span.ToArray()) }, ((nint)copy, record.Length));
        Bytes += OverheadBytes + record.Length;
    }

    /// <summary>Forgets the record of a key, if it has one.</summary>
    public void Remove(in StoreKey key)
    {
        if (_records.Remove(key, out var record))
        {
            NativeMemory.Free((void*)record.Start);
            Bytes -= OverheadBytes + record.Length;
        }
    }

    /// <summary>Shows a visitor all records.</summary>
    public void Show(RecordVisitor visitor)
    {
        foreach (var (key, record) in _records)
        {
            visitor(key.Place, key.Key.Span, new ReadOnlySpan<byte>((void*)record.Start, record.Length));
        }
    }

    /// <summary>Forgets all records, and frees their memory.</summary>
    public void Clear()
    {
        foreach (var record in _records.Values)
        {
            NativeMemory.Free((void*)record.Start);
        }

        _records.Clear();
        Bytes = 0;
    }
}
