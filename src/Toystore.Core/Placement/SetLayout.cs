namespace Toystore.Core.Placement;

/// <summary>
/// Gives each slot one of the sets that <see cref="SetChoice"/> has chosen: one with as many of its present owners as possible. Without
/// present owners, each set gets a range of slots.
/// </summary>
internal static class SetLayout
{
    /// <summary>Returns the owners, slot after slot.</summary>
    /// <param name="sets">The sets.</param>
    /// <param name="copies">The number of owners in a set.</param>
    /// <param name="present">The present owners of each slot, numbered as those of the sets. A slot may have none.</param>
    public static ushort[] Of(List<SizedSet> sets, int copies, OwnerTable present)
    {
        var owners = new ushort[Slot.Count * copies];
        var given = new int[sets.Count];
        var isPlaced = new bool[Slot.Count];
        var setsOf = sets.Index()
            .SelectMany(static each => each.Item.Owners, static (each, owner) => (owner, each.Index))
            .ToLookup(static each => each.owner, static each => each.Index);
        var groups = OwnerSets.Of(present);
        for (var kept = copies; kept >= 0; kept--)
        {
            foreach (var group in groups)
            {
                var candidates =
                    kept == 0
                        ? Enumerable.Range(0, sets.Count)
                        : group
                            .Owners.SelectMany(owner => setsOf[owner])
                            .CountBy(static set => set)
                            .Where(set => set.Value == kept)
                            .Select(static set => set.Key);
                Place(group.Slots.Where(slot => !isPlaced[slot]), candidates);
            }
        }

        return owners;

        void Place(IEnumerable<ushort> slots, IEnumerable<int> candidates)
        {
            using var open = candidates.SelectMany(set => Enumerable.Repeat(set, sets[set].Slots - given[set])).GetEnumerator();
            foreach (var slot in slots.TakeWhile(_ => open.MoveNext()))
            {
                Arrange(sets[open.Current], given[open.Current]++, present.Owners(slot), owners.AsSpan(slot * copies, copies));
                isPlaced[slot] = true;
            }
        }
    }

    // Each owner is first in an equal range of its set's slots. The halves of that range have different second owners, which thus share it
    // when the first one fails. But owners that have the slot already come first, in their order, so that its first owner stays.
    private static void Arrange(SizedSet set, int number, ReadOnlySpan<ushort> present, Span<ushort> row)
    {
        var count = 0;
        foreach (var owner in present)
        {
            if (set.Owners.Contains(owner))
            {
                row[count++] = owner;
            }
        }

        var half = 2 * number * row.Length / set.Slots;
        var step = half % 2 == 0 ? 1 : row.Length - 1;
        for (var place = half / 2; count < row.Length; place += step)
        {
            var owner = set.Owners[place % row.Length];
            if (!row[..count].Contains(owner))
            {
                row[count++] = owner;
            }
        }
    }
}
