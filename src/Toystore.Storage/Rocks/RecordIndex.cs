using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using System.Runtime.Intrinsics.X86;

namespace Toystore.Storage.Rocks;

/// <summary>
/// Finds the entries of a <see cref="RecordTable"/> by name: a hash table with linear probing, in parts that grow one at a time. Not
/// thread-safe.
/// </summary>
/// <remarks>
/// A look-up among many keys is bound by reads of memory that miss the processor's cache. Here these are two, the cell and the entry; a
/// <see cref="HashSet{T}"/> needs three.
/// </remarks>
internal sealed unsafe class RecordIndex
{
    private const int PartBits = 8;
    private const int CellsMin = 8;

    private readonly Part[] _parts = new Part[1 << PartBits];

    public RecordIndex() => Clear();

    /// <summary>Returns the entry with a name; null if there is none.</summary>
    public RecordEntry* Find(scoped in RecordName name)
    {
        ref var part = ref PartOf(name.Hash);
        for (var at = name.Hash; ; at++)
        {
            var cell = part[at];
            if (cell.Entry is null)
            {
                break;
            }

            if (cell.Hash == name.Hash && cell.Entry->Slot == name.Slot && name.Key.SequenceEqual(cell.Entry->Key))
            {
                return cell.Entry;
            }
        }

        return null;
    }

    /// <summary>
    /// Fetches the entries with these hashes into the processor's cache: first all cells, then all entries, so that the waits overlap. Does
    /// nothing on processors for which .NET has no such instruction.
    /// </summary>
    public void Prefetch(ReadOnlySpan<int> hashes)
    {
        if (!Sse.IsSupported)
        {
            return;
        }

        foreach (var hash in hashes)
        {
            Sse.Prefetch0(Unsafe.AsPointer(ref PartOf(hash)[hash])); // harmless if the collector moves the array
        }

        foreach (var hash in hashes)
        {
            ref var part = ref PartOf(hash);
            var at = hash;
            while (part[at].Entry is not null && part[at].Hash != hash)
            {
                at++;
            }

            RecordEntry.Prefetch(part[at].Entry);
        }
    }

    /// <summary>Adds an entry whose name is not here.</summary>
    public void Add(RecordEntry* entry)
    {
        ref var part = ref PartOf(entry->Hash);
        if (++part.Count > part.Cells.Length / 4 * 3)
        {
            var larger = new Part(2 * part.Cells.Length) { Count = part.Count };
            foreach (var cell in part.Cells)
            {
                if (cell.Entry is not null)
                {
                    larger.Put(cell);
                }
            }

            part = larger;
        }

        part.Put(new Cell { Entry = entry, Hash = entry->Hash });
    }

    /// <summary>Removes an entry that is here.</summary>
    public void Remove(RecordEntry* entry)
    {
        ref var part = ref PartOf(entry->Hash);
        var gap = entry->Hash;
        while (part[gap].Entry != entry)
        {
            gap++;
        }

        // A search ends at an empty cell, so the entries after the gap move up unless that would put them before their first cell.
        for (var at = gap + 1; part[at].Entry is not null; at++)
        {
            if (((at - part[at].Hash) & part.Mask) >= ((at - gap) & part.Mask))
            {
                part[gap] = part[at];
                gap = at;
            }
        }

        part[gap] = default;
        part.Count--;
    }

    /// <summary>Removes all entries.</summary>
    public void Clear()
    {
        foreach (ref var part in _parts.AsSpan())
        {
            part = new Part(CellsMin);
        }
    }

    private ref Part PartOf(int hash) => ref _parts[hash >>> (32 - PartBits)];

    private struct Part(int cells)
    {
        public readonly Cell[] Cells = new Cell[cells]; // a power of two, and three quarters full at most
        public readonly int Mask = cells - 1;
        public int Count;

        // Positions wrap around. The array's own check would read its length, which is another miss of the cache.
        public readonly ref Cell this[int at] => ref Unsafe.Add(ref MemoryMarshal.GetArrayDataReference(Cells), at & Mask);

        public readonly void Put(Cell cell)
        {
            var at = cell.Hash;
            while (this[at].Entry is not null)
            {
                at++;
            }

            this[at] = cell;
        }
    }

    [StructLayout(LayoutKind.Sequential, Pack = 4)]
    private struct Cell
    {
        public RecordEntry* Entry;
        public int Hash;
    }
}
