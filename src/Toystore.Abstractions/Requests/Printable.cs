using System.Buffers;
using System.Globalization;
using System.Text;
using System.Text.Unicode;

namespace Toystore;

/// <summary>Bytes as <c>ToString</c> shows them.</summary>
internal static class Printable
{
    private const int BytesMax = 200;
    private const int ByteOrderMark = 0xfeff; // browsers drop it from the start of a text

    /// <summary>
    /// True for Unicode's bidirectional controls. They are invisible and reorder the text around them, so that one name can pass for
    /// another.
    /// </summary>
    public static bool Reorders(int character) =>
        character is 0x061c or 0x200e or 0x200f or (>= 0x202a and <= 0x202e) or (>= 0x2066 and <= 0x2069);

    /// <summary>Returns text with the characters that reorder it written as in JSON, <c>\u202e</c>.</summary>
    public static string InOrder(string text) =>
        text.Any(static letter => Reorders(letter))
            ? string.Concat(
                text.Select(static letter => Reorders(letter) ? FormattableString.Invariant($"\\u{(int)letter:x4}") : $"{letter}")
            )
            : text;

    /// <summary>Returns bytes as text without loss: a backslash is doubled, and an unprintable byte becomes <c>\xNN</c>.</summary>
    public static string Escaped(ReadOnlySpan<byte> bytes)
    {
        var text = new StringBuilder(bytes.Length);
        while (!bytes.IsEmpty)
        {
            if (
                Rune.DecodeFromUtf8(bytes, out var rune, out var consumed) == OperationStatus.Done
                && !Rune.IsControl(rune)
                && !Reorders(rune.Value)
                && rune.Value is not ('\\' or ByteOrderMark)
            )
            {
                text.Append(rune);
            }
            else if (rune.Value == '\\')
            {
                text.Append(@"\\");
            }
            else
            {
                foreach (var each in bytes[..consumed])
                {
                    text.Append(CultureInfo.InvariantCulture, $"\\x{each:x2}");
                }
            }

            bytes = bytes[consumed..];
        }

        return text.ToString();
    }

    /// <summary>Returns bytes as text if they are short UTF-8; otherwise their number.</summary>
    public static string Of(ReadOnlySpan<byte> bytes) =>
        bytes.Length <= BytesMax && Utf8.IsValid(bytes) && !bytes.ContainsAnyInRange((byte)0, (byte)8)
            ? Encoding.UTF8.GetString(bytes)
            : FormattableString.Invariant($"({bytes.Length} {(bytes.Length == 1 ? "byte" : "bytes")})");
}
