using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using System.Runtime.Intrinsics.X86;
using Toystore.Core.Placement;

namespace Toystore.Storage.Rocks;

/// <summary>The head of an entry of a <see cref="RecordTable"/>, in native memory. The key and the record follow it there.</summary>
internal unsafe struct RecordEntry
{
    private const int GrowthBytes = 8; // a record gets that much longer when its slot has a floor
    private const int OverheadBytes = 40; // in the allocator and the index
    private const int LineBytes = 64;
    private const int PrefetchedBytes = 4 * LineBytes;

    public RecordEntry* Newer;
    public RecordEntry* NextUnsaved;
    public int Hash;
    public int Era;
    public ushort Slot;
    public ushort KeyLength;
    public ushort Room;
    public ushort Length; // 0 if the key has no record
    public bool IsListed; // among the unsaved ones of its slot
    public bool IsBeingSaved;
    public bool IsRemoved; // from the index
    public bool WasUsed;
    public UnsavedState State;

    /// <summary>True if the database may lack the record.</summary>
    public readonly bool IsUnsaved => IsListed || IsBeingSaved;

    /// <summary>The memory that the entry takes, in bytes.</summary>
    public readonly int Cost => sizeof(RecordEntry) + OverheadBytes + KeyLength + Room;

    /// <summary>The bytes of the key.</summary>
    public Span<byte> Key => new((RecordEntry*)Unsafe.AsPointer(ref this) + 1, KeyLength);

    /// <summary>The bytes of the record.</summary>
    public Span<byte> Record => new((byte*)((RecordEntry*)Unsafe.AsPointer(ref this) + 1) + KeyLength, Length);

    /// <summary>Returns the memory that new entries take whose keys and records have so many bytes in all.</summary>
    public static long CostOf(int entries, long bytes) => ((long)entries * (sizeof(RecordEntry) + OverheadBytes + GrowthBytes)) + bytes;

    /// <summary>Begins to fetch an entry, unless it is null, into the processor's cache, where .NET has an instruction for that.</summary>
    public static void Prefetch(RecordEntry* entry)
    {
        for (var line = 0; Sse.IsSupported && entry is not null && line < PrefetchedBytes; line += LineBytes)
        {
            Sse.Prefetch0((byte*)entry + line);
        }
    }

    /// <summary>Allocates an entry with room for a record of this length. The caller frees it.</summary>
    public static RecordEntry* Allocate(RecordName name, int length)
    {
        var entry = (RecordEntry*)NativeMemory.Alloc((nuint)(sizeof(RecordEntry) + name.Key.Length + length + GrowthBytes));
        *entry = new RecordEntry
        {
            Hash = name.Hash,
            Slot = name.Slot,
            KeyLength = (ushort)name.Key.Length,
            Room = (ushort)(length + GrowthBytes),
        };
        name.Key.CopyTo(entry->Key);
        return entry;
    }
}

/// <summary>The state of an unsaved record: what else the database lacks, and how long the record has been kept from it.</summary>
internal struct UnsavedState
{
    public bool LacksName; // the database may lack the name of the key, too
    public bool IsOnlyHere; // the database has neither a record nor a name for the key, so a removal need not reach it
    public bool IsTombstone;
    public byte Carries; // the number of times that it was copied to the next file of the log
}

/// <summary>The key by which an entry is looked up. Its hash has a secret seed, so that no client can choose keys that collide.</summary>
internal readonly ref struct RecordName(Slot slot, ReadOnlySpan<byte> key)
{
    public readonly ReadOnlySpan<byte> Key = key;
    public readonly int Hash = SecretHash.Of(key);
    public readonly ushort Slot = slot.Index;

    public RecordName(scoped in StoreKey key)
        : this(key.Slot, key.Key.Span) { }
}
