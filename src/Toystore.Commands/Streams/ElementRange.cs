namespace Toystore.Commands.Streams;

/// <summary>Neighbours in an order of elements, by their ranks. A range is stale once an element is added or removed.</summary>
/// <param name="Order">The order.</param>
/// <param name="First">The rank of the first element.</param>
/// <param name="End">The rank after the last element.</param>
internal readonly record struct ElementRange(ElementOrder Order, int First, int End)
{
    /// <summary>The number of elements.</summary>
    public int Count => Math.Max(0, End - First);

    /// <summary>The element at an index, 0 for the first. Takes logarithmic time.</summary>
    public Element this[int index] => Order[First + index];

    /// <summary>Returns the elements whose names begin with a prefix, whose first byte is not 255.</summary>
    public static ElementRange Named(Collection collection, ReadOnlySpan<byte> prefix) => Named(collection, prefix, prefix);

    /// <summary>Returns the elements from the name <paramref name="low"/> to the last with the prefix <paramref name="high"/>.</summary>
    public static ElementRange Named(Collection collection, ReadOnlySpan<byte> low, ReadOnlySpan<byte> high)
    {
        var beyond = high.TrimEnd(byte.MaxValue).ToArray();
        beyond[^1]++;
        var order = collection.ByName;
        return new ElementRange(order, order.RankOf(Element.Of(low, default)), order.RankOf(Element.Of(beyond, default)));
    }

    /// <summary>Returns the elements one by one, each at logarithmic cost, from the first on or from the last.</summary>
    public IEnumerable<Element> Walk(bool isReversed = false)
    {
        for (var index = 0; index < Count; index++)
        {
            yield return this[isReversed ? Count - 1 - index : index];
        }
    }

    /// <summary>Returns the first elements, at most so many, in a list that outlasts changes.</summary>
    public List<Element> Take(long count = long.MaxValue) => Order.Range(First, First + (int)Math.Min(Count, count));
}
