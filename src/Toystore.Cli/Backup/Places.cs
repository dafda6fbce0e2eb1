using Toystore.Node.Backup;

namespace Toystore.Cli.Backup;

/// <summary>Reads the addresses of places for backups.</summary>
internal static class Places
{
    /// <summary>The forms of an address.</summary>
    public const string Forms = $"a directory, or {S3Place.Form}";

    /// <summary>Returns the place with an address; null if that has none of the <see cref="Forms"/>.</summary>
    public static IBackupPlace? Of(string address) =>
        address.StartsWith("s3://", StringComparison.Ordinal) ? S3Place.Of(address)
        : address.StartsWith("file:///", StringComparison.Ordinal) ? new DirectoryPlace(Uri.UnescapeDataString(address[7..]))
        : address.Length == 0 || address.Contains("://", StringComparison.Ordinal) ? null
        : new DirectoryPlace(address);
}
