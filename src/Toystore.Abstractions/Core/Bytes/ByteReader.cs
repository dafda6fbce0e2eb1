using System.Buffers.Binary;
using System.Text;

namespace Toystore.Core.Bytes;

/// <summary>
/// Reads untrusted bytes, little-endian. A read that finds too few bytes or an impossible value marks the reader as failed and returns a
/// default, and so does every read after it: callers check <see cref="IsWhole"/> once, at the end. A count is checked against the remaining
/// bytes before anything is allocated for it. Each folder adds its own parts as extension methods.
/// </summary>
internal ref struct ByteReader
{
    private readonly ReadOnlySpan<byte> _bytes;
    private readonly ReadOnlyMemory<byte> _owned;
    private int _at;
    private bool _failed;

    /// <summary>Creates a reader of bytes that may change afterwards: whatever outlives the reader is copied.</summary>
    public ByteReader(ReadOnlySpan<byte> bytes) => _bytes = bytes;

    /// <summary>Creates a reader of memory that never changes, and hands out slices of it.</summary>
    public ByteReader(ReadOnlyMemory<byte> owned)
    {
        _owned = owned;
        _bytes = owned.Span;
    }

    /// <summary>True if every read succeeded and nothing is left over.</summary>
    public readonly bool IsWhole => !_failed && IsAtEnd;

    /// <summary>True if nothing is left to read.</summary>
    public readonly bool IsAtEnd => _at == _bytes.Length;

    /// <summary>True if any read has failed.</summary>
    public readonly bool HasFailed => _failed;

    /// <summary>The number of bytes left to read.</summary>
    public readonly int Left => _bytes.Length - _at;

    /// <summary>Marks the reader as failed unless the condition holds.</summary>
    public void Require(bool holds) => _failed |= !holds;

    public byte U8() => Take(1) is [var value] ? value : (byte)0;

    /// <summary>Reads a byte that is at most <paramref name="max"/>.</summary>
    public byte U8(int max)
    {
        var value = U8();
        Require(value <= max);
        return _failed ? (byte)0 : value;
    }

    public bool Bool() => U8(max: 1) == 1;

    public ushort U16() => Take(2) is { Length: 2 } span ? BinaryPrimitives.ReadUInt16LittleEndian(span) : (ushort)0;

    public uint U24() => Take(3) is [var low, var middle, var high] ? (uint)(low | (middle << 8) | (high << 16)) : 0;

    public uint U32() => Take(4) is { Length: 4 } span ? BinaryPrimitives.ReadUInt32LittleEndian(span) : 0;

    public ulong U64() => Take(8) is { Length: 8 } span ? BinaryPrimitives.ReadUInt64LittleEndian(span) : 0;

    public UInt128 U128() => Take(16) is { Length: 16 } span ? BinaryPrimitives.ReadUInt128LittleEndian(span) : 0;

    /// <summary>Reads a number in as few bytes as it needs (<see cref="Varint"/>).</summary>
    public ulong Number()
    {
        if (_failed || !Varint.TryRead(_bytes, ref _at, out var value))
        {
            _failed = true;
            return 0;
        }

        return value;
    }

    /// <summary>Reads a <see cref="Varint"/> below <paramref name="limit"/>.</summary>
    public int Number(int limit)
    {
        var value = Number();
        Require(value < (ulong)limit);
        return _failed ? 0 : (int)value;
    }

    /// <summary>
    /// Reads the number of items that follow: at most <paramref name="max"/>, and no more than fit into the remaining bytes.
    /// </summary>
    public int Count(int bytesEach, int max = int.MaxValue - 1) => Number(Math.Min(Left / bytesEach, max) + 1);

    /// <summary>Reads a list whose length is known. After a failure, the remaining items keep their default.</summary>
    public T[] Items<T>(int count, ItemReader<T> read)
    {
        var items = new T[count];
        for (var i = 0; i < count && !_failed; i++)
        {
            items[i] = read(ref this);
        }

        return items;
    }

    /// <summary>
    /// Reads a length byte and printable ASCII. Returns <paramref name="usual"/> itself, without allocating, if the text equals it.
    /// </summary>
    public string Ascii(string usual = "")
    {
        var taken = Take(U8());
        Require(!taken.ContainsAnyExceptInRange((byte)' ', (byte)'~'));
        return _failed ? ""
            : System.Text.Ascii.Equals(taken, usual) ? usual
            : Encoding.ASCII.GetString(taken);
    }

    /// <summary>Reads the next bytes; fails, and returns none, if there are fewer.</summary>
    public ReadOnlySpan<byte> Take(int count)
    {
        if (_failed || (uint)count > (uint)Left)
        {
            _failed = true;
            return default;
        }

        var taken = _bytes.Slice(_at, count);
        _at += count;
        return taken;
    }

    /// <summary>Reads the next bytes as memory that outlives the reader.</summary>
    public ReadOnlyMemory<byte> Memory(int count)
    {
        var at = _at;
        var taken = Take(count);
        return taken.IsEmpty ? default
            : _owned.IsEmpty ? taken.ToArray()
            : _owned.Slice(at, count);
    }

    /// <summary>Returns all remaining bytes, for a caller that knows how many to take; requires memory that never changes.</summary>
    public readonly ReadOnlyMemory<byte> Rest()
    {
        Invariant.Require(_owned.Length == _bytes.Length, "what is handed out lies in memory that stays");
        return _owned[_at..];
    }
}

/// <summary>Reads one item of a list.</summary>
internal delegate T ItemReader<T>(ref ByteReader reader);
