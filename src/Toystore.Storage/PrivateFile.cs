namespace Toystore.Storage;

/// <summary>
/// Opens files for users' data and secrets, which only their owner can read, whatever the umask and the directory allow. On Windows a file
/// has the permissions of its directory.
/// </summary>
internal static class PrivateFile
{
    private const UnixFileMode OwnerOnly = UnixFileMode.UserRead | UnixFileMode.UserWrite;

    /// <summary>Opens a file, which is private if it is new. <paramref name="mode"/> must be one that can create a file.</summary>
    /// <exception cref="IOException">The file cannot be opened.</exception>
    /// <exception cref="UnauthorizedAccessException">This process may not open the file.</exception>
    public static FileStream Open(
        string path,
        FileMode mode,
        FileAccess access = FileAccess.Write,
        FileShare share = FileShare.Read,
        int bufferSize = 4096
    )
    {
        var options = new FileStreamOptions
        {
            Mode = mode,
            Access = access,
            Share = share,
            BufferSize = bufferSize,
        };
        if (!OperatingSystem.IsWindows())
        {
            options.UnixCreateMode = OwnerOnly;
        }

        return new FileStream(path, options);
    }

    /// <summary>Creates a file, or empties one and makes it private. A device, a pipe or an empty file keeps its permissions.</summary>
    /// <exception cref="IOException">The file cannot be opened.</exception>
    /// <exception cref="UnauthorizedAccessException">This process may not open the file, or does not own it.</exception>
    public static FileStream Overwrite(string path)
    {
        var file = Open(path, FileMode.OpenOrCreate);
        try
        {
            // Only its length tells a file from a device such as /dev/null.
            if (file.CanSeek && file.Length > 0)
            {
                if (!OperatingSystem.IsWindows())
                {
                    File.SetUnixFileMode(file.SafeFileHandle, OwnerOnly);
                }

                file.SetLength(0);
            }

            return file;
        }
        catch
        {
            file.Dispose();
            throw;
        }
    }
}
