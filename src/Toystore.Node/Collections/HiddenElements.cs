using Toystore.Commands;
using Toystore.Core.Versions;

namespace Toystore.Node.Collections;

/// <summary>
/// The packed elements that a key's head does not show, such as those of a collection that has expired. The other side of a partition may
/// have extended that expiry, so a write keeps them, as it leaves the records of a large collection (docs/protocols/packed.md, rule 10).
/// Safe to call from any thread.
/// </summary>
internal sealed class HiddenElements
{
    private const int SightingsMax = 4096;

    private readonly Sighting?[] _sightings = new Sighting?[SightingsMax];

    /// <summary>Returns the packed elements that a write builds on: those that go on showing, and the hidden ones that it keeps.</summary>
    /// <param name="record">The record that the write replaces.</param>
    /// <param name="found">The generations that its commands have found; none if the key had no live collection.</param>
    /// <param name="keepsFound">False if the commands have deleted or replaced that collection.</param>
    /// <param name="next">The collection after the write; null if there is none.</param>
    public PackedElements Prune(Container record, ulong[] found, bool keepsFound, Collection? next)
    {
        if (!HasHidden(record.Packed, found))
        {
            return keepsFound ? record.Packed : PackedElements.None;
        }

        var kept = new PackedWriter();
        var (elementsLeft, bytesLeft) = PackingLimits.Default;
        var mayReturn = !HasFloorPassedEnd(record, found) && !HasFloorPassedSighting(record, found);
        var listed = GenerationsIn(record);
        foreach (var element in record.Packed)
        {
            if (found.Contains(element.Generation))
            {
                if (keepsFound)
                {
                    kept.Add(element);
                }

                continue;
            }

            // A record would be overwritten by a new element of its name. The oldest are kept first, since the other side knows those.
            var isOverwritten = next?.FindStored(element.Name) is not null;
            if (!isOverwritten && (listed.Contains(element.Generation) || (mayReturn && elementsLeft > 0 && bytesLeft > 0)))
            {
                kept.Add(element);
                elementsLeft--;
                bytesLeft -= element.Name.Length + element.Value.Length;
            }
        }

        return kept.Finish();
    }

    private static bool HasHidden(PackedElements packed, ulong[] found)
    {
        foreach (var element in packed)
        {
            if (!found.Contains(element.Generation))
            {
                return true;
            }
        }

        return false;
    }

    // True if the floor has passed a write that came after the hidden elements had ended. Any head that shows them has arrived by then.
    private static bool HasFloorPassedEnd(Container record, ulong[] found)
    {
        var floor = record.Context.Floor;
        foreach (var element in record.Packed)
        {
            if (found.Contains(element.Generation) && element.Dot.Time <= floor)
            {
                return true;
            }
        }

        return record.LastWrite?.Dot.Time <= floor;
    }

    // A busy key has no old write for the floor to pass. So this node remembers the first write that it sees beside the hidden elements (a
    // sighting), and returns true once the floor has passed that write.
    private bool HasFloorPassedSighting(Container record, ulong[] found)
    {
        if (found.Length == 0 || record.Siblings is not [var head])
        {
            return false;
        }

        var id = found[0];
        foreach (var element in record.Packed)
        {
            id += found.Contains(element.Generation) ? 0 : element.Generation;
        }

        ref var place = ref _sightings[id % SightingsMax];
        var first = Volatile.Read(ref place);
        if (first is not null && first.At > record.Context.Floor)
        {
            return false;
        }

        Volatile.Write(ref place, new Sighting(id, head.Dot.Time));
        return first?.Id == id;
    }

    private static List<ulong> GenerationsIn(Container record)
    {
        var generations = new List<ulong>();
        foreach (var version in record.Siblings)
        {
            generations.AddRange(CollectionHead.Read(version)?.Generations ?? []);
        }

        return generations;
    }

    // The id is a hash of the generations that show and of those that are hidden.
    private sealed record Sighting(ulong Id, HybridTime At);
}
