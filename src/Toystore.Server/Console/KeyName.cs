using System.Buffers;
using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using System.Text;
using Toystore.Core;

namespace Toystore.Server.Console;

/// <summary>
/// Keys as text that people read and type. Readable UTF-8 stays as it is, a backslash is written twice, and any other byte is <c>\x</c>
/// with two hexadecimal digits. Typing the text again gives the same key.
/// </summary>
internal static class KeyName
{
    /// <summary>The message for text that <see cref="TryReadBytes"/> rejects.</summary>
    public const string BadEscape = "A backslash must be followed by x and two hexadecimal digits, or by another backslash.";

    /// <summary>Returns the name of a key as text, without its database.</summary>
    public static string Of(Key key) => OfBytes(Databases.NameOf(key.Span));

    /// <summary>Returns bytes of any length as text, in the same form as keys.</summary>
    public static string OfBytes(ReadOnlySpan<byte> bytes) => Printable.Escaped(bytes);

    /// <summary>
    /// Parses text in the form that <see cref="Of"/> writes. If that fails, returns false, and <paramref name="problem"/> says in a
    /// sentence what is wrong.
    /// </summary>
    public static bool TryRead(string? text, out Key key, [NotNullWhen(false)] out string? problem, int database = 0)
    {
        key = default;
        problem = null;
        if (!TryReadBytes(text ?? "", out var bytes))
        {
            problem = BadEscape;
        }
        else if (!Databases.TryCreateKey(database, bytes, out key))
        {
            problem =
                bytes.Length == 0
                    ? "Type a key."
                    : $"A key has at most {Key.BytesMax - Databases.PrefixOf(database).Length} bytes; this one has {bytes.Length}.";
        }

        return problem is null;
    }

    /// <summary>Parses bytes of any length, written in the same form as keys.</summary>
    public static bool TryReadBytes(string text, out byte[] bytes)
    {
        var written = new ArrayBufferWriter<byte>(Math.Max(1, text.Length));
        bytes = [];
        for (var at = 0; at < text.Length; )
        {
            var next = text.IndexOf('\\', at);
            var plain = text.AsSpan(at, (next < 0 ? text.Length : next) - at);
            Encoding.UTF8.GetBytes(plain, written);
            at += plain.Length;
            if (next < 0)
            {
                break;
            }

            if (text.AsSpan(at).StartsWith(@"\\"))
            {
                written.GetSpan(1)[0] = (byte)'\\';
                at += 2;
            }
            else if (
                text.Length >= at + 4
                && text[at + 1] == 'x'
                && byte.TryParse(text.AsSpan(at + 2, 2), NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out var value)
            )
            {
                written.GetSpan(1)[0] = value;
                at += 4;
            }
            else
            {
                return false;
            }

            written.Advance(1);
        }

        bytes = written.WrittenSpan.ToArray();
        return true;
    }
}
