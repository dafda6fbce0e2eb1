using System.Collections;
using Toystore.Core;

namespace Toystore.Commands;

/// <summary>The elements of a collection in one order, by rank: 0 for the first. Follows every change of the collection.</summary>
internal sealed partial class ElementOrder : IElementIndex
{
    private const int BytesOfObjects = 128;
    private const int BytesOfRank = 10;

    private Node _root = new([], null);

    public ElementOrder(IComparer<Element> comparer, Element[] elements)
    {
        Comparer = comparer;
        Array.Sort(elements, comparer);
        foreach (var element in elements)
        {
            Replace(null, element);
        }
    }

    /// <summary>The order.</summary>
    public IComparer<Element> Comparer { get; }

    /// <summary>The number of elements.</summary>
    public int Count => _root.Count;

    /// <inheritdoc/>
    public long Memory => BytesOfObjects + ((long)Count * BytesOfRank);

    /// <summary>The element of a rank. Takes logarithmic time.</summary>
    public Element this[int rank] => _root.LeafFrom(rank)[0];

    /// <summary>Returns the number of elements before one, which need not be in the collection. Takes logarithmic time.</summary>
    public int RankOf(Element element) => _root.RankOf(new ElementProbe(element, Comparer));

    /// <summary>Returns the element with a name; null if there is none. The order must be that of the names.</summary>
    public Element? Find(ReadOnlySpan<byte> name)
    {
        Invariant.Require(Comparer == Element.ByName, "Only the order of names can find a name.");
        return _root.Find(new NameProbe(name));
    }

    /// <summary>
    /// Returns the number of elements at the beginning of which <paramref name="isBefore"/> holds; it must hold of no later one.
    /// </summary>
    public int CountWhile(Func<Element, bool> isBefore)
    {
        var low = 0;
        var high = Count;
        while (low < high)
        {
            var middle = (low + high) >>> 1;
            (low, high) = isBefore(this[middle]) ? (middle + 1, high) : (low, middle);
        }

        return low;
    }

    /// <summary>Returns the elements from rank <paramref name="first"/> up to, but without, <paramref name="end"/>.</summary>
    public List<Element> Range(int first, int end)
    {
        var range = new List<Element>(Math.Max(0, end - first));
        for (var rank = first; rank < end; rank = first + range.Count)
        {
            var leaf = _root.LeafFrom(rank);
            range.AddRange(leaf[..Math.Min(leaf.Length, end - rank)]);
        }

        return range;
    }

    /// <summary>
    /// Returns the ranks that two indexes of Redis enclose, for <see cref="Range"/>. Negative indexes count from the end.
    /// </summary>
    public (int First, int End) Between(long start, long stop)
    {
        var first = Math.Clamp(start < 0 ? start + Count : start, 0, Count);
        return ((int)first, (int)Math.Max(first, Math.Min(stop < 0 ? stop + Count : stop, Count - 1) + 1));
    }

    /// <summary>Follows a change of the collection, which alone calls this.</summary>
    public void Replace(Element? before, Element? after)
    {
        if (before is not null)
        {
            _root.Remove(new ElementProbe(before, Comparer));
            _root = _root.AsRoot();
        }

        if (after is not null)
        {
            _root.Add(new ElementProbe(after, Comparer));
            _root = _root.AsRoot();
        }
    }

    /// <inheritdoc/>
    public IEnumerator<Element> GetEnumerator() => _root.Elements.GetEnumerator();

    IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();
}
