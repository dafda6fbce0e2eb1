using Toystore.Node.Backup;

namespace Toystore.Cli.Backup;

/// <summary>Reads the addresses of places for backups.</summary>
internal static class Places
{
    /// <summary>The forms of an address.</summary>
    public const string Forms = $"a directory, or {S3Address.Form}";

    /// <summary>Returns the place with an address; null if that has none of the <see cref="Forms"/>.</summary>
    public static IBackupPlace? Of(string address) =>
        address.StartsWith("s3://", StringComparison.Ordinal) ? BucketOf(address)
        : address.StartsWith("file:///", StringComparison.Ordinal) ? new DirectoryPlace(PathOf(address))
        : address.Length == 0 || address.Contains("://", StringComparison.Ordinal) ? null
        : new DirectoryPlace(address);

    // On Windows, the drive follows the third slash: file:///C:/backups.
    private static string PathOf(string fileAddress)
    {
        var path = Uri.UnescapeDataString(fileAddress["file://".Length..]);
        return OperatingSystem.IsWindows() && path is ['/', _, ':', ..] ? path[1..] : path;
    }

    private static S3Place? BucketOf(string address) =>
        S3Address.Parse(address) is { } parsed ? new S3Place(parsed, TimeProvider.System) : null;
}
