using System.Globalization;
using Toystore.Core;

namespace Toystore.Storage.Rocks;

/// <summary>
/// The layout of a store's directory: a file <c>STORE</c> with the level (<see cref="IStore.Level"/>) and the number of shards, and a
/// RocksDB directory for each shard.
/// <code>
/// STORE         toystore store 1⏎shards 2⏎
/// shard-00/     slots 0, 2, 4, ...
/// shard-01/     slots 1, 3, 5, ...
/// </code>
/// </summary>
internal static class Layout
{
    private const string FileName = "STORE";
    private const string FirstWords = "toystore store ";
    private const string Creating = "creating";
    private const int ShardsMax = 16;

    /// <summary>Returns the path of a shard.</summary>
    public static string ShardDirectory(string directory, int shard) =>
        Path.Combine(directory, FormattableString.Invariant($"shard-{shard:00}"));

    /// <summary>
    /// Returns the level and shards of a directory. A new directory is created with <paramref name="shardsOfNew"/> shards.
    /// </summary>
    /// <exception cref="StoreException">The directory cannot be read or created, is not a store, or has a level above <paramref
    /// name="levelMax"/>.</exception>
    public static (int Level, int Shards, bool Creating) Prepare(string directory, int shardsOfNew, int levelMax = ClusterLevel.Newest)
    {
        try
        {
            if (ReadLines(directory) is { } lines)
            {
                return Parse(lines, directory, levelMax);
            }

            if (Directory.Exists(ShardDirectory(directory, 0)))
            {
                throw new StoreException(
                    $"{directory} has shards but no file {FileName}, so it is not known how many there should be. {Advice(directory)}"
                )
                {
                    IsDamage = true,
                };
            }

            PrivateDirectory.Create(directory);
            Write(directory, level: 1, shardsOfNew, creating: true);
            for (var shard = 0; shard < shardsOfNew; shard++)
            {
                // The directory itself may have existed before, open to other users.
                PrivateDirectory.Create(ShardDirectory(directory, shard));
            }

            return (1, shardsOfNew, true);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw Unusable(directory, e);
        }
    }

    /// <summary>
    /// Writes the file <c>STORE</c> and makes it durable. While it says <paramref name="creating"/>, missing shards may be created; later a
    /// missing shard is lost data.
    /// </summary>
    /// <exception cref="StoreException">The disk refused.</exception>
    public static void Write(string directory, int level, int shards, bool creating)
    {
        try
        {
            DurableFile.Write(
                Path.Combine(directory, FileName),
                string.Create(CultureInfo.InvariantCulture, $"{FirstWords}{level}\nshards {shards}\n{(creating ? Creating + "\n" : "")}")
            );
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw Unusable(directory, e);
        }
    }

    /// <summary>Returns the paths of a store's files: its description and its shards.</summary>
    public static IEnumerable<string> PartsOf(string directory) =>
        Directory
            .EnumerateFileSystemEntries(directory)
            .Where(path =>
            {
                var name = Path.GetFileName(path);
                return name.StartsWith(FileName, StringComparison.Ordinal) || name.StartsWith("shard-", StringComparison.Ordinal);
            });

    /// <summary>
    /// Moves the files of a store into a new directory inside it, named with the time, and makes that durable. Returns the path of the new
    /// directory.
    /// </summary>
    /// <exception cref="StoreException">The files are in use.</exception>
    /// <exception cref="IOException">The files cannot be moved.</exception>
    /// <exception cref="UnauthorizedAccessException">This process may not move the files.</exception>
    public static string SetAside(string directory, string name, DateTimeOffset now)
    {
        foreach (var part in PartsOf(directory))
        {
            RequireUnused(part);
        }

        var first = Path.Combine(directory, string.Create(CultureInfo.InvariantCulture, $"{name}-{now.UtcDateTime:yyyyMMdd'T'HHmmss'Z'}"));
        var aside = first;
        for (var again = 2; Directory.Exists(aside); again++)
        {
            aside = string.Create(CultureInfo.InvariantCulture, $"{first}_{again}");
        }

        PrivateDirectory.Create(aside);
        foreach (var part in PartsOf(directory).ToList())
        {
            Directory.Move(part, Path.Combine(aside, Path.GetFileName(part)));
        }

        DirectorySync.Sync(aside);
        DirectorySync.Sync(directory);
        return aside;
    }

    /// <summary>
    /// Throws if another process has a shard open. The files could be changed and moved all the same, but that process would go on writing
    /// to them.
    /// </summary>
    /// <exception cref="StoreException">Another process has the shard open.</exception>
    public static void RequireUnused(string shard)
    {
        const int Again = 11; // the errors of fcntl(2) for a lock that is held
        const int Denied = 13;
        var file = Path.Combine(shard, "LOCK"); // RocksDB locks this file
        if (File.Exists(file) && (OperatingSystem.IsLinux() || OperatingSystem.IsWindows()))
        {
            try
            {
                // On Windows, RocksDB does not let others open the file at all.
                using var stream = new FileStream(file, FileMode.Open, FileAccess.ReadWrite, FileShare.ReadWrite);
                stream.Lock(0, 0);
            }
            catch (IOException locked) when (OperatingSystem.IsWindows() || locked.HResult is Again or Denied)
            {
                throw new StoreException($"{shard} is in use by another process: stop that one first.", locked);
            }
        }
    }

    /// <summary>Returns advice on a directory that cannot be opened.</summary>
    public static string Advice(string directory) =>
        $"Nothing was deleted. To continue, start the node with --damaged-store refill: its files are set aside in {directory}, and the other owners refill it. Or move the directory yourself (mv '{directory}' '{directory}.broken'). If no other owner has a complete copy and only the log is damaged, --damaged-store cut keeps the writes from before the damage.";

    /// <summary>Returns the exception for a directory that the system does not let this process use.</summary>
    public static StoreException Unusable(string directory, Exception problem) =>
        new($"The store's directory {directory} cannot be used: {problem.Message}", problem);

    // Null if the file is missing. File.Exists would also take a failing disk for that.
    private static string[]? ReadLines(string directory)
    {
        try
        {
            return File.ReadAllLines(Path.Combine(directory, FileName));
        }
        catch (Exception missing) when (missing is FileNotFoundException or DirectoryNotFoundException)
        {
            return null;
        }
    }

    private static (int Level, int Shards, bool Creating) Parse(string[] lines, string directory, int levelMax)
    {
        if (
            lines.Length > 0
            && lines[0].StartsWith(FirstWords, StringComparison.Ordinal)
            && !TryReadNumber(lines[0], FirstWords, levelMax, out _)
        )
        {
            throw new StoreException(
                $"{directory} was written by a newer Toystore ('{lines[0]}'; this one knows '{FirstWords}{levelMax}'). Start that version again, or upgrade this one."
            );
        }

        var creating = lines.Length == 3 && lines[2] == Creating;
        return
            (lines.Length == 2 || creating)
            && TryReadNumber(lines[0], FirstWords, levelMax, out var level)
            && TryReadNumber(lines[1], "shards ", ShardsMax, out var shards)
            ? (level, shards, creating)
            : throw new StoreException($"The file {FileName} in {directory} is damaged. {Advice(directory)}") { IsDamage = true };
    }

    private static bool TryReadNumber(string line, string words, int max, out int number)
    {
        number = 0;
        return line.StartsWith(words, StringComparison.Ordinal)
            && int.TryParse(line.AsSpan(words.Length), NumberStyles.None, CultureInfo.InvariantCulture, out number)
            && number >= 1
            && number <= max;
    }
}
