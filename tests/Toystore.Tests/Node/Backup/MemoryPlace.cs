using Toystore.Node.Backup;

namespace Toystore.Tests.Node.Backup;

/// <summary>A place for backups in memory, which fails when it is told to.</summary>
internal sealed class MemoryPlace(TimeProvider time) : IBackupPlace
{
    private readonly Dictionary<string, DateTimeOffset> _modified = [];

    public SortedDictionary<string, byte[]> Files { get; } = new(StringComparer.Ordinal);

    /// <summary>The number of puts and deletes that succeed before all fail.</summary>
    public int ChangesLeft { get; set; } = int.MaxValue;

    /// <summary>The names of the packs and rows.</summary>
    public List<string> Packs => [.. Files.Keys.Where(static name => name.Contains("/packs/", StringComparison.Ordinal))];

    public async Task PutAsync(string name, ReadOnlyMemory<byte> bytes, CancellationToken cancellationToken)
    {
        await ChangeAsync();
        Files[name] = bytes.ToArray();
        _modified[name] = time.GetUtcNow();
    }

    public Task<byte[]?> GetAsync(string name, CancellationToken cancellationToken) =>
        Task.FromResult(Files.GetValueOrDefault(name)?.ToArray());

    public Task<IReadOnlyList<BackupFile>> ListAsync(string folder, CancellationToken cancellationToken) =>
        Task.FromResult<IReadOnlyList<BackupFile>>([
            .. Files
                .Where(file => file.Key.StartsWith(folder, StringComparison.Ordinal))
                .Select(file => new BackupFile(file.Key, file.Value.Length, _modified.GetValueOrDefault(file.Key))),
        ]);

    public async Task DeleteAsync(string name, CancellationToken cancellationToken)
    {
        await ChangeAsync();
        Files.Remove(name);
    }

    public override string ToString() => "memory";

    private Task ChangeAsync() => ChangesLeft-- > 0 ? Task.CompletedTask : Task.FromException(new IOException("No space left on device"));
}
