using System.Globalization;
using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Serialization;
using Toystore.Storage;
using Toystore.Storage.Rocks;

namespace Toystore.Node.Access;

/// <summary>
/// The files of an audit log: one JSON object a line, in numbered files of which the newest ten are kept. One thread at a time may append,
/// and any may read. All calls block on the disk.
/// </summary>
/// <param name="directory">The directory, which is created with the first line.</param>
/// <param name="fileBytesMax">The length at which a file is full.</param>
internal sealed class AuditFiles(string directory, long fileBytesMax = 64 << 20)
{
    private const int FilesMax = 10;

    // People read these lines in a terminal, with rules like +@read and &news in them.
    private static readonly AuditJson Json = new(
        new JsonSerializerOptions(AuditJson.Default.Options) { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping }
    );

    /// <summary>Returns the line of an entry.</summary>
    public static string LineOf(AuditEntry entry) => JsonSerializer.Serialize(entry, Json.AuditEntry);

    /// <summary>Appends entries, all or none.</summary>
    /// <exception cref="IOException">The disk refused.</exception>
    /// <exception cref="UnauthorizedAccessException">The directory is not the node's to write.</exception>
    public void Append(IEnumerable<AuditEntry> entries, bool syncs)
    {
        PrivateDirectory.Create(directory);
        var numbers = FileNumbers();
        if (numbers is not [.., var last] || new FileInfo(PathOf(last)).Length >= fileBytesMax)
        {
            numbers.Add(numbers.LastOrDefault() + 1);
        }

        using (var file = PrivateFile.Open(PathOf(numbers[^1]), FileMode.OpenOrCreate, FileAccess.ReadWrite, FileShare.ReadWrite, 0))
        {
            // A crash may have cut off the last line. If so, end that line first.
            var length = file.Length;
            file.Position = Math.Max(0, length - 1);
            var text = (file.ReadByte() is -1 or '\n' ? "" : "\n") + string.Concat(entries.Select(static entry => $"{LineOf(entry)}\n"));
            try
            {
                file.Write(System.Text.Encoding.UTF8.GetBytes(text));
                if (syncs)
                {
                    DurableFile.Sync(file);
                }

                if (length == 0)
                {
                    DirectorySync.Sync(directory);
                    DirectorySync.SyncNameOf(directory);
                }
            }
            catch (IOException)
            {
                file.SetLength(length);
                throw;
            }
        }

        foreach (var old in numbers.SkipLast(FilesMax))
        {
            File.Delete(PathOf(old));
        }
    }

    /// <summary>Returns the newest entries since a given time, oldest first, and whether the search was abandoned.</summary>
    /// <param name="limit">The largest number of entries.</param>
    /// <param name="since">The time of the oldest wanted entry.</param>
    /// <param name="user">The user whose entries are wanted; empty for all.</param>
    /// <param name="isOutOfTime">Asked before each file.</param>
    public (List<AuditEntry> Entries, bool IsIncomplete) Read(int limit, DateTimeOffset since, string user, Func<bool> isOutOfTime)
    {
        var found = new List<AuditEntry>();
        var userField = user.Length == 0 ? "" : $"\"user\":\"{user}\"";
        try
        {
            foreach (var number in Enumerable.Reverse(FileNumbers()))
            {
                if (isOutOfTime())
                {
                    return (found, true);
                }

                using var file = new StreamReader(new FileStream(PathOf(number), FileMode.Open, FileAccess.Read, FileShare.ReadWrite));
                var entries = LinesOf(file)
                    .Where(line => line.Contains(userField, StringComparison.Ordinal))
                    .TakeLast(limit - found.Count)
                    .Select(EntryOf)
                    .OfType<AuditEntry>()
                    .ToList();
                found.InsertRange(0, entries.Where(entry => entry.Time >= since));
                if (found.Count >= limit || entries.Exists(entry => entry.Time < since))
                {
                    break;
                }
            }

            return (found, false);
        }
        catch (Exception problem) when (problem is IOException or UnauthorizedAccessException)
        {
            return (found, true);
        }
    }

    private static IEnumerable<string> LinesOf(StreamReader file)
    {
        while (file.ReadLine() is { } line)
        {
            yield return line;
        }
    }

    private static AuditEntry? EntryOf(string line)
    {
        try
        {
            return JsonSerializer.Deserialize(line, Json.AuditEntry);
        }
        catch (JsonException)
        {
            return null; // cut by a crash, or being written
        }
    }

    private string PathOf(int number) => Path.Combine(directory, string.Create(CultureInfo.InvariantCulture, $"{number:000000}.jsonl"));

    private List<int> FileNumbers() =>
        !Directory.Exists(directory)
            ? []
            :
            [
                .. Directory
                    .EnumerateFiles(directory, "*.jsonl")
                    .Select(static path =>
                        int.TryParse(Path.GetFileNameWithoutExtension(path), CultureInfo.InvariantCulture, out var number) ? number : 0
                    )
                    .Where(number => number > 0 && File.Exists(PathOf(number)))
                    .Order(),
            ];
}

/// <summary>Serializes the lines of an audit log.</summary>
[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase,
    DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingDefault
)]
[JsonSerializable(typeof(AuditEntry))]
internal sealed partial class AuditJson : JsonSerializerContext;
