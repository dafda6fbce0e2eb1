using System.Buffers;
using System.Diagnostics.CodeAnalysis;
using System.Text;
using Toystore.Core;

namespace Toystore;

/// <summary>Percent-encoding of bytes in the target of a request. A plus sign stays a plus sign.</summary>
internal static class PercentEncoding
{
    private const string Digits = "0123456789ABCDEF";

    // The dot is not among them, because clients and proxies take `.` and `..` for steps in a path.
    private static readonly SearchValues<byte> Plain = SearchValues.Create(
        "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_~"u8
    );

    /// <summary>
    /// Decodes text to bytes. False if a percent sign is not followed by two hexadecimal digits, if a character is not ASCII, or if there
    /// are more than <paramref name="bytesMax"/> bytes.
    /// </summary>
    public static bool TryDecode(ReadOnlySpan<char> text, int bytesMax, [NotNullWhen(true)] out byte[]? bytes)
    {
        bytes = null;
        var escapes = text.Count('%');
        var length = text.Length - (2 * escapes);
        if (length < 0 || length > bytesMax)
        {
            return false;
        }

        var decoded = length == 0 ? [] : new byte[length];
        if (escapes == 0)
        {
            if (Ascii.FromUtf16(text, decoded, out _) != OperationStatus.Done)
            {
                return false;
            }
        }
        else
        {
            var to = 0;
            for (var from = 0; from < text.Length; from++)
            {
                int value = text[from];
                if (value == '%')
                {
                    if (from + 2 >= text.Length || !TryHex(text[from + 1], text[from + 2], out value))
                    {
                        return false;
                    }

                    from += 2;
                }
                else if (value > 127)
                {
                    return false;
                }

                if (to == decoded.Length)
                {
                    return false; // a later percent sign lacks its digits
                }

                decoded[to++] = (byte)value;
            }
        }

        bytes = decoded;
        return true;
    }

    /// <summary>Decodes a key; false if the text is none, and <paramref name="problem"/> says so.</summary>
    public static bool TryDecodeKey(ReadOnlySpan<char> text, out Key key, [NotNullWhen(false)] out string? problem)
    {
        problem = null;
        if (!TryDecode(text, Key.BytesMax, out var bytes) || !Key.TryCreate(bytes, out key))
        {
            key = default;
            problem =
                "The key cannot be read. A key has 1 to 4096 bytes. Write each byte that is not a letter or digit as % and two hexadecimal digits.";
            return false;
        }

        return true;
    }

    /// <summary>Encodes bytes as text that means the same in every part of a target, and that no URL library changes.</summary>
    public static string Encode(ReadOnlySpan<byte> bytes)
    {
        var plain = 0;
        foreach (var b in bytes)
        {
            plain += Plain.Contains(b) ? 1 : 0;
        }

        return string.Create(plain + (3 * (bytes.Length - plain)), bytes, static (text, bytes) =>
        {
            var at = 0;
            foreach (var b in bytes)
            {
                if (Plain.Contains(b))
                {
                    text[at++] = (char)b;
                    continue;
                }

                text[at++] = '%';
                text[at++] = Digits[b >> 4];
                text[at++] = Digits[b & 0xf];
            }
        });
    }

    private static bool TryHex(char high, char low, out int value)
    {
        value = char.IsAsciiHexDigit(high) && char.IsAsciiHexDigit(low) ? (Uri.FromHex(high) << 4) | Uri.FromHex(low) : -1;
        return value >= 0;
    }
}
