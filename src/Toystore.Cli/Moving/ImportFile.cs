using System.Text;
using Toystore.Cli.Moving.Rdb;

namespace Toystore.Cli.Moving;

/// <summary>
/// A file to import, as a seekable stream of an RDB file or of JSON lines in UTF-8. A pipe, gzip and UTF-16 are each converted into a
/// temporary file. The first bytes are checked before that, so an endless pipe of something else does not fill the disk.
/// </summary>
internal sealed class ImportFile(Stream input, string name) : IDisposable
{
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

        if (FileSignature.Packing(Head()) == FileSignature.Gzip)
        {
            await UnpackAsync(cancellationToken);
        }

        if (FileSignature.WideEncoding(Head()) is { } encoding)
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
        return FileSignature.Packing(head) is { } packing ? $"at byte 0: This is a {packing} file. Unpack it, and import what it holds."
            : RdbReader.HasHeader(head) || text is [] or [(byte)'{', ..] ? null
            : AppendOnlyFiles.HasCommands(head) ? $"at byte 0: This is an append-only file (AOF). {AppendOnlyFiles.Remedy}"
            : text[0] == '[' ? $"line {line}: This is a JSON array, but an import needs one object per line. Convert it with jq -c '.[]'."
            : $"line {line}: This is neither an RDB file, which begins with REDIS or VALKEY, nor JSON lines, which begin with {{.";
    }

    private async Task UnpackAsync(CancellationToken cancellationToken)
    {
        try
        {
            await using var plain = Gzip.Open(Content);
            if (await CopyAsync(plain, cancellationToken))
            {
                Gzip.Finish(Content);
            }
        }
        catch (InvalidDataException e)
        {
            throw new InvalidDataException("while unpacking gzip: The file is cut short, or damaged. Use another copy.", e);
        }
    }

    private async Task TranscodeAsync(Encoding encoding, CancellationToken cancellationToken)
    {
        var encodingName = encoding is UTF32Encoding ? "UTF-32" : "UTF-16";
        var lenient = Encoding.GetEncoding(encoding.CodePage);
        if (RdbReader.HasHeader(Encoding.UTF8.GetBytes(lenient.GetString(Head()).TrimStart('\uFEFF'))))
        {
            throw new InvalidDataException(
                $"at byte 0: This RDB file was converted to {encodingName} text, as `>` does in Windows PowerShell, which has destroyed it. Write it again with `redis-cli --rdb FILE`."
            );
        }

        try
        {
            await using var text = Encoding.CreateTranscodingStream(Content, encoding, Encoding.UTF8, leaveOpen: true);
            await CopyAsync(text, cancellationToken);
        }
        catch (DecoderFallbackException e)
        {
            throw new InvalidDataException($"while reading {encodingName}: The file is cut short, or damaged. Save it as UTF-8.", e);
        }
    }

    // Makes a copy the content. Returns false if it has copied the head only, because that will be refused.
    private async Task<bool> CopyAsync(Stream from, CancellationToken cancellationToken)
    {
        var copy = NewFile.Scratch();
        _copies.Add(copy);
        var head = new byte[FileSignature.HeadBytes];
        head = head[..await from.ReadAtLeastAsync(head, head.Length, throwOnEndOfStream: false, cancellationToken)];
        await copy.WriteAsync(head, cancellationToken);
        var isWanted =
            head.Length < FileSignature.HeadBytes
            || Refusal(head) is null
            || FileSignature.Packing(head) == FileSignature.Gzip
            || FileSignature.WideEncoding(head) is not null;
        if (isWanted)
        {
            await from.CopyToAsync(copy, cancellationToken);
        }

        Content = copy;
        return isWanted;
    }

    private byte[] Head()
    {
        var head = new byte[FileSignature.HeadBytes];
        Content.Position = 0;
        var length = Content.ReadAtLeast(head, head.Length, throwOnEndOfStream: false);
        Content.Position = 0;
        return head[..length];
    }
}
