using Toystore.Commands;
using Toystore.Core.Versions;

namespace Toystore.Node.Collections;

/// <summary>
/// The packed elements (those inside the record of the key) of a collection that has element records too. Commands see both as one
/// collection, and loads see only the records. If a name is in both, the element with the later dot shows (docs/protocols/packed.md, rule
/// 5). Immutable.
/// </summary>
internal sealed class PackedOverlay
{
    /// <summary>The overlay without elements.</summary>
    public static readonly PackedOverlay None = new([], 0, []);

    private const int OnStackMax = 64;

    private readonly List<(Element Packed, Element? Hidden)> _shown;
    private readonly ulong? _digest; // of the packed elements that it was made from; null once a write has changed them
    private readonly ulong[] _generations;

    private PackedOverlay(List<(Element, Element?)> shown, ulong? digest, ulong[] generations)
    {
        _shown = shown;
        _digest = digest;
        _generations = generations;
    }

    /// <summary>The packed elements that show, in the order of their numbers.</summary>
    public IEnumerable<Element> Elements => _shown.Count == 0 ? [] : _shown.Select(static each => each.Packed);

    /// <summary>True if a stored element is packed. Only the element of a record has a stamp.</summary>
    public static bool IsPacked(Element element) => element.Stamp == 0;

    /// <summary>Returns the last packed element of each name in these generations, in the order of their numbers.</summary>
    public static Span<Element> Decode(PackedElements packed, ulong[] generations)
    {
        var elements = new Element[packed.Count];
        var count = 0;
        var numbers = packed.Count <= OnStackMax ? stackalloc ulong[packed.Count] : new ulong[packed.Count];
        var write = default(Dot);
        var ofEarlierWrites = 0;
        foreach (var element in packed)
        {
            if (!generations.Contains(element.Generation))
            {
                continue;
            }

            // One write has each name only once.
            if (element.Dot != write)
            {
                ofEarlierWrites = count;
            }

            write = element.Dot;
            var index = IndexOf(elements.AsSpan(0, ofEarlierWrites), element.Name) ?? count++;
            elements[index] = Element.Of(element.Name, element.Value);
            numbers[index] = element.Number;
        }

        numbers[..count].Sort(elements.AsSpan(0, count));
        return elements.AsSpan(0, count);
    }

    /// <summary>Adds packed elements to a collection that has only those of records.</summary>
    public static PackedOverlay AddTo(Collection collection, PackedElements packed, CollectionHead head)
    {
        var shown = new List<(Element, Element?)>(packed.Count);
        foreach (var element in Decode(packed, head.Generations))
        {
            var ofRecord = collection.FindStored(element.NameSpan);
            if (ofRecord is null || HasLater(packed, head, ofRecord))
            {
                collection.Replace(ofRecord, element);
                shown.Add((element, ofRecord));
            }
        }

        return new PackedOverlay(shown, packed.Digest, head.Generations);
    }

    /// <summary>Returns the overlay of a collection whose first records are being written.</summary>
    public static PackedOverlay Of(Collection collection) =>
        new([.. collection.All.Where(IsPacked).Select(static element => (element, default(Element)))], null, []);

    /// <summary>True if the overlay is up to date with a record's packed elements and head.</summary>
    public bool IsOf(PackedElements packed, CollectionHead head) =>
        _digest == packed.Digest && (packed.IsEmpty || _generations.AsSpan().SequenceEqual(head.Generations));

    /// <summary>Returns the element of a record for a stored one: itself, or the one that it hides. Null if there is none.</summary>
    public Element? RecordOf(Element? stored)
    {
        if (stored is null || !IsPacked(stored))
        {
            return stored;
        }

        foreach (var (packed, hidden) in _shown)
        {
            if (packed == stored)
            {
                return hidden;
            }
        }

        return null;
    }

    /// <summary>Returns the overlay after a write, which may have replaced or removed packed elements, but has added no name.</summary>
    public PackedOverlay After(Collection collection)
    {
        var shown = new List<(Element, Element?)>(_shown.Count);
        foreach (var (packed, hidden) in _shown)
        {
            if (collection.Find(packed.NameSpan) is { } now && IsPacked(now))
            {
                shown.Add((now, hidden));
            }
        }

        return new PackedOverlay(shown, null, []);
    }

    /// <summary>Removes the packed elements from the collection, and shows the records that they hid.</summary>
    public void RemoveFrom(Collection collection)
    {
        // In reverse, so that they get their places in the collection's order back when they are added again.
        for (var index = _shown.Count - 1; index >= 0; index--)
        {
            collection.Replace(_shown[index].Packed, _shown[index].Hidden);
        }
    }

    private static int? IndexOf(ReadOnlySpan<Element> elements, ReadOnlySpan<byte> name)
    {
        for (var index = 0; index < elements.Length; index++)
        {
            if (elements[index].NameSpan.SequenceEqual(name))
            {
                return index;
            }
        }

        return null;
    }

    private static bool HasLater(PackedElements packed, CollectionHead head, Element ofRecord)
    {
        foreach (var element in packed)
        {
            if (
                element.Name.SequenceEqual(ofRecord.NameSpan)
                && head.Generations.Contains(element.Generation)
                && element.Dot.CompareTo(ofRecord.Dot) > 0
            )
            {
                return true;
            }
        }

        return false;
    }
}
