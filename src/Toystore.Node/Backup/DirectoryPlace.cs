using System.Security.Cryptography;
using Toystore.Storage;
using Toystore.Storage.Rocks;

namespace Toystore.Node.Backup;

/// <summary>A directory for backups. A file is written under another name, synced, and renamed; then its directory is synced.</summary>
internal sealed class DirectoryPlace(string directory) : IBackupPlace
{
    private readonly string _root = Path.TrimEndingDirectorySeparator(Path.GetFullPath(directory));

    /// <inheritdoc/>
    public Task PutAsync(string name, ReadOnlyMemory<byte> bytes, CancellationToken cancellationToken) =>
        OnPoolAsync(() =>
        {
            var path = Path.Combine(_root, name);
            var folder = Path.GetDirectoryName(path)!;
            var draft = $"{path}.{RandomNumberGenerator.GetHexString(8, lowercase: true)}.part";
            PrivateDirectory.Create(folder);
            try
            {
                using (var file = PrivateFile.Open(draft, FileMode.CreateNew, bufferSize: 0))
                {
                    file.Write(bytes.Span);
                    FileSync.Sync(file.SafeFileHandle, path);
                }

                File.Move(draft, path, overwrite: true);
            }
            finally
            {
                File.Delete(draft);
            }

            DirectorySync.Sync(folder);
            return true;
        });

    /// <inheritdoc/>
    public Task<byte[]?> GetAsync(string name, CancellationToken cancellationToken) =>
        OnPoolAsync(() =>
        {
            try
            {
                return File.ReadAllBytes(Path.Combine(_root, name));
            }
            catch (Exception missing) when (missing is FileNotFoundException or DirectoryNotFoundException)
            {
                return null;
            }
        });

    /// <inheritdoc/>
    public Task<IReadOnlyList<BackupFile>> ListAsync(string folder, CancellationToken cancellationToken) =>
        OnPoolAsync<IReadOnlyList<BackupFile>>(() =>
        {
            try
            {
                var all = new EnumerationOptions { RecurseSubdirectories = true, IgnoreInaccessible = false };
                return
                [
                    .. new DirectoryInfo(Path.Combine(_root, folder))
                        .EnumerateFiles("*", all)
                        .Where(static file => file.Exists)
                        .Select(file => new BackupFile(
                            Path.GetRelativePath(_root, file.FullName).Replace('\\', '/'),
                            file.Length,
                            file.LastWriteTimeUtc
                        )),
                ];
            }
            catch (DirectoryNotFoundException)
            {
                RequireNoFileAt(_root);
                return [];
            }
        });

    /// <inheritdoc/>
    public Task DeleteAsync(string name, CancellationToken cancellationToken) =>
        OnPoolAsync(() =>
        {
            if (new FileInfo(Path.Combine(_root, name)) is { Exists: true } file)
            {
                file.Delete();
            }

            return true;
        });

    /// <inheritdoc/>
    public override string ToString() => _root;

    // A directory that is missing is created by the first backup, unless a file is in its way.
    private static void RequireNoFileAt(string? path)
    {
        for (; path is not null && !Directory.Exists(path); path = Path.GetDirectoryName(path))
        {
            if (File.Exists(path))
            {
                throw new IOException($"{path} is a file, not a directory.");
            }
        }
    }

    // The caller may be on a thread that serves sockets, and a network file system may hang.
    private static async Task<T> OnPoolAsync<T>(Func<T> work)
    {
        await Task.Yield();
        try
        {
            return work();
        }
        catch (UnauthorizedAccessException denied)
        {
            throw new IOException(denied.Message, denied);
        }
    }
}
