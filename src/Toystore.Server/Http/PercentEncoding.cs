using System.Buffers;
using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using System.Text;
using Toystore.Core;

namespace Toystore.Server.Http;

/// <summary>
/// Percent-encoding of bytes in a request's target. A plus sign stays a plus sign; <see cref="QueryReader"/> replaces those of a query.
/// </summary>
internal static class PercentEncoding
{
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

    /// <summary>Encodes bytes as text that means the same in every part of a target.</summary>
    public static string Encode(ReadOnlySpan<byte> bytes)
    {
        if (bytes.IndexOfAnyExcept(Plain) < 0)
        {
            return Encoding.ASCII.GetString(bytes);
        }

        var text = new StringBuilder(bytes.Length + 16);
        foreach (var value in bytes)
        {
            if (Plain.Contains(value))
            {
                text.Append((char)value);
            }
            else
            {
                text.Append(CultureInfo.InvariantCulture, $"%{value:X2}");
            }
        }

        return text.ToString();
    }

    /// <summary>Decodes the byte that two hexadecimal digits stand for; false if one of them is no such digit.</summary>
    public static bool TryHex(char high, char low, out int value)
    {
        value = char.IsAsciiHexDigit(high) && char.IsAsciiHexDigit(low) ? (Uri.FromHex(high) << 4) | Uri.FromHex(low) : -1;
        return value >= 0;
    }
}
