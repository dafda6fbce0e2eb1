using System.Collections;

namespace Toystore.Core.Placement;

/// <summary>
/// The members that do not own a slot, in the order in which they stand in for its owners. Enumerating it with <c>foreach</c> allocates
/// nothing.
/// </summary>
internal readonly struct StandIns : IEnumerable<NodeId>
{
    private readonly Ring _ring;
    private readonly Slot _slot;

    internal StandIns(Ring ring, Slot slot)
    {
        _ring = ring;
        _slot = slot;
    }

    /// <summary>Enumerates the members from the first stand-in to the last.</summary>
    public Enumerator GetEnumerator() => new(_ring, _slot);

    IEnumerator<NodeId> IEnumerable<NodeId>.GetEnumerator() => GetEnumerator();

    IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();

    /// <summary>An enumerator of stand-ins.</summary>
    public struct Enumerator : IEnumerator<NodeId>
    {
        private readonly Ring _ring;
        private readonly Slot _slot;
        private int _round;
        private int _turn;

        internal Enumerator(Ring ring, Slot slot)
        {
            _ring = ring;
            _slot = slot;
            _round = 0;
            _turn = -1;
        }

        /// <inheritdoc/>
        public NodeId Current { get; private set; }

        readonly object IEnumerator.Current => Current;

        /// <inheritdoc/>
        public bool MoveNext()
        {
            var order = _ring.StandIns;
            var owners = _ring.Whole.OwnerIndexes(_slot);
            while (_round < order.RoundsMax)
            {
                _turn++;
                if (_turn == order.ZoneCount)
                {
                    _turn = -1;
                    _round++;
                    continue;
                }

                var member = order.At(_slot, owners, _round, _turn);
                if (member >= 0 && _ring.MayStandIn(member))
                {
                    Current = _ring.Topology.Members[member].Id;
                    return true;
                }
            }

            Current = default;
            return false;
        }

        /// <inheritdoc/>
        public void Reset() => this = new Enumerator(_ring, _slot);

        /// <inheritdoc/>
        public readonly void Dispose() { }
    }
}
