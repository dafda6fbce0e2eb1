using System.Buffers;
using System.IO.Pipelines;
using System.Runtime.CompilerServices;
using System.Text;
using Toystore.Core;

namespace Toystore.Cli.Moving.Directories;

/// <summary>
/// The file of an exported collection (docs/operations/cli.md): a header, and then one page of <see cref="ElementJson"/> a line. It is
/// known by the end of its name and its first bytes together, so that every other file is a value.
/// </summary>
internal static class CollectionFile
{
    /// <summary>The text that follows the path of the key in the name of the file.</summary>
    public const string Suffix = ".toystore.jsonl";

    private const int Format = 1;

    private static ReadOnlySpan<byte> Mark => "{\"toystoreCollection\":"u8;

    /// <summary>True if a file of this name that begins with these bytes is that of a collection.</summary>
    public static bool Is(string path, ReadOnlySpan<byte> beginning) =>
        path.EndsWith(Suffix, StringComparison.Ordinal) && beginning.StartsWith(Mark);

    /// <summary>True if the file at a path is that of a collection.</summary>
    /// <exception cref="InvalidDataException">It was, and has been saved in another encoding.</exception>
    public static bool IsAt(string path)
    {
        if (!path.EndsWith(Suffix, StringComparison.Ordinal))
        {
            return false;
        }

        using var file = File.OpenRead(path);
        Span<byte> beginning = stackalloc byte[Mark.Length];
        beginning = beginning[..file.ReadAtLeast(beginning, beginning.Length, throwOnEndOfStream: false)];
        if (Is(path, beginning))
        {
            return true;
        }

        file.Position = 0;
        using var reader = new StreamReader(file);
        var text = new char[Mark.Length];
        reader.ReadBlock(text);
        if (Is(path, Encoding.UTF8.GetBytes(text)))
        {
            throw new InvalidDataException("line 1: it was saved as UTF-16, or with a byte-order mark: save it as plain UTF-8");
        }

        return false;
    }

    /// <summary>
    /// Returns the header. <paramref name="name"/>: the key after the prefix if the path does not say it; otherwise empty.
    /// </summary>
    public static ReadOnlyMemory<byte> HeaderOf(ReadOnlyMemory<byte> name) =>
        ElementJson.Object(json =>
        {
            json.WriteNumber("toystoreCollection", Format);
            if (!name.IsEmpty)
            {
                json.WritePropertyName("key");
                ElementJson.WriteBytes(json, name.Span);
            }
        });

    /// <summary>Writes a line.</summary>
    public static async Task WriteAsync(Stream file, ReadOnlyMemory<byte> line, CancellationToken cancellationToken)
    {
        await file.WriteAsync(line, cancellationToken);
        file.WriteByte((byte)'\n');
    }

    /// <summary>Returns the pages of a file, at least one, each with the key that the prefix and the file's relative path give.</summary>
    /// <exception cref="InvalidDataException">The file is damaged, or cut short.</exception>
    public static async IAsyncEnumerable<(Key Key, ElementReadOutcome.Page Page)> PagesAsync(
        string path,
        string prefix,
        string relativePath,
        [EnumeratorCancellation] CancellationToken cancellationToken
    )
    {
        var key = default(Key);
        var number = 0;
        ElementReadOutcome.Page? last = null;
        await foreach (var line in LinesAsync(path, cancellationToken))
        {
            if (++number == 1)
            {
                key = KeyOf(line, prefix, relativePath);
                continue;
            }

            var page = ElementJson.ReadPage(line, out var problem) ?? throw new InvalidDataException($"line {number}: {problem}");
            var wrong =
                page.Type != (last ?? page).Type ? "Its type differs from that of the previous line."
                : page.Elements.Count > 0 ? ElementRules.Check(page.Type, page.Elements, new ElementWriteOptions { IsRaw = page.IsRaw })
                : null;
            last = wrong is null ? page : throw new InvalidDataException($"line {number}: {wrong}");
            yield return (key, page);
        }

        if (last is not { Next: null })
        {
            throw new InvalidDataException("it is cut short: its last page is missing");
        }
    }

    private static Key KeyOf(ReadOnlyMemory<byte> header, string prefix, string path)
    {
        var name = ElementJson.Read(header, out var problem, static root => ElementJson.Needed(root, "toystoreCollection").GetInt32()
            != Format
                ? throw new InvalidDataException("it was exported by a later release: import it with that release")
            : ElementJson.Given(root, "key") is { } key ? ElementJson.ReadBytes(key).ToArray()
            : []) ?? throw new InvalidDataException($"line 1: {problem}");
        var found =
            name.Length == 0 ? FileNames.KeyOf(prefix, path[..^Suffix.Length])
            : Key.TryCreate((byte[])[.. Encoding.UTF8.GetBytes(prefix), .. name], out var named) ? named
            : default(Key?);
        return found ?? throw new InvalidDataException($"its key must have 1 to {Key.BytesMax} bytes, including the prefix");
    }

    // One line is in memory at a time.
    private static async IAsyncEnumerable<byte[]> LinesAsync(string path, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        var reader = PipeReader.Create(File.OpenRead(path), new StreamPipeReaderOptions(bufferSize: 1 << 16));
        try
        {
            var searched = 0L;
            for (var number = 1; ; )
            {
                var read = await reader.ReadAsync(cancellationToken);
                var bytes = read.Buffer;
                if (bytes.Slice(searched).PositionOf((byte)'\n') is { } end)
                {
                    yield return bytes.Slice(0, end).ToArray();
                    reader.AdvanceTo(bytes.GetPosition(1, end));
                    number++;
                    searched = 0;
                }
                else if (read.IsCompleted)
                {
                    if (!bytes.IsEmpty)
                    {
                        yield return bytes.ToArray();
                    }

                    yield break;
                }
                else
                {
                    searched =
                        bytes.Length <= ReadLimits.PieceBytesMax
                            ? bytes.Length
                            : throw new InvalidDataException(
                                $"line {number}: it has more than {ReadLimits.PieceBytesMax >> 20} MiB, the most that this process has memory for"
                            );
                    reader.AdvanceTo(bytes.Start, bytes.End);
                }
            }
        }
        finally
        {
            await reader.CompleteAsync();
        }
    }
}
