using System.Text;
using Toystore.Storage.Rocks;

namespace Toystore.Storage;

/// <summary>
/// Writes small files so that a power cut leaves either the old text or the new one, never an empty file: without care, a new name can
/// reach the disk before the contents of its file.
/// </summary>
internal static class DurableFile
{
    /// <summary>Creates or replaces a file, and its directory if there is none. Both are accessible to the owner alone.</summary>
    /// <exception cref="IOException">The disk refused the write.</exception>
    /// <exception cref="UnauthorizedAccessException">This process may not write the file.</exception>
    public static void Write(string path, string text)
    {
        var directory = Path.GetDirectoryName(Path.GetFullPath(path))!;
        PrivateDirectory.Create(directory);
        using (var file = PrivateFile.Overwrite(path + ".new"))
        {
            file.Write(Encoding.UTF8.GetBytes(text));
            Sync(file);
        }

        File.Move(path + ".new", path, overwrite: true);
        DirectorySync.Sync(directory);
    }

    /// <summary>
    /// Writes the buffer of an open file and syncs the file to the disk. Unlike <c>Flush(true)</c>, it reports every failed
    /// sync. The name of a new file needs a sync of its own.
    /// </summary>
    /// <exception cref="IOException">The write or the sync failed.</exception>
    public static void Sync(FileStream file)
    {
        file.Flush();
        FileSync.Sync(file.SafeFileHandle, file.Name);
    }

    /// <summary>
    /// Syncs the whole file system of a directory to the disk. After many files, this is cheaper than a sync for each. Linux only;
    /// elsewhere the system writes them in its own time.
    /// </summary>
    /// <exception cref="IOException">The disk refused.</exception>
    public static void SyncAll(string directory) => DirectorySync.SyncAll(directory);

    /// <summary>Makes a directory that appears completely or not at all: <paramref name="build"/> creates it under another name.</summary>
    /// <exception cref="StoreException">The directory exists already, or could not be made; nothing of it is left.</exception>
    internal static void WriteCheckpoint(string directory, Action<string> build)
    {
        if (Path.Exists(directory))
        {
            throw new StoreException($"{directory} already exists: a checkpoint creates its own directory.");
        }

        var partial = Path.TrimEndingDirectorySeparator(directory) + ".partial";
        try
        {
            build(partial);
            Directory.Move(partial, directory);
            DirectorySync.SyncNameOf(directory);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or StoreException)
        {
            Remove(partial);
            throw new StoreException($"The checkpoint {directory} could not be made: {e.Message}", e);
        }
    }

    private static void Remove(string partial)
    {
        try
        {
            Directory.Delete(partial, recursive: true);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // The disk that refused the copy may refuse this too. The next checkpoint of that name clears the remains.
        }
    }
}
