using System.Buffers;
using System.Text;
using System.Text.Json.Serialization;
using System.Text.Unicode;

namespace Toystore.Core;

/// <summary>
/// The key of a value: 1 to 4096 bytes of any kind, compared and ordered bytewise. The bytes are not copied: the caller must not change
/// them afterwards.
/// </summary>
[JsonConverter(typeof(KeyJsonConverter))]
public readonly struct Key : IEquatable<Key>, IComparable<Key>
{
    /// <summary>The longest key, in bytes.</summary>
    public const int BytesMax = 4096;

    private readonly ReadOnlyMemory<byte> _bytes;

    private Key(ReadOnlyMemory<byte> bytes) => _bytes = bytes;

    /// <summary>The bytes of the key.</summary>
    public ReadOnlyMemory<byte> Memory => _bytes;

    /// <summary>The bytes of the key.</summary>
    public ReadOnlySpan<byte> Span => _bytes.Span;

    /// <summary>The number of bytes; 0 only for <c>default</c>, which is not a key.</summary>
    public int Length => _bytes.Length;

    /// <summary>Creates a key from bytes; false if they are empty or longer than <see cref="BytesMax"/>.</summary>
    public static bool TryCreate(ReadOnlyMemory<byte> bytes, out Key key)
    {
        key = bytes.Length is > 0 and <= BytesMax ? new Key(bytes) : default;
        return key.Length > 0;
    }

    /// <summary>Creates a key from bytes.</summary>
    /// <exception cref="ArgumentException">The bytes are empty, or longer than <see cref="BytesMax"/>.</exception>
    public static Key From(ReadOnlyMemory<byte> bytes) =>
        TryCreate(bytes, out var key)
            ? key
            : throw new ArgumentException($"A key has 1 to {BytesMax} bytes; this one has {bytes.Length}.", nameof(bytes));

    /// <summary>
    /// Creates a key from the UTF-8 bytes of <paramref name="text"/>. Different texts give different keys. An unpaired surrogate, as in a
    /// text that was cut in the middle of an emoji, becomes the three bytes that UTF-8's pattern gives its number (WTF-8), not a
    /// replacement character.
    /// </summary>
    /// <exception cref="ArgumentException">The text is empty, or longer than <see cref="BytesMax"/> bytes.</exception>
    public static Key From(string text)
    {
        var bytes = new byte[Encoding.UTF8.GetByteCount(text)]; // three bytes for an unpaired surrogate, too
        var rest = text.AsSpan();
        var at = 0;
        while (
            Utf8.FromUtf16(rest, bytes.AsSpan(at), out var read, out var written, replaceInvalidSequences: false)
            == OperationStatus.InvalidData
        )
        {
            int half = rest[read];
            at += written;
            bytes[at++] = (byte)(0xE0 | (half >> 12));
            bytes[at++] = (byte)(0x80 | ((half >> 6) & 0x3F));
            bytes[at++] = (byte)(0x80 | (half & 0x3F));
            rest = rest[(read + 1)..];
        }

        return From(bytes);
    }

    /// <summary>Creates a key from text, as <see cref="From(string)"/> does.</summary>
    public static implicit operator Key(string text) => From(text);

    /// <inheritdoc/>
    public bool Equals(Key other) => Span.SequenceEqual(other.Span);

    /// <inheritdoc/>
    public override bool Equals(object? obj) => obj is Key other && Equals(other);

    /// <summary>
    /// Returns a hash that differs from process to process, so that nobody can choose keys that collide. For dictionaries; never store or
    /// send it.
    /// </summary>
    public override int GetHashCode()
    {
        var hash = new HashCode();
        hash.AddBytes(Span);
        return hash.ToHashCode();
    }

    /// <inheritdoc/>
    public int CompareTo(Key other) => Span.SequenceCompareTo(other.Span);

    /// <summary>Returns the key as UTF-8 text; bytes that are not UTF-8 show as replacement characters.</summary>
    public override string ToString() => Encoding.UTF8.GetString(Span);

    /// <summary>True if both keys have the same bytes.</summary>
    public static bool operator ==(Key left, Key right) => left.Equals(right);

    /// <summary>True if the keys have different bytes.</summary>
    public static bool operator !=(Key left, Key right) => !left.Equals(right);
}
