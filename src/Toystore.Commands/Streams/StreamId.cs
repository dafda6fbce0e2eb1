using System.Globalization;

namespace Toystore.Commands.Streams;

/// <summary>The ID of an entry: milliseconds in the upper 64 bits and a sequence number in the lower.</summary>
internal readonly record struct StreamId(UInt128 Number)
{
    /// <summary>The length of the stored form, in bytes.</summary>
    public const int Bytes = 2 * StoredBytes.NumberBytes;

    public static readonly StreamId Min = new(UInt128.Zero);
    public static readonly StreamId Max = new(UInt128.MaxValue);

    private const int TextBytesMax = 127;

    public StreamId(ulong milliseconds, ulong sequence)
        : this(new UInt128(milliseconds, sequence)) { }

    /// <summary>The part before the dash.</summary>
    public ulong Milliseconds => (ulong)(Number >> 64);

    /// <summary>The part after the dash.</summary>
    public ulong Sequence => (ulong)Number;

    /// <summary>The lowest ID above this one, which must not be <see cref="Max"/>.</summary>
    public StreamId Next => new(Number + 1);

    /// <summary>The stored form, which sorts as IDs do.</summary>
    public byte[] Stored => [.. StoredBytes.Of((long)Milliseconds), .. StoredBytes.Of((long)Sequence)];

    public static bool operator <(StreamId left, StreamId right) => left.Number < right.Number;

    public static bool operator >(StreamId left, StreamId right) => left.Number > right.Number;

    public static bool operator <=(StreamId left, StreamId right) => left.Number <= right.Number;

    public static bool operator >=(StreamId left, StreamId right) => left.Number >= right.Number;

    /// <summary>Returns the higher of two IDs.</summary>
    public static StreamId Higher(StreamId left, StreamId right) => left > right ? left : right;

    /// <summary>Reads the stored form at an offset. Bytes that are missing count as zeros.</summary>
    public static StreamId At(ReadOnlySpan<byte> bytes, int offset) =>
        new((ulong)StoredBytes.NumberAt(bytes, offset), (ulong)StoredBytes.NumberAt(bytes, offset + StoredBytes.NumberBytes));

    /// <summary>Parses <c>milliseconds-sequence</c>, or <c>milliseconds</c> alone.</summary>
    public static bool TryParse(ReadOnlySpan<byte> text, out StreamId id, ulong missingSequence = 0)
    {
        var dash = text.IndexOf((byte)'-');
        var sequence = missingSequence;
        var isValid =
            TryNumber(dash < 0 ? text : text[..dash], out var milliseconds) && (dash < 0 || TryNumber(text[(dash + 1)..], out sequence));
        id = new StreamId(milliseconds, sequence);
        return isValid && text.Length <= TextBytesMax;
    }

    /// <summary>Parses an ID as <see cref="TryParse"/> does.</summary>
    /// <exception cref="CommandException">The text is no ID.</exception>
    public static StreamId Parse(ReadOnlySpan<byte> text, ulong missingSequence = 0) =>
        TryParse(text, out var id, missingSequence)
            ? id
            : throw new CommandException("ERR Invalid stream ID specified as stream command argument");

    /// <summary>Parses an ID, or <c>-</c> for the lowest, or <c>+</c> for the highest.</summary>
    /// <exception cref="CommandException">The text is none of these.</exception>
    public static StreamId ParseBound(ReadOnlySpan<byte> text, ulong missingSequence = 0) =>
        text switch
        {
            [(byte)'-'] => Min,
            [(byte)'+'] => Max,
            _ => Parse(text, missingSequence),
        };

    /// <summary>Returns the first ID of an interval: a bound, or the ID after one that follows a <c>(</c>.</summary>
    /// <exception cref="CommandException">The text is no bound, or excludes the highest ID.</exception>
    public static StreamId ParseStart(ReadOnlySpan<byte> text)
    {
        if (text is not [(byte)'(', _, ..])
        {
            return ParseBound(text);
        }

        var excluded = Parse(text[1..]);
        return excluded < Max ? excluded.Next : throw new CommandException("ERR invalid start ID for the interval");
    }

    /// <summary>Returns the last ID of an interval. Milliseconds alone stand for their highest sequence number.</summary>
    /// <exception cref="CommandException">The text is no bound, or excludes the lowest ID.</exception>
    public static StreamId ParseEnd(ReadOnlySpan<byte> text)
    {
        if (text is not [(byte)'(', _, ..])
        {
            return ParseBound(text, ulong.MaxValue);
        }

        var excluded = Parse(text[1..], ulong.MaxValue);
        return excluded > Min ? new StreamId(excluded.Number - 1) : throw new CommandException("ERR invalid end ID for the interval");
    }

    /// <summary>Returns the ID as a reply.</summary>
    public Reply ToReply() => Reply.Of(ToString());

    /// <inheritdoc/>
    public override string ToString() => string.Create(CultureInfo.InvariantCulture, $"{Milliseconds}-{Sequence}");

    private static bool TryNumber(ReadOnlySpan<byte> text, out ulong number) =>
        ulong.TryParse(text, NumberStyles.AllowLeadingWhite | NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out number);
}
