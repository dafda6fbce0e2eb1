using Toystore.Core.Healing;

namespace Toystore.Storage.Rocks;

/// <summary>
/// The unsaved entries of one slot. Where they are many, as the elements of a large collection are, they come out roughly in the order of
/// the database. Its write buffer is a skip list, in which a key far from the last one costs a dozen misses of the processor's cache.
/// </summary>
internal unsafe struct UnsavedList
{
    private const int Few = 1024;
    private const int PartBits = 10;
    private const int PrefetchedMax = 128; // of each list

    private nint _first; // while the entries are few
    private nint[]? _parts; // the first entry of each range of hashes, once they are many
    private int _part; // the part to take from
    private int _count;

    /// <summary>True if there is no entry.</summary>
    public readonly bool IsEmpty => _count == 0;

    /// <summary>
    /// Fetches the first entries of a few lists into the processor's cache. Each entry names the next, so only the waits for different
    /// lists can overlap.
    /// </summary>
    public static void Prefetch(ReadOnlySpan<UnsavedList> lists)
    {
        Span<nint> next = stackalloc nint[lists.Length];
        for (var index = 0; index < lists.Length; index++)
        {
            next[index] = lists[index]._first;
        }

        for (var step = 0; step < PrefetchedMax && next.ContainsAnyExcept(0); step++)
        {
            foreach (ref var entry in next)
            {
                entry = entry == 0 ? 0 : (nint)((RecordEntry*)entry)->NextUnsaved;
                RecordEntry.Prefetch((RecordEntry*)entry);
            }
        }
    }

    /// <summary>Adds an entry that is in no list.</summary>
    public void Add(RecordEntry* entry)
    {
        if (_count == Few && _parts is null)
        {
            Divide();
        }

        _count++;
        Link(entry);
    }

    /// <summary>
    /// Adds entries that are not removed to a list, in no order: at least the first <paramref name="enough"/> from a position on.
    /// </summary>
    public readonly void Collect(ScanStart start, int enough, List<(KeyHash Hash, nint Entry)> found)
    {
        var from = start.After is { } after ? StoreOrder.HashOf(after) : start.At;
        var end = found.Count + enough;
        var chains = _parts is null ? new ReadOnlySpan<nint>(in _first) : _parts.AsSpan(from.Leaf(PartBits));
        for (var chain = 0; chain < chains.Length && found.Count < end; chain++)
        {
            for (var entry = (RecordEntry*)chains[chain]; entry is not null; entry = entry->NextUnsaved)
            {
                if (entry->IsRemoved)
                {
                    continue;
                }

                var hash = StoreOrder.HashOf(entry->Key);
                var isAfterKey = start.After is not { } key || entry->Key.SequenceCompareTo(key.Span) > 0;
                if (hash.Value > from.Value || (hash == from && isAfterKey))
                {
                    found.Add((hash, (nint)entry));
                }
            }
        }
    }

    /// <summary>Removes the next entry, and returns it. The list must not be empty.</summary>
    public RecordEntry* Take()
    {
        while (_first == 0 && _parts![_part] == 0)
        {
            _part = (_part + 1) % _parts.Length;
        }

        ref var first = ref _first != 0 ? ref _first : ref _parts![_part];
        var entry = (RecordEntry*)first;
        first = (nint)entry->NextUnsaved;
        RecordEntry.Prefetch(entry->NextUnsaved);
        if (--_count == 0)
        {
            this = default;
        }

        return entry;
    }

    private void Divide()
    {
        var entry = (RecordEntry*)_first;
        _first = 0;
        _parts = new nint[1 << PartBits];
        while (entry is not null)
        {
            var next = entry->NextUnsaved;
            Link(entry);
            entry = next;
        }
    }

    private void Link(RecordEntry* entry)
    {
        ref var first = ref _parts is null ? ref _first : ref _parts[StoreOrder.HashOf(entry->Key).Leaf(PartBits)];
        entry->NextUnsaved = (RecordEntry*)first;
        first = (nint)entry;
    }
}
