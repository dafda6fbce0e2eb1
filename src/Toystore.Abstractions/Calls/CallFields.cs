using System.Text;
using Toystore.Core.Bytes;

namespace Toystore.Calls;

/// <summary>The fields that calls and their replies have in common.</summary>
internal static class CallFields
{
    private const long MillisecondsMax = 315_537_897_599_999; // from the year 1 to the end of 9999

    /// <summary>Writes bytes after their length.</summary>
    public static void Counted(this ByteWriter to, ReadOnlySpan<byte> bytes)
    {
        to.Count(bytes.Length);
        to.Bytes(bytes);
    }

    /// <summary>Reads bytes after their length.</summary>
    public static ReadOnlyMemory<byte> Counted(this ref ByteReader from) => from.Memory(from.Count(bytesEach: 1));

    /// <summary>Writes UTF-8 after its length.</summary>
    public static void Text(this ByteWriter to, string text)
    {
        var length = Encoding.UTF8.GetByteCount(text);
        to.Count(length);
        Encoding.UTF8.GetBytes(text, to.Take(length));
    }

    /// <summary>Reads UTF-8 after its length.</summary>
    public static string Text(this ref ByteReader from) => Encoding.UTF8.GetString(from.Take(from.Count(bytesEach: 1)));

    /// <summary>Writes a number plus one, or 0 for null. A negative number makes the frame malformed.</summary>
    public static void Optional(this ByteWriter to, int? number) => to.Number(number is { } given ? (ulong)(uint)given + 1 : 0);

    /// <summary>Reads a number of at most <paramref name="max"/>, or null.</summary>
    public static int? Optional(this ref ByteReader from, int max = int.MaxValue)
    {
        var number = from.Number();
        from.Require(number <= (ulong)max + 1);
        return number == 0 || from.HasFailed ? null : (int)(number - 1);
    }

    /// <summary>Writes a context, or an empty text for null.</summary>
    public static void Token(this ByteWriter to, ContextToken? token) => to.Text(token?.Text ?? "");

    /// <summary>Reads a context, or null.</summary>
    public static ContextToken? Token(this ref ByteReader from) => from.Text() is { Length: > 0 } text ? new ContextToken(text) : null;

    /// <summary>Writes the milliseconds since the year 1 plus one, or 0 for null.</summary>
    public static void Moment(this ByteWriter to, DateTimeOffset? moment) =>
        to.Number(moment is { } given ? (ulong)(given.UtcTicks / TimeSpan.TicksPerMillisecond) + 1 : 0);

    /// <summary>Reads a time, or null.</summary>
    public static DateTimeOffset? OptionalMoment(this ref ByteReader from)
    {
        var number = from.Number();
        from.Require(number <= MillisecondsMax + 1);
        return number == 0 || from.HasFailed ? null : DateTimeOffset.MinValue + TimeSpan.FromMilliseconds((long)number - 1);
    }

    /// <summary>Writes a value whose content type and encoding are short and ASCII.</summary>
    public static void Value(this ByteWriter to, Value value)
    {
        to.Counted(value.Bytes.Span);
        to.Ascii(value.ContentType ?? "");
        to.Ascii(value.ContentEncoding ?? "");
        to.Moment(value.ExpiresAt);
    }

    /// <summary>Reads a value.</summary>
    public static Value Value(this ref ByteReader from)
    {
        var bytes = from.Counted();
        var type = from.Ascii(usual: ObjectFormat.PlainText);
        var encoding = from.Ascii();
        var expiresAt = from.OptionalMoment();
        return new Value(bytes, type.Length > 0 ? type : null, expiresAt) { ContentEncoding = encoding.Length > 0 ? encoding : null };
    }
}
