namespace Toystore.Core.Placement;

/// <summary>
/// The owners that remain from a record under a new list of members. Each owner that is still a member keeps its place, unless its slot now
/// has too many copies, or too many in one zone. The vacant places go to the members furthest below their share.
/// </summary>
internal sealed class Draft
{
    private const ushort Vacant = ushort.MaxValue;

    private readonly ushort[] _places;
    private readonly int _width;
    private readonly int _copies;
    private readonly ZoneMap _zones;
    private readonly int[] _inZone;

    private Draft(ushort[] places, int width, int copies, ZoneMap zones, int[] loads)
    {
        _places = places;
        _width = width;
        _copies = copies;
        _zones = zones;
        Loads = loads;
        _inZone = new int[zones.Count];
    }

    /// <summary>The number of copies that each member holds.</summary>
    public int[] Loads { get; }

    /// <param name="previous">The record of owners.</param>
    /// <param name="ids">The ids of the members, ascending; owners become indexes into these.</param>
    /// <param name="copies">The number of copies per slot, at most as many as there are members.</param>
    /// <param name="zones">The zones of the members.</param>
    public static Draft From(OwnerTable previous, NodeId[] ids, int copies, ZoneMap zones)
    {
        var indexes = Array.ConvertAll(previous.Nodes.ToArray(), id => Array.BinarySearch(ids, id));
        var width = Math.Max(copies, Enumerable.Range(0, Slot.Count).Max(slot => previous.Owners(slot).Length));
        var places = new ushort[Slot.Count * width];
        places.AsSpan().Fill(Vacant);
        var loads = new int[ids.Length];
        for (var slot = 0; slot < Slot.Count; slot++)
        {
            var owners = previous.Owners(slot);
            for (var i = 0; i < owners.Length; i++)
            {
                if (indexes[owners[i]] >= 0)
                {
                    places[(slot * width) + i] = (ushort)indexes[owners[i]];
                    loads[indexes[owners[i]]]++;
                }
            }
        }

        return new Draft(places, width, copies, zones, loads);
    }

    /// <summary>Removes a slot's surplus copies, in all or in one zone, from the members furthest above their share.</summary>
    public void Trim(int[] shares, ReadOnlySpan<ushort> order)
    {
        foreach (var slot in order)
        {
            Trim(Places(slot), shares);
        }
    }

    /// <summary>
    /// Gives every trimmed slot its number of owners, well spread over the zones. The loads come close to <paramref name="shares"/>, and
    /// are kept up to date.
    /// </summary>
    /// <returns>The owners, slot after slot.</returns>
    public ushort[] Complete(int[] shares, ReadOnlySpan<ushort> order)
    {
        var owners = new ushort[Slot.Count * _copies];
        var lastTakers = new int[_copies];
        foreach (var slot in order)
        {
            var row = owners.AsSpan(slot * _copies, _copies);
            Narrow(Places(slot), row);
            Fill(row, shares, lastTakers);
        }

        return owners;
    }

    /// <summary>True if the record had <paramref name="member"/> among the owners of the slot.</summary>
    public bool Holds(int slot, int member) => Places(slot).Contains((ushort)member);

    /// <summary>Counts the copies that each member has kept of those it had.</summary>
    public int[] CountKept()
    {
        var kept = new int[Loads.Length];
        foreach (var place in _places)
        {
            if (place != Vacant)
            {
                kept[place]++;
            }
        }

        return kept;
    }

    private Span<ushort> Places(int slot) => _places.AsSpan(slot * _width, _width);

    private void Trim(Span<ushort> places, int[] shares)
    {
        while (true)
        {
            var owners = CountZones(places);
            var isCrowded = false;
            foreach (var place in places)
            {
                isCrowded |= place != Vacant && _inZone[_zones.Of(place)] > _zones.Most[_zones.Of(place)];
            }

            if (!isCrowded && owners + Missing() <= _copies)
            {
                return;
            }

            var limits = isCrowded ? _zones.Most : _zones.Fewest;
            var worst = -1;
            for (var i = 0; i < places.Length; i++)
            {
                if (
                    places[i] != Vacant
                    && _inZone[_zones.Of(places[i])] > limits[_zones.Of(places[i])]
                    && (worst < 0 || Above(places[i]) > Above(places[worst]))
                )
                {
                    worst = i;
                }
            }

            Invariant.Require(worst >= 0, "a slot with too many copies has one that may go");
            Loads[places[worst]]--;
            places[worst] = Vacant;
        }

        int Above(int member) => Loads[member] - shares[member];
    }

    /// <summary>
    /// Copies the places of a slot into a shorter row. Vacant places are dropped, from the end, so that owners keep their places as far as
    /// possible.
    /// </summary>
    private static void Narrow(ReadOnlySpan<ushort> places, Span<ushort> row)
    {
        var toDrop = places.Length - row.Length;
        var next = row.Length - 1;
        for (var i = places.Length - 1; i >= 0; i--)
        {
            if (places[i] == Vacant && toDrop > 0)
            {
                toDrop--;
            }
            else
            {
                row[next--] = places[i];
            }
        }
    }

    // Any other choice would split an owner set. So the member that has taken the first vacant place of the last slot takes that of this
    // one too, and so on, until it has its share and another member has not.
    private void Fill(Span<ushort> row, int[] shares, int[] lastTakers)
    {
        for (var vacancy = 0; row.Contains(Vacant); vacancy++)
        {
            var limits = CountZones(row) + Missing() == _copies ? _zones.Fewest : _zones.Most;
            var best = -1;
            var last = lastTakers[vacancy];
            var mayRepeat = false;
            for (var member = 0; member < shares.Length; member++)
            {
                if (_inZone[_zones.Of(member)] < limits[_zones.Of(member)] && !row.Contains((ushort)member))
                {
                    mayRepeat |= member == last;
                    if (best < 0 || Lacks(member) > Lacks(best))
                    {
                        best = member;
                    }
                }
            }

            Invariant.Require(best >= 0, "a slot with too few copies has a member for one more");
            var taker = mayRepeat && (Lacks(last) > 0 || Lacks(best) <= 0) ? last : best;
            row[row.IndexOf(Vacant)] = (ushort)taker;
            Loads[taker]++;
            lastTakers[vacancy] = taker;
        }

        int Lacks(int member) => shares[member] - Loads[member];
    }

    /// <summary>Counts the copies in each zone; returns their sum.</summary>
    private int CountZones(ReadOnlySpan<ushort> places)
    {
        Array.Clear(_inZone);
        var owners = 0;
        foreach (var place in places)
        {
            if (place != Vacant)
            {
                owners++;
                _inZone[_zones.Of(place)]++;
            }
        }

        return owners;
    }

    /// <summary>Counts the copies that the zones, as last counted, lack of their fewest.</summary>
    private int Missing()
    {
        var missing = 0;
        for (var zone = 0; zone < _inZone.Length; zone++)
        {
            missing += Math.Max(0, _zones.Fewest[zone] - _inZone[zone]);
        }

        return missing;
    }
}
