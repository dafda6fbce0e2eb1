using System.IO.Compression;
using System.Text;
using Toystore.Cli.Moving.Rdb;

namespace Toystore.Cli.Moving;

/// <summary>
/// A file to import, as a seekable stream of an RDB file or of JSON lines in UTF-8. A pipe, gzip and UTF-16 are each converted into a
/// temporary file. The first bytes are checked before that, so an endless pipe of something else does not fill the disk.
/// </summary>
internal sealed class ImportFile(Stream input, string name) : IDisposable
{
    private const int HeadBytes = 512;

    private readonly List<FileStream> _copies = [];

    /// <summary>The content. It is plain and seekable after <see cref="PrepareAsync"/>.</summary>
    public Stream Content { get; private set; } = input;

    /// <summary>True for an RDB file, false for JSON lines. Known after <see cref="PrepareAsync"/>.</summary>
    public bool IsRdb { get; private set; }

    /// <summary>Converts the content as needed.</summary>
    /// <exception cref="InvalidDataException">The file is of another kind, or cannot be converted.</exception>
    public async Task PrepareAsync(CancellationToken cancellationToken)
    {
        if (!Content.CanSeek)
        {
            await CopyAsync(Content, cancellationToken);
        }

        if (IsGzip(Head()))
        {
            await UnpackAsync(cancellationToken);
        }

        if (Utf16Of(Head()) is { } encoding)
        {
            await TranscodeAsync(encoding, cancellationToken);
        }

        IsRdb = RdbReader.HasHeader(Head()) || name.EndsWith(".rdb", StringComparison.OrdinalIgnoreCase);
        if (Refusal(Head()) is { } refusal)
        {
            throw new InvalidDataException(refusal);
        }
    }

    /// <summary>Deletes the temporary files. The input stays open.</summary>
    public void Dispose() => _copies.ForEach(static copy => copy.Dispose());

    // Returns null if a plain file with these first bytes may be one to import.
    private static string? Refusal(ReadOnlySpan<byte> head)
    {
        var text = (head.StartsWith("\uFEFF"u8) ? head["\uFEFF"u8.Length..] : head).TrimStart(" \t\r\n"u8);
        var line = head[..^text.Length].Count((byte)'\n') + 1;
        return RdbReader.HasHeader(head) || (text is [] or [(byte)'{', ..] && !text.Contains((byte)0)) ? null
            : AppendOnlyFiles.HasCommands(head) ? $"at byte 0: This is an append-only file (AOF). {AppendOnlyFiles.Remedy}"
            : text[0] == '[' ? $"line {line}: This is a JSON array, but an import needs one object per line. Convert it with jq -c '.[]'."
            : $"line {line}: This is neither an RDB file, which begins with REDIS or VALKEY, nor JSON lines, which begin with {{. Unpack it if it is an archive, or save it as UTF-8.";
    }

    private static bool IsGzip(ReadOnlySpan<byte> head) => head is [0x1F, 0x8B, ..];

    // Returns null unless the file begins with the byte-order mark of UTF-16.
    private static UnicodeEncoding? Utf16Of(ReadOnlySpan<byte> head) =>
        head is [0xFF, 0xFE, ..] or [0xFE, 0xFF, ..]
            ? new UnicodeEncoding(bigEndian: head[0] == 0xFE, byteOrderMark: false, throwOnInvalidBytes: true)
            : null;

    // GZipStream notices a truncated file only because the project sets UseStrictValidation.
    private async Task UnpackAsync(CancellationToken cancellationToken)
    {
        try
        {
            await using var plain = new GZipStream(Content, CompressionMode.Decompress, leaveOpen: true);
            await CopyAsync(plain, cancellationToken);
        }
        catch (InvalidDataException e)
        {
            throw new InvalidDataException("while unpacking gzip: The file is cut short, or damaged. Use another copy.", e);
        }
    }

    private async Task TranscodeAsync(Encoding encoding, CancellationToken cancellationToken)
    {
        if (RdbReader.HasHeader(Encoding.Convert(Encoding.GetEncoding(encoding.CodePage), Encoding.UTF8, Head()[2..])))
        {
            throw new InvalidDataException(
                "at byte 0: This RDB file was converted to UTF-16 text, as `>` does in Windows PowerShell, which has destroyed it. Write it again with `redis-cli --rdb FILE`."
            );
        }

        try
        {
            await using var text = Encoding.CreateTranscodingStream(Content, encoding, Encoding.UTF8, leaveOpen: true);
            await CopyAsync(text, cancellationToken);
        }
        catch (DecoderFallbackException e)
        {
            throw new InvalidDataException("while reading UTF-16: The file is cut short, or damaged. Save it as UTF-8.", e);
        }
    }

    // Makes a copy the content. It copies only the head if that will be refused.
    private async Task CopyAsync(Stream from, CancellationToken cancellationToken)
    {
        var copy = NewFile.Scratch();
        _copies.Add(copy);
        var head = new byte[HeadBytes];
        head = head[..await from.ReadAtLeastAsync(head, head.Length, throwOnEndOfStream: false, cancellationToken)];
        await copy.WriteAsync(head, cancellationToken);
        if (head.Length < HeadBytes || Refusal(head) is null || IsGzip(head) || Utf16Of(head) is not null)
        {
            await from.CopyToAsync(copy, cancellationToken);
        }

        Content = copy;
    }

    private byte[] Head()
    {
        var head = new byte[HeadBytes];
        Content.Position = 0;
        var length = Content.ReadAtLeast(head, head.Length, throwOnEndOfStream: false);
        Content.Position = 0;
        return head[..length];
    }
}
