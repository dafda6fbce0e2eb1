using System.Buffers;
using Toystore.Core;

namespace Toystore.Client;

/// <summary>
/// Encodes keys for URLs: every byte except letters, digits, <c>-</c>, <c>_</c> and <c>~</c> becomes <c>%XX</c>.
/// </summary>
internal static class KeyPath
{
    private static readonly SearchValues<byte> Plain = SearchValues.Create(
        "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_~"u8
    );

    private static readonly SearchValues<byte> KeptInPaths = SearchValues.Create(
        "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_~:."u8
    );

    /// <summary>
    /// Returns the target of a name below <paramref name="root"/>: in the path if no proxy changes it there, and otherwise in the query as
    /// <paramref name="parameter"/>.
    /// </summary>
    /// <remarks>
    /// Proxies decode a path and encode it again, but pass a query on as it is. YARP escapes <c>%2F</c> and invalid UTF-8 twice, nginx
    /// merges slashes, others cut at <c>;</c> or drop final dots, and all resolve <c>..</c>. The node's own web server refuses <c>%00</c>.
    /// </remarks>
    public static string Target(string root, string parameter, ReadOnlySpan<byte> name) =>
        name.ContainsAnyExcept(KeptInPaths) || name.EndsWith("."u8) ? $"{root}?{parameter}={Encode(name)}" : root + Encode(name);

    /// <summary>Returns the bytes as ASCII text that no URL library changes.</summary>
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
                text[at++] = Hex(b >> 4);
                text[at++] = Hex(b & 0xf);
            }
        });
    }

    /// <summary>
    /// Reads the output of <see cref="Encode"/>, and plain text. False if a <c>%</c> is not followed by two hexadecimal digits, or if the
    /// result is no valid key.
    /// </summary>
    public static bool TryDecode(string text, out Key key)
    {
        key = default;
        var utf8 = System.Text.Encoding.UTF8.GetBytes(text);
        var length = 0;
        for (var i = 0; i < utf8.Length; i++)
        {
            if (utf8[i] != '%')
            {
                utf8[length++] = utf8[i];
                continue;
            }

            if (i + 2 >= utf8.Length || !char.IsAsciiHexDigit((char)utf8[i + 1]) || !char.IsAsciiHexDigit((char)utf8[i + 2]))
            {
                return false;
            }

            utf8[length++] = (byte)((Digit(utf8[i + 1]) << 4) | Digit(utf8[i + 2]));
            i += 2;
        }

        return Key.TryCreate(utf8.AsMemory(0, length), out key);
    }

    private static char Hex(int digit) => (char)(digit < 10 ? '0' + digit : 'A' + digit - 10);

    private static int Digit(byte hex) => hex <= '9' ? hex - '0' : (hex | 0x20) - 'a' + 10;
}
