using System.Buffers.Text;
using System.Globalization;
using System.Text;
using Toystore.Core;

namespace Toystore.Commands;

/// <summary>Parsers for the arguments of a request.</summary>
internal static class Arguments
{
    /// <summary>True if an argument is this word, in upper or lower case.</summary>
    public static bool Is(this Words request, int index, ReadOnlySpan<byte> word) => Ascii.EqualsIgnoreCase(request.Word(index), word);

    /// <summary>Returns an argument as Latin-1 text, so that echoing it returns the same bytes.</summary>
    public static string Text(this Words request, int index) => Encoding.Latin1.GetString(request[index].Span);

    /// <summary>Parses an argument as a whole number in the format of Redis: no spaces, no plus sign, no leading zeros.</summary>
    public static bool TryInteger(this Words request, int index, out long number) => TryInteger(request[index].Span, out number);

    /// <inheritdoc cref="TryInteger(Words, int, out long)"/>
    public static bool TryInteger(ReadOnlySpan<byte> text, out long number) =>
        Utf8Parser.TryParse(text, out number, out var used)
        && used == text.Length
        && text is not [(byte)'+', ..] and not [(byte)'0', _, ..] and not [(byte)'-', (byte)'0', ..];

    /// <summary>Returns an argument as a whole number.</summary>
    /// <exception cref="CommandException">It is none: <paramref name="problem"/>, or the usual error.</exception>
    public static long Integer(this Words request, int index, Reply? problem = null) =>
        request.TryInteger(index, out var number) ? number : throw new CommandException(problem ?? Errors.NotAnInteger);

    /// <summary>Returns an argument as a whole number that is at least <paramref name="least"/>.</summary>
    /// <exception cref="CommandException">It is none: <paramref name="problem"/>.</exception>
    public static long AtLeast(this Words request, int index, long least, Reply problem) =>
        request.TryInteger(index, out var number) && number >= least ? number : throw new CommandException(problem);

    /// <summary>Returns an argument as a floating-point number, which may be infinite.</summary>
    /// <exception cref="CommandException">It is none: <paramref name="problem"/>, or the usual error.</exception>
    public static double Double(this Words request, int index, Reply? problem = null) =>
        Doubles.TryParse(request.Word(index), out var number) ? number : throw new CommandException(problem ?? Errors.NotAFloat);

    /// <summary>Returns an argument as a key with memory of its own.</summary>
    /// <exception cref="CommandException">It is empty or too long.</exception>
    public static Key Key(this Words request, int index) =>
        request.TryKey(index, out var key) ? key : throw new CommandException(Errors.BadKey);

    /// <summary>
    /// Returns the indexes of the keys that follow their number, which stands at <paramref name="index"/>; none if it is wrong.
    /// </summary>
    public static IEnumerable<int> CountedKeys(this Words request, int index) =>
        request.TryInteger(index, out var count) && count >= 0 && count < request.Count - index
            ? Enumerable.Range(index + 1, (int)count)
            : [];

    /// <summary>Returns an argument as the seconds for which a command may wait; infinite for 0.</summary>
    /// <exception cref="CommandException">It is no number, or negative.</exception>
    public static TimeSpan Timeout(this Words request, int index) =>
        request.Double(index, new Reply.Error("ERR timeout is not a float or out of range")) switch
        {
            < 0 => throw new CommandException("ERR timeout is negative"),
            > long.MaxValue / 1000 => throw new CommandException("ERR timeout is out of range"),
            0 or > int.MaxValue => System.Threading.Timeout.InfiniteTimeSpan,
            var seconds => TimeSpan.FromSeconds(Math.Max(seconds, 0.001)),
        };

    /// <summary>Parses an argument as a decimal number, which may have a fraction and an exponent.</summary>
    public static bool TryFraction(this Words request, int index, out decimal number) =>
        decimal.TryParse(
            request[index].Span,
            NumberStyles.AllowLeadingSign | NumberStyles.AllowDecimalPoint | NumberStyles.AllowExponent,
            CultureInfo.InvariantCulture,
            out number
        );

    /// <summary>Parses an argument as a key. The key has memory of its own, so it stays valid after the request.</summary>
    public static bool TryKey(this Words request, int index, out Key key) =>
        Databases.TryCreateKey(request.Database, request.Database == 0 ? request[index].ToArray() : request[index], out key);

    /// <summary>Parses an argument as a key that may share the memory of the request.</summary>
    public static bool TryKeyInPlace(this Words request, int index, out Key key) =>
        Databases.TryCreateKey(request.Database, request[index], out key);
}
