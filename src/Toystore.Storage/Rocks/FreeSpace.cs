namespace Toystore.Storage.Rocks;

/// <summary>The free room on a disk, read from the system at most every 100 ms.</summary>
internal sealed class FreeSpace(string directory, TimeProvider time)
{
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(100);

    // Windows counts free room by drive, other systems by the file system of a path.
    private readonly DriveInfo _drive = new(OperatingSystem.IsWindows() ? Path.GetPathRoot(directory)! : directory);
    private readonly string _probe = Path.Combine(directory, "writable");

    // Guards the three fields below.
    private readonly Lock _lock = new();
    private bool _known;
    private long _asked;
    private long _free;

    /// <summary>The number of bytes free for this process; <see cref="long.MaxValue"/> if the system does not tell.</summary>
    public long Free
    {
        get
        {
            lock (_lock)
            {
                var now = time.GetTimestamp();
                if (!_known || time.GetElapsedTime(_asked, now) >= Interval)
                {
                    _free = Ask();
                    _known = true;
                    _asked = now;
                }

                return _free;
            }
        }
    }

    /// <summary>Returns true if a file can be created in the directory.</summary>
    public bool TryProbe()
    {
        try
        {
            File.WriteAllBytes(_probe, [1]);
            File.Delete(_probe);
            return true;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return false;
        }
    }

    private long Ask()
    {
        try
        {
            return _drive.AvailableFreeSpace;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return long.MaxValue;
        }
    }
}
