using System.Runtime.InteropServices;
using Toystore.Core.Bytes;

namespace Toystore.Core.Placement;

/// <summary>The slots that have the same owners, in any order.</summary>
/// <param name="Owners">The owners, ascending, as indexes into the nodes of their table.</param>
/// <param name="Slots">The slots, ascending.</param>
internal sealed record SlotsOfOwners(ushort[] Owners, List<ushort> Slots);

/// <summary>
/// The <em>owner sets</em> of a table. Only requests with the same owners share a batch, so a cluster with many sets sends thin batches
/// (docs/scaling.md).
/// </summary>
internal static class OwnerSets
{
    private const int SetsPerMemberMax = 2; // a layout has about one, or fewer

    /// <summary>Returns the sets of a table, the one with the most slots first.</summary>
    public static List<SlotsOfOwners> Of(OwnerTable table)
    {
        var sets = new Dictionary<ulong, SlotsOfOwners>();
        for (var slot = 0; slot < Slot.Count; slot++)
        {
            ref var set = ref CollectionsMarshal.GetValueRefOrAddDefault(sets, HashOf(table.Owners(slot)), out _);
            set ??= new SlotsOfOwners([.. table.Owners(slot).ToArray().Order()], []);
            set.Slots.Add((ushort)slot);
        }

        return [.. sets.Values.OrderByDescending(static set => set.Slots.Count).ThenBy(static set => set.Slots[0])];
    }

    /// <summary>True if a cluster, or one of its regions, has so many sets that <see cref="TopologyChange.Relayout"/> would pay.</summary>
    public static bool AreMany(Topology topology) =>
        topology
            .Groups.Where(group => group.Region is not null || topology.Regions.IsEmpty)
            .Select(static group => Of(group.Owners))
            .Any(static sets => sets.Count > SetsPerMemberMax * sets.SelectMany(static set => set.Owners).Distinct().Count());

    // A sum does not depend on the order of the owners.
    private static ulong HashOf(ReadOnlySpan<ushort> owners)
    {
        var hash = 0UL;
        foreach (var owner in owners)
        {
            hash += SplitMix.Mix(owner + 1UL);
        }

        return hash;
    }
}
