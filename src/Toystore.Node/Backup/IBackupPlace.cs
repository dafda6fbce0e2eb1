namespace Toystore.Node.Backup;

/// <summary>
/// A place that keeps the files of backups, such as a directory or a bucket. Names have parts that <c>/</c> separates. Every method throws
/// <see cref="IOException"/> if the place fails, and may be called from several threads. <see cref="object.ToString"/> names the place for
/// people, without any secret.
/// </summary>
public interface IBackupPlace
{
    /// <summary>Stores a file durably, in the place of any with its name. Readers get all of it, or none of it.</summary>
    Task PutAsync(string name, ReadOnlyMemory<byte> bytes, CancellationToken cancellationToken);

    /// <summary>Returns the bytes of a file; null if there is none.</summary>
    Task<byte[]?> GetAsync(string name, CancellationToken cancellationToken);

    /// <summary>Returns all files below a folder, whose name ends with <c>/</c>, in any order.</summary>
    Task<IReadOnlyList<BackupFile>> ListAsync(string folder, CancellationToken cancellationToken);

    /// <summary>Removes a file, if it is there.</summary>
    Task DeleteAsync(string name, CancellationToken cancellationToken);
}

/// <summary>A file at a place for backups.</summary>
/// <param name="Name">The whole name.</param>
/// <param name="Bytes">The length.</param>
/// <param name="Modified">The time at which it was stored.</param>
public sealed record BackupFile(string Name, long Bytes, DateTimeOffset Modified);
