namespace Toystore.Storage.Rocks;

/// <summary>
/// The empty file <c>UNFLUSHED</c>, which says that a shard's log may have writes that its sorted files lack. It is created with the log
/// and removed at a clean stop. Log cleaners take <c>*.log</c> for text, and RocksDB opens a database without them as if nothing were lost.
/// </summary>
/// <remarks>
/// Earlier releases leave the marker alone. That raises no false alarm, because RocksDB creates a log whenever it opens a database.
/// </remarks>
internal static class LogMarker
{
    private const string FileName = "UNFLUSHED";

    /// <summary>Creates the marker. The caller syncs the directory.</summary>
    public static void Create(string directory) =>
        File.OpenHandle(Path.Combine(directory, FileName), FileMode.OpenOrCreate, FileAccess.Write).Dispose();

    /// <summary>Removes the marker durably, if it is there.</summary>
    public static void Remove(string directory)
    {
        if (File.Exists(Path.Combine(directory, FileName)))
        {
            File.Delete(Path.Combine(directory, FileName));
            DirectorySync.Sync(directory);
        }
    }

    /// <summary>True if the shard needs its log, and has no file of it.</summary>
    public static bool IsLogMissing(string directory) =>
        File.Exists(Path.Combine(directory, FileName))
        && !Directory.EnumerateFiles(directory, "*.log").Any(static path => LogFormat.NumberOf(path) > 0);
}
