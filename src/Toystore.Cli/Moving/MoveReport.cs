using Toystore.Core;

namespace Toystore.Cli.Moving;

/// <summary>
/// The account of a move: how many keys arrived, and what did not, by reason. Sources and sinks write it from many tasks. It stays small
/// even if millions of keys fail: it keeps 100 reasons, and 1000 names for each, and counts the rest.
/// </summary>
internal sealed class MoveReport
{
    /// <summary>The reason for a library of functions.</summary>
    public const string Functions = "Toystore has no functions (FUNCTION LOAD). Call the code of these libraries with EVAL.";

    /// <summary>The note for a stream that remembers the IDs of its producers' messages, as Redis does from 8.6 on.</summary>
    public const string Producers =
        "Toystore has no XADD IDMP. These streams are imported without the IDs by which Redis drops duplicates.";

    private const int ReasonsMax = 100;
    private const int NamesMax = 1000;
    private const int NameBytesMax = 200;

    private readonly Lock _lock = new(); // guards the two lists, and the findings in them
    private readonly List<Finding> _leftOut = [];
    private readonly List<Finding> _remarks = [];

    /// <summary>The keys that arrived, their bytes, the retries, and the keys that were skipped because they had expired.</summary>
    public Tally Tally { get; } = new("key");

    /// <summary>The number of keys that the source has; null if that is unknown.</summary>
    public long? KeysExpected { get; set; }

    /// <summary>The part of a file that has been checked, 0 to 1; null unless a file is being checked.</summary>
    public double? Checked { get; set; }

    /// <summary>The keys, and parts of keys, that did not arrive. Any of them makes the exit code 1.</summary>
    public IReadOnlyList<Finding> LeftOut => Copy(_leftOut);

    /// <summary>The differences that the user has chosen with the destination, such as content types that Redis has no place for.</summary>
    public IReadOnlyList<Finding> Remarks => Copy(_remarks);

    /// <summary>Returns the reason for a key of a type that Toystore lacks, such as that of a module.</summary>
    public static string UnknownType(string type) => $"Toystore has no type {type}.";

    /// <summary>Returns the name of a key as a report shows it.</summary>
    public static string Show(ReadOnlyMemory<byte> name) =>
        Key.TryCreate(name, out var key) ? KeyArgument.Show(key, encoded: false, out _)
        : name.IsEmpty ? "\"\""
        : PercentEncoding.Encode(name.Span[..NameBytesMax]) + "...";

    /// <summary>Counts something that did not arrive. <paramref name="name"/> is null if it is not known.</summary>
    public void LeaveOut(string reason, ReadOnlyMemory<byte>? name, long count = 1) => Add(_leftOut, reason, name, count);

    /// <summary>Counts one of the <see cref="Remarks"/>. <paramref name="name"/> is null if it is about no key.</summary>
    public void Remark(string reason, ReadOnlyMemory<byte>? name = null) => Add(_remarks, reason, name, 1);

    private void Add(List<Finding> findings, string reason, ReadOnlyMemory<byte>? name, long count)
    {
        lock (_lock)
        {
            var index = findings.FindIndex(finding => finding.Reason == reason);
            if (index < 0 && findings.Count <= ReasonsMax)
            {
                findings.Add(new Finding(findings.Count < ReasonsMax ? reason : "For other reasons.", 0, []));
            }

            if (index < 0)
            {
                index = findings.Count - 1;
            }

            findings[index] = findings[index] with { Count = findings[index].Count + count };
            if (name is { } bytes && findings[index].Names.Count < NamesMax)
            {
                findings[index].Names.Add(Show(bytes));
            }
        }
    }

    private List<Finding> Copy(List<Finding> findings)
    {
        lock (_lock)
        {
            return [.. findings.Select(static finding => finding with { Names = [.. finding.Names] })];
        }
    }
}

/// <summary>One reason in a <see cref="MoveReport"/>, how often it held, and the names of the first keys for which it did.</summary>
internal sealed record Finding(string Reason, long Count, List<string> Names);
