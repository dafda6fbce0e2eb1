using System.Runtime.CompilerServices;
using Toystore.Cli.Moving.Lines;
using Toystore.Cli.Moving.Rdb;

namespace Toystore.Cli.Moving;

/// <summary>Reads the keys of an RDB file or of JSON lines. It reads the file twice, so that a damaged one yields nothing.</summary>
internal static class FileSource
{
    /// <summary>
    /// Returns the parts of all keys. The first bytes of the file say what it is. A pipe is copied to a temporary file first.
    /// </summary>
    /// <param name="input">The content.</param>
    /// <param name="name">The name of the file.</param>
    /// <param name="database">The database of an RDB file to read.</param>
    /// <param name="report">The report, which gets what Toystore lacks.</param>
    /// <param name="cancellationToken">Ends the reading.</param>
    /// <exception cref="MoveStoppedException">The file is damaged, or cut short.</exception>
    public static async IAsyncEnumerable<KeyPart> ReadAsync(
        Stream input,
        string name,
        int database,
        MoveReport report,
        [EnumeratorCancellation] CancellationToken cancellationToken
    )
    {
        await using var copy = input.CanSeek ? null : Temporary();
        await (copy is null ? Task.CompletedTask : input.CopyToAsync(copy, cancellationToken));
        var (file, keys) = (copy ?? input, 0L);
        var length = Math.Max(1, file.Length);
        foreach (var part in Parts(file, name, database, new MoveReport(), "Nothing was imported."))
        {
            cancellationToken.ThrowIfCancellationRequested();
            keys += part.IsFirst ? 1 : 0;
            report.Checked = (double)file.Position / length;
        }

        (report.Checked, report.KeysExpected) = (null, keys);
        foreach (var part in Parts(file, name, database, report, "It was changed during the import, and a part of it is imported."))
        {
            yield return part;
        }
    }

    private static IEnumerable<KeyPart> Parts(Stream file, string name, int database, MoveReport report, string consequence)
    {
        file.Position = 0;
        var isRdb = file.ReadByte() is 'R' or 'V' || name.EndsWith(".rdb", StringComparison.OrdinalIgnoreCase);
        file.Position = 0;
        using var parts = (isRdb ? new RdbReader(file, database, report).Read() : new LinesReader(file).Read()).GetEnumerator();
        while (MoveNext())
        {
            yield return parts.Current;
        }

        bool MoveNext()
        {
            try
            {
                return parts.MoveNext();
            }
            catch (InvalidDataException e)
            {
                throw new MoveStoppedException($"{name}, {e.Message} {consequence}", ExitCode.Failed);
            }
        }
    }

    // Only its owner can read a file of GetTempFileName.
    private static FileStream Temporary() =>
        new(Path.GetTempFileName(), FileMode.Open, FileAccess.ReadWrite, FileShare.None, 1 << 16, FileOptions.DeleteOnClose);
}
