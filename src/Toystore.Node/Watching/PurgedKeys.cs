using Toystore.Core;
using Toystore.Core.Healing;
using Toystore.Core.Placement;
using Toystore.Core.Versions;

namespace Toystore.Node.Watching;

/// <summary>
/// The keys whose deletes or expired values this node has purged lately, so that a scan can still report them (docs/protocols/watch.md,
/// rule 6). Without them nearly every resume would be a reset: a cursor is the lowest floor, and other floors are above it.
/// </summary>
/// <remarks>
/// The list is in memory. A slot's <em>horizon</em> is the floor up to which purges may be missing from it: the floor when the process
/// started or the node got the slot, or that of the newest key that was dropped from the list.
/// </remarks>
internal sealed class PurgedKeys
{
    private const int BytesMax = 4 << 20;
    private const int EntryBytes = 64;

    private static readonly TimeSpan AgeMax = TimeSpan.FromHours(1);

    private readonly Lock _lock = new(); // guards all fields
    private readonly Queue<(Key Key, HybridTime Floor)> _keys = [];
    private readonly SlotReadings _horizons = new();
    private HybridTime _dropped;
    private long _bytes;

    /// <summary>Notes that versions of a key, none of them above a floor, are about to be purged.</summary>
    public void Add(Key key, HybridTime floor)
    {
        lock (_lock)
        {
            _keys.Enqueue((Key.From(key.Span.ToArray()), floor));
            _bytes += EntryBytes + key.Length;
            while (_bytes > BytesMax || floor.Physical - _keys.Peek().Floor.Physical > AgeMax)
            {
                var oldest = _keys.Dequeue();
                _bytes -= EntryBytes + oldest.Key.Length;
                if (oldest.Floor > _dropped)
                {
                    _dropped = oldest.Floor;
                }
            }
        }
    }

    /// <summary>Notes floors below which another process has purged.</summary>
    public void RaiseHorizons(SlotReadings floors)
    {
        lock (_lock)
        {
            _horizons.Raise(floors);
        }
    }

    /// <summary>True if the list has every key of some slots that was purged above their readings in <paramref name="since"/>.</summary>
    public bool IsComplete(SlotSet slots, SlotReadings since, SlotReadings floors)
    {
        var passed = floors.Within(slots).Above(since);
        lock (_lock)
        {
            return passed.Count == 0 || (since.LowestOf(passed) >= _dropped && _horizons.Within(passed).Above(since).Count == 0);
        }
    }

    /// <summary>Returns the keys of some slots that were purged above their readings in <paramref name="since"/>.</summary>
    public List<Key> Since(SlotSet slots, SlotReadings since, Func<Key, bool> isWanted)
    {
        List<(Key Key, HybridTime Floor)> keys;
        lock (_lock)
        {
            keys = [.. _keys];
        }

        return
        [
            .. keys.Where(each => isWanted(each.Key) && slots.Contains(Slot.Of(each.Key)) && each.Floor > since[Slot.Of(each.Key)])
                .Select(static each => each.Key)
                .Distinct(),
        ];
    }
}
