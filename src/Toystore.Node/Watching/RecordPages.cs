using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Storage;

namespace Toystore.Node.Watching;

/// <summary>
/// Shows this node's records to a visitor, a page at a time. Each call returns the key after which the next page begins, or null at the
/// end, and throws a <see cref="StoreException"/> if the disk fails.
/// </summary>
internal sealed class RecordPages(IStore store)
{
    private const int RecordsMax = 1024;
    private const int BytesMax = 1 << 20;

    /// <summary>Returns false while the store has no index of names, as after an upgrade.</summary>
    public async ValueTask<bool> HasNamesAsync() => await store.NamesAsync(default, default, 1, CancellationToken.None) is not null;

    /// <summary>Shows the next records of a prefix in the order of their names, and reads no others.</summary>
    public async ValueTask<Key?> ShowByNameAsync(ReadOnlyMemory<byte> prefix, Key? after, RecordVisitor visitor)
    {
        var names = await store.NamesAsync(prefix, after is { } last ? KeyGroups.After(last) : [], RecordsMax, CancellationToken.None)
            ?? throw new StoreException("The store has no index of key names.");
        await store.ShowKeysAsync(names, visitor, CancellationToken.None);
        return names.Count < RecordsMax ? default(Key?) : names[^1];
    }

    /// <summary>Shows the next records of some slots in the store's order.</summary>
    public async ValueTask<Key?> ShowBySlotAsync(SlotSet slots, Key? after, RecordVisitor visitor)
    {
        var reached = after is { } last ? Slot.Of(last) : default;
        var left = Array.FindAll(slots.ToArray(), slot => slot.Index >= reached.Index);
        if (left.Length == 0)
        {
            return null;
        }

        var shown = await store.ShowAsync(
            new StorePlace(StoreArea.Data, left[0]),
            left[0] == reached ? after : default,
            new StorePlace(StoreArea.Data, left[^1]),
            RecordsMax,
            BytesMax,
            See,
            CancellationToken.None
        );
        return shown?.Key;

        void See(in StorePlace place, ReadOnlySpan<byte> name, ReadOnlySpan<byte> bytes)
        {
            if (slots.Contains(place.Slot))
            {
                visitor(place, name, bytes);
            }
        }
    }
}
