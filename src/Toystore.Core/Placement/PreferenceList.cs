using System.Collections;

namespace Toystore.Core.Placement;

/// <summary>
/// All members in the order in which they serve one slot (Dynamo §4.3). The owners come first; while the slot moves, these are the owners
/// of any stage, the readable ones before the others. A removed member may be among them. Then come the stand-ins, in an order of the
/// slot's own that spreads over zones and, by weight, over members. Every node with the same topology has the same list. Enumerating it
/// with <c>foreach</c> allocates nothing.
/// </summary>
internal readonly struct PreferenceList : IEnumerable<NodeId>
{
    private readonly Ring _ring;
    private readonly Slot _slot;

    internal PreferenceList(Ring ring, Slot slot)
    {
        _ring = ring;
        _slot = slot;
    }

    /// <summary>The owners in any stage (<see cref="Ring.AllOwners"/>): the front of the list.</summary>
    public ReadOnlySpan<NodeId> Owners => _ring.AllOwners(_slot);

    /// <summary>The members after the owners, in order: those that own the slot in no stage.</summary>
    public StandIns StandIns => new(_ring, _slot);

    /// <summary>Enumerates the owners, then the stand-ins.</summary>
    public Enumerator GetEnumerator() => new(_ring, _slot);

    IEnumerator<NodeId> IEnumerable<NodeId>.GetEnumerator() => GetEnumerator();

    IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();

    /// <summary>An enumerator of a preference list.</summary>
    public struct Enumerator : IEnumerator<NodeId>
    {
        private readonly Ring _ring;
        private readonly Slot _slot;
        private int _owner;
        private StandIns.Enumerator _standIns;

        internal Enumerator(Ring ring, Slot slot)
        {
            _ring = ring;
            _slot = slot;
            _owner = -1;
            _standIns = new StandIns.Enumerator(ring, slot);
        }

        /// <inheritdoc/>
        public NodeId Current { get; private set; }

        /// <summary>True while the current member is an owner.</summary>
        public readonly bool IsOwner => _owner >= 0 && _owner < _ring.AllOwners(_slot).Length;

        readonly object IEnumerator.Current => Current;

        /// <inheritdoc/>
        public bool MoveNext()
        {
            var owners = _ring.AllOwners(_slot);
            _owner = Math.Min(_owner + 1, owners.Length);
            if (_owner < owners.Length)
            {
                Current = owners[_owner];
                return true;
            }

            var isThere = _standIns.MoveNext();
            Current = _standIns.Current;
            return isThere;
        }

        /// <inheritdoc/>
        public void Reset() => this = new Enumerator(_ring, _slot);

        /// <inheritdoc/>
        public readonly void Dispose() { }
    }
}
