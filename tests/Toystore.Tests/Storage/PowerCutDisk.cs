using System.Runtime.InteropServices;

namespace Toystore.Tests.Storage;

/// <summary>
/// A disk with a file system of its own, ext4 in a file, that loses power when the test says so: what was not synced is gone.
/// </summary>
internal sealed partial class PowerCutDisk : IDisposable
{
    private const int CloseOnExec = 0x80000; // O_CLOEXEC
    private const uint Shutdown = 0x8004587D; // EXT4_IOC_SHUTDOWN
    private const uint WithoutItsLog = 2; // EXT4_GOING_FLAGS_NOLOGFLUSH

    private readonly TemporaryDirectory _temporary;
    private int _mounts;

    public PowerCutDisk(long mebibytes = 64)
    {
        Machine.RequireRoot();
        Machine.RequireProgram("mkfs.ext4");
        _temporary = new();
        using (var image = File.Create(Image))
        {
            image.SetLength(mebibytes << 20);
        }

        Directory.CreateDirectory(Root);
        DiskCommand.Run("mkfs.ext4", "-q", Image);
        Mount();
    }

    public string Root => _temporary["disk"];

    private string Image => _temporary[$"image {_mounts}"];

    public string this[string name] => Path.Combine(Root, name);

    /// <summary>Cuts the power, and mounts the disk anew. Whoever has files open on it has to let go of them in between.</summary>
    public void CutPower(Action? letGo = null)
    {
        var handle = open(Root, CloseOnExec);
        var how = WithoutItsLog;
        Assert.True(ioctl(handle, Shutdown, ref how) == 0, Marshal.GetLastPInvokeErrorMessage());
        _ = close(handle);
        letGo?.Invoke();
        DiskCommand.Run("umount", Root);

        // In a copy: somebody with a view of his own of what is mounted may still hold on to the old one.
        var old = Image;
        _mounts++;
        DiskCommand.Run("cp", "--sparse=always", old, Image);
        File.Delete(old);
        Mount();
    }

    /// <summary>Whoever writes waits from now on, until <see cref="Thaw"/>.</summary>
    public void Freeze() => DiskCommand.Run("fsfreeze", "--freeze", Root);

    /// <summary>Goes on as if nothing had been.</summary>
    public void Thaw() => DiskCommand.Run("fsfreeze", "--unfreeze", Root);

    public void Dispose()
    {
        DiskCommand.Run("umount", Root);
        _temporary.Dispose();
    }

    private void Mount() => DiskCommand.Run("mount", "-o", "loop", Image, Root);

    [LibraryImport("libc", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    private static partial int open(string path, int flags);

    [LibraryImport("libc", SetLastError = true)]
    private static partial int ioctl(int handle, nuint request, ref uint argument);

    [LibraryImport("libc")]
    private static partial int close(int handle);
}
