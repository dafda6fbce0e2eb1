using System.Buffers;
using Toystore.Core;
using Toystore.Core.Bytes;
using Toystore.Storage;

namespace Toystore.Node.Backup;

/// <summary>
/// Cuts the entries of a slot into chunks. A chunk ends after a key whose hash says so, not after a number of keys: so a key that comes or
/// goes changes one chunk, and all later ones stay as they are.
/// </summary>
internal sealed class SlotWriter(int index, PackWriter packs)
{
    private const int KeysPerChunk = 5;
    private const int LargeEntryBytes = 16 << 10;

    private readonly List<Chunk> _chunks = [];
    private ArrayBufferWriter<byte>? _open;
    private ulong? _hash = 0;
    private long _keys;

    /// <summary>The reason why acknowledged writes may be missing; null if none are.</summary>
    public string? Doubt { get; set; }

    /// <summary>True if no owner that knows the slot has answered for a part of it.</summary>
    public bool IsUnread { get; private set; }

    /// <summary>Takes the state of the slot on one page.</summary>
    public void Note(SlotState state)
    {
        _hash ^= state.Hash;
        Doubt ??= state.Doubt;
        IsUnread = IsUnread || state.IsUnread;
    }

    /// <summary>Drops the slot's hash, so that the next backup reads the slot again whatever its Merkle root is.</summary>
    public void Forget() => _hash = null;

    /// <summary>Adds the next entry. A large one is a chunk of its own.</summary>
    public async ValueTask AddAsync(BackupEntry entry, CancellationToken cancellationToken)
    {
        var isAlone = entry.Bytes >= LargeEntryBytes || entry.Part is not (null or { IsFirst: true, IsLast: true });
        if (isAlone)
        {
            await CutAsync(cancellationToken);
        }

        EntryCodec.Write(_open ??= new ArrayBufferWriter<byte>(1024), entry);
        _keys += entry.BeginsKey ? 1 : 0;
        if (isAlone || StoreOrder.HashOf(entry.Key).Value % KeysPerChunk == 0)
        {
            await CutAsync(cancellationToken);
        }
    }

    /// <summary>Ends the chunk that is open.</summary>
    public async ValueTask CutAsync(CancellationToken cancellationToken)
    {
        if (_open is { WrittenCount: > 0 })
        {
            _chunks.Add(await packs.AddAsync(index, _open.WrittenMemory, cancellationToken));
            if (_open.Capacity > 4 * LargeEntryBytes)
            {
                _open = null;
            }

            _open?.ResetWrittenCount();
        }
    }

    /// <summary>
    /// Returns the slot. It gets a hash only if the backup has all of its records, and no acknowledged write may be missing.
    /// </summary>
    public BackupSlot ToSlot(bool hasAllRecords) => new(hasAllRecords && Doubt is null ? _hash : null, _keys, [.. _chunks]);
}

/// <summary>Cuts the elements of a collection into parts, by the hashes of their names, as <see cref="SlotWriter"/> cuts keys.</summary>
internal sealed class PartCutter(Key key, CollectionPart first)
{
    private const int ElementsMin = 200;
    private const int ElementsMore = 300;
    private const int ElementsMax = 2000;
    private const int BytesMax = 1 << 20;

    private List<CollectionElement> _open = [];
    private long _bytes;
    private bool _isFirst = true;

    /// <summary>Adds the next elements, and returns the parts that are complete. None of them is the last.</summary>
    public IEnumerable<BackupEntry> Add(IReadOnlyList<CollectionElement> elements)
    {
        foreach (var element in elements)
        {
            if (
                _open.Count >= ElementsMax
                || _bytes >= BytesMax
                || (_open.Count >= ElementsMin && StoreOrder.HashOf(element.Name.Span).Value % ElementsMore == 0)
            )
            {
                yield return Cut(isLast: false);
            }

            _open.Add(element);
            _bytes += element.Name.Length + element.Value.Length;
        }
    }

    /// <summary>Returns the last part.</summary>
    public BackupEntry Last() => Cut(isLast: true);

    private BackupEntry Cut(bool isLast)
    {
        var part = new CollectionPart(first.Type, _isFirst ? first.ExpiresAt : null, _open, _isFirst, isLast);
        _open = [];
        _bytes = 0;
        _isFirst = false;
        return new BackupEntry(key, [], part);
    }
}

/// <summary>Stores the new chunks of a row in packs.</summary>
internal sealed class PackWriter(Archive archive)
{
    private const int PackBytes = 4 << 20;

    private readonly Dictionary<(int Slot, ulong Hash), Chunk> _known = [];
    private readonly ArrayBufferWriter<byte> _bytes = new();
    private Pack _open = new();

    /// <summary>The number of bytes of the packs that are stored.</summary>
    public long BytesWritten { get; private set; }

    /// <summary>Notes the chunks of an earlier backup that need not be stored again.</summary>
    public void Offer(BackupRow basis, HashSet<Pack> reusable)
    {
        foreach (var (index, slot) in basis.Slots.Index())
        {
            foreach (var chunk in slot.Chunks.Where(chunk => reusable.Contains(chunk.Pack)))
            {
                _known[(index, chunk.Hash)] = chunk;
            }
        }
    }

    /// <summary>Returns the chunk with these bytes of a slot, which is new unless it is known.</summary>
    public async ValueTask<Chunk> AddAsync(int slot, ReadOnlyMemory<byte> bytes, CancellationToken cancellationToken)
    {
        var hash = Chunk.HashOf(bytes.Span);
        if (!_known.TryGetValue((slot, hash), out var chunk))
        {
            _known[(slot, hash)] = chunk = new Chunk(hash, _open, _open.Chunks++);
            new ByteWriter(_bytes).Count(bytes.Length);
            _bytes.Write(bytes.Span);
            if (_bytes.WrittenCount >= PackBytes)
            {
                await FlushAsync(cancellationToken);
            }
        }

        return chunk;
    }

    /// <summary>Stores the pack that is open.</summary>
    public async Task FlushAsync(CancellationToken cancellationToken)
    {
        if (_open.Chunks > 0)
        {
            await Task.Yield();
            var file = archive.Key.Seal(_bytes.WrittenSpan);
            _open.Name = await archive.AddAsync(file, cancellationToken);
            _open.Bytes = file.Length;
            _open = new Pack();
            BytesWritten += file.Length;
            _bytes.ResetWrittenCount();
        }
    }
}
