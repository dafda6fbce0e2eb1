using System.Runtime.InteropServices;
using System.Text;

namespace Toystore.Commands.Scripts.Lua;

/// <summary>A string of Lua: bytes that never change. Arguments, replies and substrings share their memory with it.</summary>
internal sealed class LuaString : IEquatable<LuaString>
{
    public static readonly LuaString Empty = new([], 0, 0);

    private const int SpareFromBytes = 256;

    private readonly byte[] _bytes;
    private readonly int _start;
    private int _hash; // 0 until it is needed
    private bool _ownsRest; // true if no string uses the bytes of the array behind this one

    /// <summary>Creates a string with a byte for each character of a Latin-1 text.</summary>
    public LuaString(string text)
        : this(Encoding.Latin1.GetBytes(text), 0, text.Length) { }

    /// <summary>Creates a string of a part of an array, which must not change.</summary>
    public LuaString(byte[] bytes, int start, int length)
    {
        _bytes = bytes;
        _start = start;
        Length = length;
    }

    /// <summary>The number of bytes.</summary>
    public int Length { get; }

    /// <summary>The bytes.</summary>
    public ReadOnlySpan<byte> Span => new(_bytes, _start, Length);

    /// <summary>The bytes, in memory that may be part of a much larger array.</summary>
    public ReadOnlyMemory<byte> Memory => new(_bytes, _start, Length);

    /// <summary>Returns a string of bytes that must not change.</summary>
    public static LuaString Of(ReadOnlyMemory<byte> bytes) =>
        MemoryMarshal.TryGetArray(bytes, out var part) ? new(part.Array!, part.Offset, part.Count) : new(bytes.ToArray(), 0, bytes.Length);

    /// <summary>
    /// Returns strings joined. A long result gets room to spare, into which the next join writes: <c>s = s .. x</c> in a loop would
    /// otherwise use up the budget with garbage.
    /// </summary>
    public static LuaString Join(Budget budget, ReadOnlySpan<LuaValue> strings)
    {
        var first = strings[0].AsString!;
        var length = 0L;
        foreach (var each in strings)
        {
            length += each.AsString!.Length;
        }

        var bytes = first._bytes;
        var end = first.Length;
        var fits = first._ownsRest && length <= bytes.Length;
        var room = length > SpareFromBytes && first.Length > length / 2 ? length + (length / 2) : length;
        budget.Allocate(Budget.ObjectBytes + (fits ? 0 : room));
        if (fits)
        {
            first._ownsRest = false;
        }
        else
        {
            first.Span.CopyTo(bytes = new byte[room]);
        }

        foreach (var each in strings[1..])
        {
            each.AsString!.Span.CopyTo(bytes.AsSpan(end));
            end += each.AsString.Length;
        }

        return new LuaString(bytes, 0, end) { _ownsRest = end < bytes.Length };
    }

    /// <summary>Returns a part of this string.</summary>
    public LuaString Slice(Budget budget, int start, int length)
    {
        budget.Allocate(Budget.ObjectBytes);
        return new LuaString(_bytes, _start + start, length);
    }

    /// <summary>Returns the bytes in memory that keeps nothing else alive.</summary>
    public ReadOnlyMemory<byte> Detached() => Length == _bytes.Length ? _bytes : Span.ToArray();

    /// <inheritdoc/>
    public bool Equals(LuaString? other) => ReferenceEquals(this, other) || (Length == other?.Length && Span.SequenceEqual(other.Span));

    /// <inheritdoc/>
    public override bool Equals(object? obj) => Equals(obj as LuaString);

    /// <inheritdoc/>
    public override int GetHashCode() => _hash != 0 ? _hash : _hash = NameHash.Of(Span);

    /// <summary>Returns the bytes as Latin-1 text.</summary>
    public override string ToString() => Encoding.Latin1.GetString(Span);
}
