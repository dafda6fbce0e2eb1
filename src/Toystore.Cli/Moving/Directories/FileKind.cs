using System.Runtime.InteropServices;

namespace Toystore.Cli.Moving.Directories;

/// <summary>Tells regular files from pipes, sockets and devices. The runtime's own file attributes do not.</summary>
internal static class FileKind
{
    private const int CurrentDirectory = -100;
    private const int DoNotFollow = 0x100;
    private const uint TypeWanted = 1;
    private const int ModeOffset = 28;
    private const int TypeBits = 0xF000;
    private const int RegularFile = 0x8000;

    /// <summary>True if the path is a pipe, socket or device. False if it is a file, and always on systems other than Linux.</summary>
    public static bool IsSpecial(string path)
    {
        // statx(2), unlike stat, has the same layout on every processor: 256 bytes, with the mode in the 16 bits at offset 28.
        Span<byte> status = stackalloc byte[256];
        return OperatingSystem.IsLinux()
            && Status(CurrentDirectory, path, DoNotFollow, TypeWanted, ref MemoryMarshal.GetReference(status)) == 0
            && (BitConverter.ToUInt16(status[ModeOffset..]) & TypeBits) != RegularFile;
    }

    [DllImport("libc", EntryPoint = "statx", BestFitMapping = false)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static extern int Status(
        int directory,
        [MarshalAs(UnmanagedType.LPUTF8Str)] string path,
        int flags,
        uint wanted,
        ref byte status
    );
}
