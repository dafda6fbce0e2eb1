using Toystore.Core;
using Toystore.Core.Placement;

namespace Toystore.Node.Copies;

/// <summary>
/// Keys with a damaged record on this node, and the state of each: lost, incomplete (replaced by a record that is marked as missing data),
/// or completing (about to be marked as whole, because its slot has been refilled from other owners). The replacement of a lost record can
/// be lost as well; its slot then has to be refilled again. Not thread-safe.
/// </summary>
internal sealed class DamagedKeys
{
    private const int Max = 1 << 16; // further keys are not tracked: their records stay damaged until a later process finds them

    private readonly Dictionary<Slot, Dictionary<Key, Damage>> _slots = [];
    private readonly HashSet<Key> _completing = [];
    private int _count;

    /// <summary>The slots with damaged keys.</summary>
    public IEnumerable<Slot> Slots => _slots.Keys;

    /// <summary>True if the slot has damaged keys.</summary>
    public bool AnyIn(Slot slot) => _slots.ContainsKey(slot);

    /// <summary>Marks the record of a key as lost. Returns true if the loss is new.</summary>
    public bool Lose(Key key)
    {
        if (Of(key) is not { } keys)
        {
            Add(key, Damage.Lost);
            return true;
        }

        if (keys[key] == Damage.Lost)
        {
            return false;
        }

        keys[key] = Damage.Lost;
        _completing.Remove(key);
        return true;
    }

    /// <summary>Marks the record of a key as incomplete, or about to be. Returns true if the key was not known to be damaged.</summary>
    public bool NoteIncomplete(Key key)
    {
        if (Of(key) is not { } keys)
        {
            Add(key, Damage.Incomplete);
            return true;
        }

        keys[key] = Damage.Incomplete;
        return false;
    }

    /// <summary>Returns the damaged keys of a refilled slot. Each may be marked as whole unless it is lost again first.</summary>
    public IReadOnlyCollection<Key> BeginCompleting(Slot slot)
    {
        IReadOnlyCollection<Key> keys = _slots.TryGetValue(slot, out var damaged) ? damaged.Keys : [];
        _completing.UnionWith(keys);
        return keys;
    }

    /// <summary>True if a key may be marked as whole.</summary>
    public bool IsCompleting(Key key) => _completing.Contains(key);

    /// <summary>Forgets keys that are marked as whole on the disk. Other damaged keys of the refilled slots stay.</summary>
    public void EndCompleting(IEnumerable<Key> whole, SlotSet refilled)
    {
        foreach (var key in whole.Where(_completing.Contains))
        {
            if (Of(key) is { } keys)
            {
                keys.Remove(key);
                _count--;
                if (keys.Count == 0)
                {
                    _slots.Remove(Slot.Of(key));
                }
            }
        }

        _completing.RemoveWhere(key => refilled.Contains(Slot.Of(key)));
    }

    // Returns the damaged keys of this key's slot; null unless the key is one of them.
    private Dictionary<Key, Damage>? Of(Key key) => _slots.TryGetValue(Slot.Of(key), out var keys) && keys.ContainsKey(key) ? keys : null;

    private void Add(Key key, Damage damage)
    {
        if (_count == Max)
        {
            return;
        }

        if (!_slots.TryGetValue(Slot.Of(key), out var keys))
        {
            _slots.Add(Slot.Of(key), keys = []);
        }

        keys.Add(key, damage);
        _count++;
    }

    private enum Damage : byte
    {
        /// <summary>The record cannot be read.</summary>
        Lost,

        /// <summary>A record marked as incomplete has replaced the damaged one, or is about to.</summary>
        Incomplete,
    }
}
