using System.Collections.Immutable;

namespace Toystore.Commands;

/// <summary>The elements of a collection in one order, by rank: 0 for the first. Follows every change of the collection.</summary>
internal sealed class ElementOrder
{
    // A balanced tree that counts its nodes. As a builder that is never made immutable, it changes them in place.
    private readonly ImmutableSortedSet<Element>.Builder _tree;

    public ElementOrder(IComparer<Element> comparer, IEnumerable<Element> elements) =>
        _tree = ImmutableSortedSet.CreateRange(comparer, elements).ToBuilder();

    /// <summary>The order.</summary>
    public IComparer<Element> Comparer => _tree.KeyComparer;

    /// <summary>The number of elements.</summary>
    public int Count => _tree.Count;

    /// <summary>The element of a rank. Takes logarithmic time.</summary>
    public Element this[int rank] => _tree[rank];

    /// <summary>Returns the number of elements before one, which need not be in the collection. Takes logarithmic time.</summary>
    public int RankOf(Element element) => _tree.IndexOf(element) is var rank && rank < 0 ? ~rank : rank;

    /// <summary>
    /// Returns the number of elements at the beginning of which <paramref name="isBefore"/> holds; it must hold of no later one.
    /// </summary>
    public int CountWhile(Func<Element, bool> isBefore)
    {
        var (low, high) = (0, Count);
        while (low < high)
        {
            var middle = (low + high) >>> 1;
            (low, high) = isBefore(_tree[middle]) ? (middle + 1, high) : (low, middle);
        }

        return low;
    }

    /// <summary>Returns the elements from rank <paramref name="first"/> up to, but without, <paramref name="end"/>.</summary>
    public List<Element> Range(int first, int end)
    {
        if (first == 0 && end == Count)
        {
            return [.. _tree];
        }

        var range = new List<Element>(Math.Max(0, end - first));
        for (var rank = first; rank < end; rank++)
        {
            range.Add(_tree[rank]);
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
            _tree.Remove(before);
        }

        if (after is not null)
        {
            _tree.Add(after);
        }
    }
}
