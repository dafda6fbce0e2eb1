using Toystore.Core.Bytes;
using Toystore.Core.Placement;

namespace Toystore.Node.Backup;

/// <summary>Reads and checks the entries of a row, chunk by chunk. Keeps a pack in memory until its last chunk is read.</summary>
internal sealed class RowReader(Archive archive, BackupRow row)
{
    private const long KeptBytesMax = 256 << 20;

    private readonly Dictionary<Pack, int> _chunksLeft = row.Chunks.CountBy(static chunk => chunk.Pack).ToDictionary();
    private readonly Dictionary<Pack, ReadOnlyMemory<byte>[]> _kept = [];
    private readonly Dictionary<Pack, BackupException> _damaged = [];
    private long _keptBytes;

    /// <summary>The number of bytes that were read from the place.</summary>
    public long BytesRead { get; private set; }

    /// <summary>Returns the entries of a chunk of a slot.</summary>
    /// <exception cref="BackupException">The pack cannot be read, or is damaged.</exception>
    public async ValueTask<List<BackupEntry>> ReadAsync(int slot, Chunk chunk, CancellationToken cancellationToken)
    {
        var chunks = _kept.GetValueOrDefault(chunk.Pack) ?? await FetchAsync(chunk.Pack, cancellationToken);
        if (--_chunksLeft[chunk.Pack] == 0 && _kept.Remove(chunk.Pack))
        {
            _keptBytes -= chunks.Sum(static each => (long)each.Length);
        }

        var bytes = chunks[chunk.Index];
        return
            Chunk.HashOf(bytes.Span) == chunk.Hash
            && EntryCodec.Read(bytes) is { } entries
            && entries.TrueForAll(entry => !entry.IsBare && Slot.Of(entry.Key).Index == slot)
            ? entries
            : throw archive.Damage(Archive.PackFile(chunk.Pack.Name), $"has other content in chunk {chunk.Index} than slot {slot} had");
    }

    private static ReadOnlyMemory<byte>[]? Split(byte[] plain, int count)
    {
        var from = new ByteReader(plain.AsMemory());
        var chunks = new ReadOnlyMemory<byte>[Math.Min(count, plain.Length)];
        for (var index = 0; index < chunks.Length; index++)
        {
            chunks[index] = from.Memory(from.Count(1));
        }

        return from.IsWhole && chunks.Length == count ? chunks : null;
    }

    private async Task<ReadOnlyMemory<byte>[]> FetchAsync(Pack pack, CancellationToken cancellationToken)
    {
        if (_damaged.TryGetValue(pack, out var known))
        {
            throw new BackupException(known.Message) { IsDamage = true };
        }

        if (_keptBytes > KeptBytesMax)
        {
            _kept.Clear();
            _keptBytes = 0;
        }

        try
        {
            var file = await archive.FetchAsync(pack.Name, cancellationToken);
            var chunks = (archive.Key.Open(file) is { } plain ? Split(plain, pack.Chunks) : null)
                ?? throw archive.Damage(Archive.PackFile(pack.Name), "cannot be read as a pack with this key");
            BytesRead += file.Length;
            _keptBytes += chunks.Sum(static each => (long)each.Length);
            return _kept[pack] = chunks;
        }
        catch (BackupException problem) when (problem.IsDamage)
        {
            _damaged[pack] = problem;
            throw;
        }
    }
}
