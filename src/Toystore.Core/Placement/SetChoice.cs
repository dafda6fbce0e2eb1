namespace Toystore.Core.Placement;

/// <summary>An owner set of a layout, and the number of slots that it is to own.</summary>
internal sealed record SizedSet(ushort[] Owners, int Slots);

/// <summary>
/// Chooses few owner sets that give each member its share (Cidon et al., <em>Copysets</em>, 2013). For one use.
/// <para>
/// Each set has N members that still lack copies, and gets as many slots as it can: until one of them has its share, or until another
/// member or zone needs a place in every slot that is left. A set thus settles a member or a zone, so there are about as many sets as
/// members at most. Equal members are settled N at a time.
/// </para>
/// <para>
/// An example with 15 slots, N = 3, and members a to e, whose shares are 9. The set ace gets 6 slots, after which b and d need all of the 9
/// that are left. Then bda, bdc and bde get 3 each.
/// </para>
/// </summary>
/// <param name="weights">The weights of the members.</param>
/// <param name="copies">The number of owners in a set.</param>
/// <param name="zones">The zones of the members.</param>
/// <param name="present">The present sets. Members that share many slots in these stay together, so that less has to move.</param>
internal sealed class SetChoice(int[] weights, int copies, ZoneMap zones, List<SlotsOfOwners> present)
{
    // The choice counts in parts of a slot. Shares that were rounded to whole ones would leave sets of one slot.
    private const int PartsOfSlot = 16;
    private const int AllParts = PartsOfSlot * Slot.Count;

    private readonly int[] _lacking = FairQuotas.Of(weights, zones, copies, new int[weights.Length], AllParts);
    private readonly ILookup<ushort, SlotsOfOwners> _presentOf = present
        .SelectMany(static set => set.Owners, static (set, owner) => (set, owner))
        .ToLookup(static each => each.owner, static each => each.set);
    private int _partsLeft = AllParts;

    /// <summary>Returns the sets, whose slots add up to all.</summary>
    public List<SizedSet> Choose()
    {
        var sets = new List<SizedSet>();
        while (_partsLeft > 0)
        {
            var lackingInZone = new int[zones.Count];
            for (var member = 0; member < _lacking.Length; member++)
            {
                lackingInZone[zones.Of(member)] += _lacking[member];
            }

            var owners = NextOwners(lackingInZone);
            var parts = PartsFor(owners, lackingInZone);
            Invariant.Require(parts > 0, "a set that has all members and zones which need every slot can take one");
            owners.ForEach(owner => _lacking[owner] -= parts);
            var slots = WholeSlots(_partsLeft) - WholeSlots(_partsLeft - parts);
            _partsLeft -= parts;
            if (slots > 0)
            {
                sets.Add(new SizedSet([.. owners], slots));
            }
        }

        return sets;
    }

    // Members with consecutive ids are often restarted one after the other, so they join different sets: 1, 4 and 7 of nine come first.
    private int Turn(int member)
    {
        var stride = (_lacking.Length + copies - 1) / copies;
        return (member % stride * _lacking.Length) + member;
    }

    private static int WholeSlots(int parts) => (parts + (PartsOfSlot / 2)) / PartsOfSlot;

    private List<ushort> NextOwners(int[] lackingInZone)
    {
        var owners = new List<ushort>(copies);
        var inZone = new int[zones.Count];
        var shared = new int[_lacking.Length];
        while (owners.Count < copies)
        {
            var next = Enumerable
                .Range(0, _lacking.Length)
                .Where(member => _lacking[member] > 0 && inZone[zones.Of(member)] < Most(zones.Of(member)))
                .Where(member => !owners.Contains((ushort)member))
                .MaxBy(member =>
                    (NeedsEverySlot(member), IsShort(zones.Of(member)), Kept(member), WholeSlots(_lacking[member]), -Turn(member))
                );
            owners.Add((ushort)next);
            inZone[zones.Of(next)]++;
            foreach (var set in _presentOf[(ushort)next])
            {
                Array.ForEach(set.Owners, owner => shared[owner] += set.Slots.Count);
            }
        }

        return owners;

        int Kept(int member) => _lacking[member] < PartsOfSlot ? 0 : shared[member]; // less than a slot is not worth a set

        bool NeedsEverySlot(int member) => _lacking[member] == _partsLeft;

        bool IsShort(int zone) => inZone[zone] < lackingInZone[zone] / _partsLeft;

        int Most(int zone) => (lackingInZone[zone] + _partsLeft - 1) / _partsLeft;
    }

    // Afterwards no member may lack more copies than there are slots left, and each zone must still be able to keep its limits.
    private int PartsFor(List<ushort> owners, int[] lackingInZone)
    {
        var parts = _partsLeft;
        for (var member = 0; member < _lacking.Length; member++)
        {
            parts = Math.Min(parts, owners.Contains((ushort)member) ? _lacking[member] : _partsLeft - _lacking[member]);
        }

        for (var zone = 0; zone < zones.Count; zone++)
        {
            var inZone = owners.Count(owner => zones.Of(owner) == zone);
            var fewest = zones.Fewest[zone];
            var most = zones.Most[zone];
            if (inZone < most)
            {
                parts = Math.Min(parts, (most * _partsLeft) - lackingInZone[zone]);
            }

            if (inZone > fewest)
            {
                parts = Math.Min(parts, lackingInZone[zone] - (fewest * _partsLeft));
            }
        }

        return parts;
    }
}
