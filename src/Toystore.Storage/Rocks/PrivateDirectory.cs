namespace Toystore.Storage.Rocks;

/// <summary>Creates directories for users' data and secrets, which only their owner can enter or list.</summary>
internal static class PrivateDirectory
{
    /// <summary>Creates a directory and its missing parents; existing ones stay as they are. The new ones survive a power cut.</summary>
    /// <exception cref="IOException">The directory cannot be created.</exception>
    /// <exception cref="UnauthorizedAccessException">This process may not create the directory.</exception>
    public static void Create(string directory) => CreateUnsynced(directory).ForEach(DirectorySync.SyncNameOf);

    /// <summary>Creates directories as <see cref="Create"/> does, but leaves the sync to the caller. Returns the new ones.</summary>
    /// <exception cref="IOException">The directory cannot be created.</exception>
    /// <exception cref="UnauthorizedAccessException">This process may not create the directory.</exception>
    public static List<string> CreateUnsynced(string directory)
    {
        var missing = new List<string>();
        for (
            var each = Path.TrimEndingDirectorySeparator(Path.GetFullPath(directory));
            !Directory.Exists(each) && Path.GetDirectoryName(each) is { } above;
            each = above
        )
        {
            missing.Insert(0, each);
        }

        // One by one, since the runtime gives the mode only to the last part of a path.
        foreach (var each in missing)
        {
            if (OperatingSystem.IsWindows())
            {
                Directory.CreateDirectory(each); // with the permissions of its parent
            }
            else
            {
                Directory.CreateDirectory(each, UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute);
            }
        }

        return missing;
    }
}
