using System.Text;
using System.Text.RegularExpressions;

namespace Toystore.Cli.Moving;

/// <summary>
/// The files of a Redis with <c>appendonly yes</c>, as their manifest lists them: a base file, and incremental files with the commands
/// since then. Only the server that wrote these commands is sure to know all of them, so an import has that server replay them.
/// </summary>
/// <param name="Manifest">The full path of the manifest.</param>
/// <param name="Base">The full path of the base file; null if there is none.</param>
/// <param name="Increments">The full paths of the incremental files.</param>
internal sealed partial record AppendOnlyFiles(string Manifest, string? Base, IReadOnlyList<string> Increments)
{
    /// <summary>The advice for an append-only file whose directory is unknown.</summary>
    public const string Remedy =
        "Start redis-server with --appendonly yes on a copy of its data directory, and import from that: toystore import redis://HOST:PORT.";

    private const string ManifestSuffix = ".manifest";
    private const int ManifestBytesMax = 1 << 20;

    /// <summary>True if the base file is an RDB file, and no command was logged after it.</summary>
    public bool BaseHasAll =>
        Base?.EndsWith(".rdb", StringComparison.Ordinal) == true
        && Increments.All(static path => new FileInfo(path) is { Exists: true, Length: 0 });

    /// <summary>The advice on how to import these files.</summary>
    public string Advice
    {
        get
        {
            var directory = Path.GetDirectoryName(Manifest)!;
            var names =
                $"--appenddirname {Quoted(Path.GetFileName(directory))} --appendfilename {Quoted(Path.GetFileName(Manifest)[..^ManifestSuffix.Length])}";
            return $"""
                Have Redis replay the files, and import from it. If a server still uses them, import from that one instead.
                  redis-server --dir {Quoted(
                    Path.GetDirectoryName(directory) ?? directory
                )} --appendonly yes {names} --save '' --bind 127.0.0.1 --port 6390
                  toystore import redis://127.0.0.1:6390
                """;
        }
    }

    /// <summary>True if a file with these first bytes is a log of commands, which begins with a timestamp or with <c>SELECT</c>.</summary>
    public static bool HasCommands(ReadOnlySpan<byte> head) =>
        head.StartsWith("#TS:"u8) || head is [(byte)'*', >= (byte)'1' and <= (byte)'9', ..];

    /// <summary>Returns the files that a manifest in a directory lists; null if it has none, or cannot be read.</summary>
    public static AppendOnlyFiles? In(string directory)
    {
        try
        {
            return new DirectoryInfo(directory)
                .EnumerateFiles($"*{ManifestSuffix}")
                .Where(static file => file is { LinkTarget: null, Length: > 0 and <= ManifestBytesMax })
                .Select(Read)
                .FirstOrDefault(static files => files is not null);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return null; // the import reports what it cannot read itself
        }
    }

    /// <summary>True if a full path is that of one of these files.</summary>
    public bool Has(string path) => path == Manifest || path == Base || Increments.Contains(path);

    private static AppendOnlyFiles? Read(FileInfo manifest)
    {
        var lines = ManifestLine().Matches(File.ReadAllText(manifest.FullName, Encoding.UTF8));
        var paths = lines.ToLookup(
            static line => line.Groups["type"].Value,
            line => Path.Join(manifest.DirectoryName, line.Groups["name"].Value)
        );
        return lines.Count == 0 ? null : new AppendOnlyFiles(manifest.FullName, paths["b"].FirstOrDefault(), [.. paths["i"]]);
    }

    private static string Quoted(string word) =>
        word.All(static letter => char.IsAsciiLetterOrDigit(letter) || "/._-".Contains(letter))
            ? word
            : $"'{word.Replace("'", @"'\''", StringComparison.Ordinal)}'";

    [GeneratedRegex("""^file (?:"(?<name>[^\n\0]+)"|(?<name>[^\s\0]+)) seq [0-9]+ type (?<type>[bhi])\b""", RegexOptions.Multiline)]
    private static partial Regex ManifestLine();
}
