using System.Text;
using System.Text.Unicode;

namespace Toystore.Cli.Serve;

/// <summary>
/// Reads text that people have written: UTF-8, or the encoding that a byte-order mark announces. Invalid bytes are an error, because they
/// would otherwise silently turn into other text.
/// </summary>
internal static class TextFile
{
    /// <summary>The character that .NET puts in place of invalid bytes, as in arguments and environment variables.</summary>
    private const char Replacement = '\uFFFD';

    private const int FileBytesMax = 4 << 20;

    /// <summary>Returns the text of a file of up to 4 MiB. It may be in UTF-16 without a byte-order mark, too.</summary>
    /// <exception cref="UsageException">The file is larger, compressed, or not valid text; the message names the cause.</exception>
    public static string Read(string path)
    {
        using var file = File.OpenRead(path);
        var bytes = new byte[file.CanSeek && file.Length is > 0 and < FileBytesMax ? file.Length + 1 : FileBytesMax + 1];
        bytes = bytes[..file.ReadAtLeast(bytes, bytes.Length, throwOnEndOfStream: false)];
        if (FileSignature.Packing(bytes) is { } packing)
        {
            throw new UsageException($"{path} is a {packing} file. Unpack it first.");
        }

        if (bytes.Length > FileBytesMax)
        {
            throw new UsageException(
                $"{path} has more than {FileBytesMax >> 20} MiB, which is too large for this kind of file. Check the path."
            );
        }

        var encoding = FileSignature.WideEncoding(bytes);
        try
        {
            return encoding?.GetString(bytes).TrimStart('\uFEFF') ?? Decode(bytes, path);
        }
        catch (DecoderFallbackException e)
        {
            var lenient = Encoding.GetEncoding(encoding!.CodePage);
            var line = lenient.GetString(bytes, 0, Math.Clamp(e.Index, 0, bytes.Length)).Count('\n') + 1;
            throw new UsageException($"{path}, line {line}: the file begins as UTF-16 or UTF-32, but is damaged here. Save it as UTF-8.");
        }
    }

    /// <summary>Returns the text of a file or of standard input from its bytes. <paramref name="name"/> appears in messages.</summary>
    /// <exception cref="UsageException">The bytes are not UTF-8; the message names the place.</exception>
    public static string Decode(byte[] bytes, string name)
    {
        try
        {
            var strict = new UTF8Encoding(encoderShouldEmitUTF8Identifier: false, throwOnInvalidBytes: true);
            using var reader = new StreamReader(new MemoryStream(bytes), strict, detectEncodingFromByteOrderMarks: true);
            return reader.ReadToEnd();
        }
        catch (DecoderFallbackException)
        {
            _ = Utf8.ToUtf16(bytes, new char[bytes.Length], out var validBytes, out _, replaceInvalidSequences: false);
            var before = bytes.AsSpan(0, validBytes);
            var line = before.Count((byte)'\n') + 1;
            var column = Encoding.UTF8.GetCharCount(before[(before.LastIndexOf((byte)'\n') + 1)..]) + 1;
            var place = FormattableString.Invariant($"line {line}, column {column} has the byte 0x{bytes[before.Length]:X2}");
            throw new UsageException(
                $"{name} is not UTF-8: {place}. Save it as UTF-8; for example, from Windows-1252: iconv -f WINDOWS-1252 -t UTF-8."
            );
        }
    }

    /// <summary>
    /// Returns an argument or environment variable without the line end, spaces or byte-order mark that a file or a copy has added.
    /// </summary>
    /// <exception cref="UsageException">The text had bytes that are not UTF-8.</exception>
    public static string Check(string text, string origin) =>
        Require(text, origin, "Enter it in a terminal or a file that uses UTF-8.").Trim().TrimStart('\uFEFF');

    /// <summary>Returns an argument as it is. <paramref name="remedy"/> ends the message, with what would be right.</summary>
    /// <exception cref="UsageException">The text had bytes that are not UTF-8.</exception>
    public static string Require(string text, string origin, string remedy) =>
        text.Contains(Replacement, StringComparison.Ordinal)
            ? throw new UsageException($"{origin} is not UTF-8. {remedy}") // without the text, which may be secret
            : text;
}
