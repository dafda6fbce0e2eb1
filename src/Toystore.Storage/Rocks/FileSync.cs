using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace Toystore.Storage.Rocks;

/// <summary>
/// Syncs files to the disk, and throws if that fails. On Unix, <c>FlushToDisk</c> and <c>Flush(true)</c> return normally when
/// <c>fsync</c> says that the file system has become read-only, so <c>BannedSymbols.txt</c> forbids them.
/// </summary>
internal static partial class FileSync
{
    private const int Interrupted = 4; // EINTR

    /// <summary>Syncs the contents and the metadata of a file. <paramref name="path"/> names it in the error.</summary>
    /// <exception cref="IOException">The sync failed.</exception>
    public static void Sync(SafeFileHandle file, string path)
    {
        if (!OperatingSystem.IsWindows())
        {
            Call(fsync, file, path);
        }

        if (!OperatingSystem.IsLinux())
        {
#pragma warning disable RS0030 // On Windows it reports errors. On macOS it also flushes the drive's cache, which fsync does not.
            RandomAccess.FlushToDisk(file);
#pragma warning restore RS0030
        }
    }

    /// <summary>Syncs the contents and the length of a file. Cheaper than <see cref="Sync"/>, which also writes its times.</summary>
    /// <exception cref="IOException">The sync failed.</exception>
    public static void SyncData(SafeFileHandle file, string path)
    {
        if (OperatingSystem.IsLinux())
        {
            Call(fdatasync, file, path);
        }
        else
        {
            Sync(file, path);
        }
    }

    /// <summary>Throws unless the error number of a sync is 0.</summary>
    /// <exception cref="IOException">The sync failed.</exception>
    public static void Require(string path, int error)
    {
        if (error != 0)
        {
            throw new IOException($"{path} could not be synced to disk: {Marshal.GetPInvokeErrorMessage(error)}");
        }
    }

    private static void Call(Func<SafeFileHandle, int> sync, SafeFileHandle file, string path)
    {
        int error;
        do
        {
            error = sync(file) == 0 ? 0 : Marshal.GetLastPInvokeError();
        } while (error == Interrupted);

        Require(path, error);
    }

    [LibraryImport("libc", SetLastError = true)]
    private static partial int fsync(SafeFileHandle file);

    [LibraryImport("libc", SetLastError = true)]
    private static partial int fdatasync(SafeFileHandle file);
}
