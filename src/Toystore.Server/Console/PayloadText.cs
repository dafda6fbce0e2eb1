using System.Buffers;
using System.Globalization;
using System.Text;
using System.Text.Json;
using System.Text.RegularExpressions;
using System.Text.Unicode;

namespace Toystore.Server.Console;

/// <summary>
/// The payloads of jobs as text to read. Serializers write <c>"Müller"</c> as <c>"M\u00FCller"</c>, so JSON is shown as the same document
/// without needless escapes. Other text stays as it is, and bytes are written as those of keys are.
/// </summary>
internal static partial class PayloadText
{
    /// <summary>Returns a payload as text. Unless it <paramref name="isWhole"/>, it may end anywhere, and gets an ellipsis.</summary>
    public static string Of(ReadOnlySpan<byte> payload, bool isWhole)
    {
        if (!isWhole && Rune.DecodeLastFromUtf8(payload, out _, out var torn) == OperationStatus.NeedMoreData)
        {
            payload = payload[..^torn];
        }

        var ending = isWhole ? "" : "…";
        if (!Utf8.IsValid(payload) || payload.ContainsAnyInRange((byte)0, (byte)8) || payload.ContainsAnyInRange((byte)14, (byte)31))
        {
            return KeyName.OfBytes(payload) + ending;
        }

        var text = Encoding.UTF8.GetString(payload);
        return Printable.InOrder(IsJson(payload, isWhole) ? Escape().Replace(text, Unescape) : text) + ending;
    }

    private static bool IsJson(ReadOnlySpan<byte> payload, bool isWhole)
    {
        var reader = new Utf8JsonReader(payload, isWhole, new JsonReaderState(new JsonReaderOptions { MaxDepth = int.MaxValue }));
        try
        {
            while (reader.Read())
            {
                // only its validity matters
            }

            return true;
        }
        catch (JsonException)
        {
            return false;
        }
    }

    // An escape stays if its character cannot be seen, or would change the document.
    private static string Unescape(Match escape)
    {
        var letters = string.Concat(
            escape
                .Groups[1]
                .Captures.Select(static code => (char)ushort.Parse(code.ValueSpan, NumberStyles.HexNumber, CultureInfo.InvariantCulture))
        );
        if (Rune.DecodeFromUtf16(letters, out var rune, out _) != OperationStatus.Done)
        {
            return escape.Value;
        }

        return rune.Value is '"' or '\\' ? $"\\{letters}"
            : Rune.GetUnicodeCategory(rune)
                is UnicodeCategory.Control
                    or UnicodeCategory.Format
                    or UnicodeCategory.LineSeparator
                    or UnicodeCategory.ParagraphSeparator
                ? escape.Value
            : letters;
    }

    // A surrogate pair, one character, or an escaped backslash, after which a u begins no escape.
    [GeneratedRegex(
        @"\\u(?<1>d[89ab][0-9a-f]{2})\\u(?<1>d[c-f][0-9a-f]{2})|\\u(?<1>[0-9a-f]{4})|\\\\",
        RegexOptions.IgnoreCase | RegexOptions.CultureInvariant
    )]
    private static partial Regex Escape();
}
