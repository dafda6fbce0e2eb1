using System.Text;

namespace Toystore.Cli;

/// <summary>Recognises compressed files, archives, UTF-16 and UTF-32 by their first bytes.</summary>
internal static class FileSignature
{
    /// <summary>The number of bytes at the start of a file that are enough for every member.</summary>
    public const int HeadBytes = 512;

    /// <summary>The name that <see cref="Packing"/> returns for gzip.</summary>
    public const string Gzip = "gzip";

    private const int TarMarkOffset = 257;

    /// <summary>Returns the name of the program that compressed or archived a file; null for a plain file.</summary>
    public static string? Packing(ReadOnlySpan<byte> head) =>
        head switch
        {
            [0x1F, 0x8B, ..] => Gzip,
            [0x28, 0xB5, 0x2F, 0xFD, ..] => "zstd",
            [0xFD, (byte)'7', (byte)'z', (byte)'X', (byte)'Z', 0, ..] => "xz",
            [0x04, 0x22, 0x4D, 0x18, ..] => "lz4",
            [(byte)'B', (byte)'Z', (byte)'h', >= (byte)'1' and <= (byte)'9', ..] => "bzip2",
            [(byte)'P', (byte)'K', 3, 4, ..] => "zip",
            { Length: > TarMarkOffset }
                when head[TarMarkOffset..].StartsWith("ustar\0"u8) || head[TarMarkOffset..].StartsWith("ustar  \0"u8) => "tar",
            _ => null,
        };

    /// <summary>
    /// Returns the encoding of a text in UTF-16 or UTF-32; null for any other file. Without a byte-order mark, the text has to begin with
    /// ASCII. The encoding throws <see cref="DecoderFallbackException"/> for invalid bytes.
    /// </summary>
    public static Encoding? WideEncoding(ReadOnlySpan<byte> head) =>
        head switch
        {
            [0xFF, 0xFE, 0, 0, ..] => new UTF32Encoding(bigEndian: false, byteOrderMark: false, throwOnInvalidCharacters: true),
            [0, 0, 0xFE, 0xFF, ..] => new UTF32Encoding(bigEndian: true, byteOrderMark: false, throwOnInvalidCharacters: true),
            [0xFF, 0xFE, ..] or [> 0 and < 0x80, 0, > 0 and < 0x80, 0, ..] => Utf16(bigEndian: false),
            [0xFE, 0xFF, ..] or [0, > 0 and < 0x80, 0, > 0 and < 0x80, ..] => Utf16(bigEndian: true),
            _ => null,
        };

    private static UnicodeEncoding Utf16(bool bigEndian) => new(bigEndian, byteOrderMark: false, throwOnInvalidBytes: true);
}
