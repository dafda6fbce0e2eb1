using System.Buffers.Text;
using System.Globalization;
using System.Text;
using Toystore.Core;

namespace Toystore.Server.Resp;

/// <summary>Parsers for the arguments of a request.</summary>
internal static class Arguments
{
    /// <summary>True if an argument is this word, in upper or lower case.</summary>
    public static bool Is(this RespRequest request, int index, ReadOnlySpan<byte> word) =>
        Ascii.EqualsIgnoreCase(request.Word(index), word);

    /// <summary>Returns an argument as Latin-1 text, so that echoing it returns the same bytes.</summary>
    public static string Text(this RespRequest request, int index) => Encoding.Latin1.GetString(request[index].Span);

    /// <summary>Parses an argument as a whole number in the format of Redis: no spaces, no plus sign, no leading zeros.</summary>
    public static bool TryInteger(this RespRequest request, int index, out long number) => TryInteger(request[index].Span, out number);

    /// <inheritdoc cref="TryInteger(RespRequest, int, out long)"/>
    public static bool TryInteger(ReadOnlySpan<byte> text, out long number) =>
        Utf8Parser.TryParse(text, out number, out var used)
        && used == text.Length
        && text is not [(byte)'+', ..] and not [(byte)'0', _, ..] and not [(byte)'-', (byte)'0', ..];

    /// <summary>Parses an argument as a decimal number, which may have a fraction and an exponent.</summary>
    public static bool TryFraction(this RespRequest request, int index, out decimal number) =>
        decimal.TryParse(
            request[index].Span,
            NumberStyles.AllowLeadingSign | NumberStyles.AllowDecimalPoint | NumberStyles.AllowExponent,
            CultureInfo.InvariantCulture,
            out number
        );

    /// <summary>Parses an argument as a key. The key has memory of its own, so it stays valid after the request.</summary>
    public static bool TryKey(this RespRequest request, int index, out Key key) => Key.TryCreate(request[index].ToArray(), out key);
}
