using Toystore.Storage.Rocks;

namespace Toystore.Tests.Storage;

/// <summary>The files of a store with one shard.</summary>
internal static class StoreFiles
{
    /// <summary>Returns the one log that is not empty, as RocksDB's own is.</summary>
    public static string Log(string store) => Assert.Single(Logs(store));

    /// <summary>Returns the logs that are not empty, the oldest first.</summary>
    public static string[] Logs(string store) =>
        [
            .. Directory
                .GetFiles(Path.Combine(store, "shard-00"), "*.log")
                .Where(log => new FileInfo(log) is { Exists: true, Length: > 0 })
                .Order(StringComparer.Ordinal),
        ];

    /// <summary>Returns where the records of a whole log end. Zeros may follow them in the file.</summary>
    public static long EndOf(string log)
    {
        var bytes = File.ReadAllBytes(log);
        var end = 0;
        for (var at = 0; at + LogFormat.HeaderBytes <= bytes.Length && bytes[at + 6] != 0; )
        {
            at = end = at + LogFormat.HeaderBytes + bytes[at + 4] + (bytes[at + 5] << 8);
            var left = LogFormat.BlockBytes - (at % LogFormat.BlockBytes);
            at += left < LogFormat.HeaderBytes ? left : 0;
        }

        return end;
    }

    /// <summary>Copies the files, as a process that is killed leaves them.</summary>
    public static string Copy(string store, string to)
    {
        // RocksDB compacts in the background. A copy during which files came or went is no state that the store has had.
        string[] files;
        do
        {
            files = FilesIn(store);
        } while (!TryCopy(store, files, to) || !files.SequenceEqual(FilesIn(store)));

        return to;
    }

    private static string[] FilesIn(string store) => [.. Directory.GetFiles(store, "*", SearchOption.AllDirectories).Order()];

    private static bool TryCopy(string store, string[] files, string to)
    {
        if (Directory.Exists(to))
        {
            Directory.Delete(to, recursive: true);
        }

        Directory.CreateDirectory(Path.Combine(to, "shard-00"));
        try
        {
            Array.ForEach(files, file => File.Copy(file, Path.Combine(to, Path.GetRelativePath(store, file))));
            return true;
        }
        catch (FileNotFoundException)
        {
            return false;
        }
    }
}
