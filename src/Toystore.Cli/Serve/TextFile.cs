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

    /// <summary>Returns the text of a file of up to 4 MiB.</summary>
    /// <exception cref="UsageException">The file is larger, or not valid text; the message names the cause.</exception>
    public static string Read(string path)
    {
        using var file = File.OpenRead(path);
        var bytes = new byte[FileBytesMax + 1];
        var length = file.ReadAtLeast(bytes, bytes.Length, throwOnEndOfStream: false);
        if (length > FileBytesMax)
        {
            throw new UsageException(
                $"{path} has more than {FileBytesMax >> 20} MiB, which is too large for this kind of file. Check the path."
            );
        }

        return Decode(bytes[..length], path);
    }

    /// <summary>Returns the text of a file or of standard input from its bytes. <paramref name="name"/> appears in messages.</summary>
    /// <exception cref="UsageException">The bytes are not valid text; the message names the line.</exception>
    public static string Decode(byte[] bytes, string name)
    {
        using var reader = new StreamReader(new MemoryStream(bytes));
        var text = reader.ReadToEnd();
        var invalid = text.AsSpan().IndexOfAny(Replacement, '\0');
        if (invalid >= 0)
        {
            var line = text.AsSpan(0, invalid).Count('\n') + 1;
            throw new UsageException($"{name} is not UTF-8 text: see line {line}. Save it as UTF-8, or unpack it if it is compressed.");
        }

        return text;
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
