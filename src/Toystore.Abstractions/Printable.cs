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

    /// <summary>Returns bytes as text without loss: a backslash is doubled, and an unprintable byte becomes <c>\xNN</c>.</summary>
    public static string Escaped(ReadOnlySpan<byte> bytes)
    {
        var text = new StringBuilder(bytes.Length);
        while (!bytes.IsEmpty)
        {
            if (
                Rune.DecodeFromUtf8(bytes, out var rune, out var consumed) == OperationStatus.Done
                && !Rune.IsControl(rune)
                && rune.Value is not ('\\' or ByteOrderMark)
            )
            {
                text.Append(rune.ToString());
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
