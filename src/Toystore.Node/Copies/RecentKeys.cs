using System.Buffers.Binary;
using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Core.Versions;

namespace Toystore.Node.Copies;

/// <summary>
/// Keys that will soon be swept, by slot, each with the floor that it waits for. They lie in a few arrays, since a queue makes hundreds of
/// thousands in a minute. Not thread-safe.
/// </summary>
/// <param name="bytesMax">The bound of the memory.</param>
internal sealed class RecentKeys(long bytesMax)
{
    private const int ChunkBytesMin = 128;
    private const int ChunkBytesMax = 32 << 10;
    private const int OverheadBytes = 96; // of a chunk

    private readonly List<KeyChunk>?[] _chunks = new List<KeyChunk>?[Slot.Count];

    /// <summary>The memory in use, in bytes.</summary>
    public long Bytes { get; private set; }

    /// <summary>Adds a key. Returns false if there is no room for it.</summary>
    public bool TryAdd(Slot slot, Key key, HybridTime at)
    {
        var last = _chunks[slot.Index]?[^1];
        if (last?.TryAdd(key, at) == true)
        {
            return true;
        }

        var size = Math.Max(KeyChunk.SizeFor(key), Math.Clamp(2 * (last?.Size ?? 0), ChunkBytesMin, ChunkBytesMax));
        if (Bytes + OverheadBytes + size > bytesMax)
        {
            return false;
        }

        var chunk = new KeyChunk(size);
        Bytes += OverheadBytes + size;
        _chunks[slot.Index] ??= [];
        _chunks[slot.Index]!.Add(chunk);
        return chunk.TryAdd(key, at);
    }

    /// <summary>Returns the lowest floor that a key of a slot waits for; null if it has none.</summary>
    public HybridTime? LowestOf(Slot slot) => _chunks[slot.Index]?.Min(static chunk => chunk.Lowest);

    /// <summary>Removes the chunks of a slot in which some key can be swept under a floor, and returns them.</summary>
    public List<KeyChunk> Take(Slot slot, HybridTime floor)
    {
        if (_chunks[slot.Index] is not { } chunks)
        {
            return [];
        }

        var taken = chunks.FindAll(chunk => chunk.Lowest <= floor);
        chunks.RemoveAll(chunk => chunk.Lowest <= floor);
        Bytes -= taken.Sum(static chunk => OverheadBytes + chunk.Size);
        _chunks[slot.Index] = chunks.Count == 0 ? null : chunks;
        return taken;
    }
}

/// <summary>Some keys in one array: for each, its floor (u64), its length (u16) and its bytes.</summary>
/// <param name="size">The length of the array.</param>
internal sealed class KeyChunk(int size)
{
    private const int HeadBytes = sizeof(ulong) + sizeof(ushort);

    private readonly byte[] _bytes = new byte[size];
    private int _length;

    /// <summary>The length of the array.</summary>
    public int Size => _bytes.Length;

    /// <summary>The lowest floor that a key waits for.</summary>
    public HybridTime Lowest { get; private set; } = new(ulong.MaxValue);

    /// <summary>Returns the bytes that a key takes.</summary>
    public static int SizeFor(Key key) => HeadBytes + key.Length;

    /// <summary>Adds a key. Returns false if it does not fit.</summary>
    public bool TryAdd(Key key, HybridTime at)
    {
        var free = _bytes.AsSpan(_length);
        if (free.Length < SizeFor(key))
        {
            return false;
        }

        BinaryPrimitives.WriteUInt64LittleEndian(free, at.Value);
        BinaryPrimitives.WriteUInt16LittleEndian(free[sizeof(ulong)..], (ushort)key.Length);
        key.Span.CopyTo(free[HeadBytes..]);
        _length += SizeFor(key);
        if (at < Lowest)
        {
            Lowest = at;
        }

        return true;
    }

    /// <summary>Returns the keys, which share the chunk's array.</summary>
    public IEnumerable<(Key Key, HybridTime At)> Keys()
    {
        for (var next = 0; next < _length; )
        {
            var at = new HybridTime(BinaryPrimitives.ReadUInt64LittleEndian(_bytes.AsSpan(next)));
            var length = BinaryPrimitives.ReadUInt16LittleEndian(_bytes.AsSpan(next + sizeof(ulong)));
            yield return (Key.From(_bytes.AsMemory(next + HeadBytes, length)), at);
            next += HeadBytes + length;
        }
    }
}
