using System.Buffers;
using System.Buffers.Binary;
using System.Security.Cryptography;
using Toystore.Core.Bytes;

namespace Toystore.Node.Backup;

/// <summary>
/// The content of 128 slots in a backup: for each the chunks of its entries, in the order of the store. The packs are named in the clear,
/// so that retention needs no key.
/// <code>
/// file    count, packs: 32 bytes of SHA-256 | length of the file | number of chunks in it; then, sealed, 128 slots
/// slot    u8 has a hash | u64 hash of its records | keys | count, chunks: u64 hash | index of the pack | index in the pack
/// </code>
/// </summary>
internal sealed record BackupRow(BackupSlot[] Slots)
{
    /// <summary>The number of slots in a row.</summary>
    public const int SlotCount = 128;

    /// <summary>A row without keys, of which nothing is known.</summary>
    public static readonly BackupRow Empty = new([.. Enumerable.Repeat(new BackupSlot(null, 0, []), SlotCount)]);

    /// <summary>The chunks of all slots.</summary>
    public IEnumerable<Chunk> Chunks => Slots.SelectMany(static slot => slot.Chunks);

    /// <summary>Reads the packs at the beginning of a file.</summary>
    public static Pack[] ReadPacks(ref ByteReader from)
    {
        var packs = new Pack[from.Count(SHA256.HashSizeInBytes)];
        for (var index = 0; index < packs.Length; index++)
        {
            var name = Convert.ToHexStringLower(from.Take(SHA256.HashSizeInBytes));
            packs[index] = new Pack
            {
                Name = name,
                Bytes = from.Number(int.MaxValue),
                Chunks = from.Number(int.MaxValue),
            };
        }

        return packs;
    }

    /// <summary>Reads a file, which it overwrites. Null if it is no row under this key.</summary>
    public static BackupRow? Read(byte[] file, BackupKey key)
    {
        var head = new ByteReader(file.AsSpan());
        var packs = ReadPacks(ref head);
        if (head.HasFailed || key.Open(file.AsSpan(^head.Left)) is not { } plain)
        {
            return null;
        }

        var from = new ByteReader(plain.AsSpan());
        var slots = new BackupSlot[SlotCount];
        for (var slot = 0; slot < SlotCount; slot++)
        {
            var hasHash = from.Bool();
            var hash = from.U64();
            var keys = (long)from.Number();
            var chunks = new Chunk[from.Count(10, max: packs.Length == 0 ? 0 : int.MaxValue - 1)];
            for (var index = 0; index < chunks.Length; index++)
            {
                var chunkHash = from.U64();
                var pack = packs[from.Number(packs.Length)];
                chunks[index] = new Chunk(chunkHash, pack, from.Number(pack.Chunks));
            }

            slots[slot] = new BackupSlot(hasHash ? hash : null, keys, chunks);
        }

        return from.IsWhole ? new BackupRow(slots) : null;
    }

    /// <summary>Returns the bytes of the file.</summary>
    public ReadOnlyMemory<byte> ToFile(BackupKey key)
    {
        var file = new ArrayBufferWriter<byte>();
        var plain = new ArrayBufferWriter<byte>();
        var packs = Chunks.Select(static chunk => chunk.Pack).Distinct().ToList();
        var indexes = packs.Index().ToDictionary(static each => each.Item, static each => each.Index);
        var head = new ByteWriter(file);
        head.Count(packs.Count);
        foreach (var pack in packs)
        {
            head.Bytes(Convert.FromHexString(pack.Name));
            head.Count(pack.Bytes);
            head.Count(pack.Chunks);
        }

        var to = new ByteWriter(plain);
        foreach (var slot in Slots)
        {
            to.Bool(slot.Hash is not null);
            to.U64(slot.Hash ?? 0);
            to.Number((ulong)slot.Keys);
            to.Count(slot.Chunks.Length);
            foreach (var chunk in slot.Chunks)
            {
                to.U64(chunk.Hash);
                to.Count(indexes[chunk.Pack]);
                to.Count(chunk.Index);
            }
        }

        head.Bytes(key.Seal(plain.WrittenSpan).Span);
        return file.WrittenMemory;
    }
}

/// <summary>A slot in a backup.</summary>
/// <param name="Hash">The Merkle root that an owner has if it holds exactly the records that were read; null if unknown.</param>
/// <param name="Keys">The number of keys.</param>
/// <param name="Chunks">The chunks of its entries.</param>
internal sealed record BackupSlot(ulong? Hash, long Keys, Chunk[] Chunks);

/// <summary>A few entries that follow each other: the unit that a backup shares with the one before it.</summary>
/// <param name="Hash">The hash of its bytes.</param>
/// <param name="Pack">The pack that has it.</param>
/// <param name="Index">The position among the chunks of the pack.</param>
internal readonly record struct Chunk(ulong Hash, Pack Pack, int Index)
{
    /// <summary>Returns the hash of a chunk's bytes: the beginning of their SHA-256. It is compared within one slot only.</summary>
    public static ulong HashOf(ReadOnlySpan<byte> bytes)
    {
        Span<byte> hash = stackalloc byte[SHA256.HashSizeInBytes];
        SHA256.HashData(bytes, hash);
        return BinaryPrimitives.ReadUInt64LittleEndian(hash);
    }
}

/// <summary>A file with chunks of one row, each after its length, all sealed together. It gets its name when it is stored.</summary>
internal sealed class Pack
{
    /// <summary>The SHA-256 of the file.</summary>
    public string Name { get; set; } = "";

    /// <summary>The length of the file.</summary>
    public int Bytes { get; set; }

    /// <summary>The number of chunks.</summary>
    public int Chunks { get; set; }
}
