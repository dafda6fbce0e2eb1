using System.Runtime.CompilerServices;
using Toystore.Cli.Moving.Lines;
using Toystore.Cli.Moving.Rdb;

namespace Toystore.Cli.Moving;

/// <summary>Reads the keys of an RDB file or of JSON lines. It reads the file twice, so that a damaged one yields nothing.</summary>
/// <param name="name">The name of the file.</param>
/// <param name="choice">The databases to read.</param>
/// <param name="report">The report, which gets what Toystore lacks.</param>
internal sealed class FileSource(string name, DatabaseChoice choice, MoveReport report)
{
    private const string NothingImported = "Nothing was imported.";

    /// <summary>True if the file is the base of append-only files that have no later writes. Any other base file is refused.</summary>
    public bool IsCompleteBase { get; init; }

    /// <summary>Called with each part while the file is checked.</summary>
    public Action<KeyPart>? Checking { get; set; }

    /// <summary>
    /// Called between the check and the first key, and may throw to stop the import. For an RDB file, which holds all keys of a server, it
    /// gets a sequence that reads them once more; otherwise null.
    /// </summary>
    public Func<IEnumerable<KeyPart>?, CancellationToken, Task>? BeforeKeys { get; set; }

    /// <summary>Returns the parts of all keys. The first bytes of the content say what it is.</summary>
    /// <exception cref="MoveStoppedException">The file is empty, of another kind, damaged, or cut short.</exception>
    public async IAsyncEnumerable<KeyPart> ReadAsync(Stream input, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        using var file = new ImportFile(input, name);
        try
        {
            await file.PrepareAsync(cancellationToken);
        }
        catch (InvalidDataException e)
        {
            throw Refusal(e, NothingImported);
        }

        var length = file.Content.Length;
        if (length == 0)
        {
            throw new MoveStoppedException($"{name} is empty. Check that the command that wrote it has succeeded.", ExitCode.Failed);
        }

        var keys = 0L;
        foreach (var part in Parts(file, new MoveReport(), NothingImported))
        {
            cancellationToken.ThrowIfCancellationRequested();
            Checking?.Invoke(part);
            keys += part.IsFirst ? 1 : 0;
            report.Checked = (double)file.Content.Position / length;
        }

        report.Checked = null;
        report.KeysExpected = keys;
        var snapshot = file.IsRdb ? Parts(file, new MoveReport(), NothingImported) : null;
        await (BeforeKeys?.Invoke(snapshot, cancellationToken) ?? Task.CompletedTask);
        foreach (var part in Parts(file, report, "It changed during the import, and only a part of it was imported."))
        {
            yield return part;
        }
    }

    private IEnumerable<KeyPart> Parts(ImportFile file, MoveReport findings, string consequence)
    {
        file.Content.Position = 0;
        var all = file.IsRdb
            ? new RdbReader(file.Content, choice, findings) { IsCompleteBase = IsCompleteBase }.Read()
            : new LinesReader(file.Content, ReadLimits.PieceBytesMax).Read().Select(Chosen).OfType<KeyPart>();
        using var parts = all.GetEnumerator();
        while (MoveNext())
        {
            yield return parts.Current;
        }

        KeyPart? Chosen(KeyPart part)
        {
            var target = choice.TargetOf(part.Database);
            if (target is null && part.IsFirst)
            {
                findings.LeaveOut(choice.ReasonFor(part.Database), part.Name);
            }

            return target is null ? null : part with { Database = target.Value };
        }

        bool MoveNext()
        {
            try
            {
                return parts.MoveNext();
            }
            catch (InvalidDataException e)
            {
                throw Refusal(e, consequence);
            }
        }
    }

    private MoveStoppedException Refusal(InvalidDataException problem, string consequence) =>
        new($"{name}, {problem.Message} {consequence}", ExitCode.Failed);
}
