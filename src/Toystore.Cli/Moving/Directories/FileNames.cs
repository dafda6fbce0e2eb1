using System.Globalization;
using System.Text;
using System.Text.Unicode;
using Toystore.Core;

namespace Toystore.Cli.Moving.Directories;

/// <summary>
/// Converts keys to paths below a directory, and back. A key's <c>/</c> separates directories. Parts that would lead out of the directory,
/// or that no file name can have, are percent-encoded: the segments <c>.</c> and <c>..</c>, empty segments, NUL, bytes that are not UTF-8,
/// and characters that this system excludes from file names. A <c>%</c> stays as it is, so that names survive a round trip. Two keys can
/// therefore get the same path; the caller must detect that.
/// </summary>
internal static class FileNames
{
    /// <summary>The longest file name of common file systems, in bytes.</summary>
    private const int NameBytesMax = 255;

    private static readonly char[] Excluded = Path.GetInvalidFileNameChars();

    /// <summary>
    /// Returns the relative path of a key, with <see cref="Path.DirectorySeparatorChar"/>, after the first <paramref name="skip"/> bytes.
    /// Returns null and the reason if no file can have that path. <paramref name="escaped"/> is true if a part was percent-encoded.
    /// </summary>
    public static string? PathOf(Key key, int skip, out bool escaped, out string reason)
    {
        reason = "";
        escaped = false;
        var rest = key.Span[skip..];
        if (rest.IsEmpty)
        {
            reason = "nothing is left of the key after the prefix";
            return null;
        }

        var names = new List<string>();
        foreach (var segment in rest.Split((byte)'/'))
        {
            var name = NameOf(rest[segment], ref escaped);
            if (Encoding.UTF8.GetByteCount(name) > NameBytesMax)
            {
                reason = $"a part between slashes is longer than the {NameBytesMax} bytes a file name can have";
                return null;
            }

            names.Add(name);
        }

        return string.Join(Path.DirectorySeparatorChar, names);
    }

    /// <summary>Returns the key for a relative path; null if the key would be empty or too long.</summary>
    public static Key? KeyOf(string prefix, string relativePath) =>
        Key.TryCreate(
            Encoding.UTF8.GetBytes(
                prefix + (Path.DirectorySeparatorChar == '/' ? relativePath : relativePath.Replace(Path.DirectorySeparatorChar, '/'))
            ),
            out var key
        )
            ? key
            : default(Key?);

    private static string NameOf(ReadOnlySpan<byte> segment, ref bool escaped)
    {
        if (segment.IsEmpty)
        {
            escaped = true;
            return "%2F";
        }

        if (segment.SequenceEqual("."u8) || segment.SequenceEqual(".."u8))
        {
            escaped = true;
            return segment.Length == 1 ? "%2E" : "%2E%2E";
        }

        var plain = Utf8.IsValid(segment) ? Encoding.UTF8.GetString(segment) : null;
        if (plain is not null && plain.IndexOfAny(Excluded) < 0)
        {
            return plain;
        }

        escaped = true;
        var name = new StringBuilder();
        while (!segment.IsEmpty)
        {
            var status = Rune.DecodeFromUtf8(segment, out var rune, out var length);
            if (status == System.Buffers.OperationStatus.Done && (!rune.IsBmp || !Excluded.Contains((char)rune.Value)))
            {
                name.Append(rune);
            }
            else
            {
                foreach (var b in segment[..length])
                {
                    name.Append('%').Append(b.ToString("X2", CultureInfo.InvariantCulture));
                }
            }

            segment = segment[length..];
        }

        return name.ToString();
    }
}
