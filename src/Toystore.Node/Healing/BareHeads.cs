using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Core.Versions;
using Toystore.Storage;

namespace Toystore.Node.Healing;

/// <summary>
/// Finds collections that have a head (the record under their own key) but no elements, among records that come slot by slot. A stand-in
/// stores records one by one, so a write that broke off there may have left such a head. A slot with very many collections is skipped.
/// </summary>
/// <param name="found">Told of the key of each such head, once its slot has ended.</param>
internal sealed class BareHeads(Action<Key> found)
{
    private const int KeysMax = 100_000;

    private readonly List<Key> _heads = [];
    private readonly HashSet<Key> _withElements = [];
    private Slot _slot;

    private bool IsFull => _heads.Count + _withElements.Count >= KeysMax;

    /// <summary>Looks at the next record.</summary>
    public void See(in StoreKey place, Container container)
    {
        if (place.Slot != _slot)
        {
            EndSlot();
            _slot = place.Slot;
        }

        if (!IsFull && container.Has(ValueKind.Collection) && container.Packed.IsEmpty)
        {
            _heads.Add(place.Key);
        }
        else if (!IsFull && container.Has(ValueKind.Element) && ElementKeys.TryGetCollection(place.Key, out var collection))
        {
            _withElements.Add(collection);
        }
    }

    /// <summary>Ends the slot of the last record.</summary>
    public void EndSlot()
    {
        foreach (var head in _heads)
        {
            if (!IsFull && !_withElements.Contains(head))
            {
                found(head);
            }
        }

        _heads.Clear();
        _withElements.Clear();
    }
}
