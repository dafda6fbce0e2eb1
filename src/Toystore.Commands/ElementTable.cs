using System.Collections;

namespace Toystore.Commands;

/// <summary>
/// A hash table of elements by name. It takes about 16 bytes for each, where a <see cref="HashSet{T}"/> takes 30: it stores no hashes,
/// grows in small steps, and shrinks. Elements are enumerated in the order in which they were added, except that a new one fills the
/// latest gap. So the order does not depend on the seed of the hash.
/// </summary>
internal sealed class ElementTable : IElementIndex
{
    private const int BytesOfObjects = 96;
    private const int CapacityMin = 4;
    private const int DoublesUpTo = 32;

    private Element?[] _places = [];

    // A link is a place plus one, or 0 at the end of a chain. First comes the next link of each place, then the first link of each bucket.
    private int[] _links = [];
    private int _placesUsed;
    private int _firstGap; // the chain of the used places that are empty again

    /// <inheritdoc/>
    public int Count { get; private set; }

    /// <inheritdoc/>
    public long Memory => BytesOfObjects + ((long)_places.Length * sizeof(long)) + ((long)_links.Length * sizeof(int));

    /// <inheritdoc/>
    public Element? Find(ReadOnlySpan<byte> name)
    {
        var link = Count == 0 ? 0 : LinkTo(name);
        return link == 0 ? null : _places[link - 1];
    }

    /// <inheritdoc/>
    public void Replace(Element? before, Element? after)
    {
        if (before is not null)
        {
            Remove(before);
        }

        if (after is not null)
        {
            Add(after);
        }
        else if (_places.Length > DoublesUpTo && Count < _places.Length / 3)
        {
            Resize();
        }
    }

    /// <inheritdoc/>
    public IEnumerator<Element> GetEnumerator()
    {
        foreach (var element in _places)
        {
            if (element is not null)
            {
                yield return element;
            }
        }
    }

    IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();

    private void Add(Element element)
    {
        if (Count == _places.Length)
        {
            Resize();
        }

        var place = _firstGap == 0 ? _placesUsed++ : _firstGap - 1;
        _firstGap = _links[place]; // 0 for a place that was never used
        ref var bucket = ref BucketOf(element.NameSpan);
        _places[place] = element;
        _links[place] = bucket;
        bucket = place + 1;
        Count++;
    }

    private void Remove(Element element)
    {
        ref var link = ref LinkTo(element.NameSpan);
        var place = link - 1;
        link = _links[place];
        _places[place] = null;
        _links[place] = _firstGap;
        _firstGap = place + 1;
        Count--;
    }

    private void Resize()
    {
        var capacity = Math.Max(CapacityMin, Count < DoublesUpTo ? 2 * Count : Count + (Count / 4));
        var resized = new ElementTable { _places = new Element?[capacity], _links = new int[capacity + (capacity / 2)] };
        foreach (var element in _places)
        {
            if (element is not null)
            {
                resized.Add(element);
            }
        }

        (_places, _links) = (resized._places, resized._links);
        (_placesUsed, _firstGap) = (Count, 0);
    }

    // Returns the link to the element with a name, or the end of its bucket's chain.
    private ref int LinkTo(scoped ReadOnlySpan<byte> name)
    {
        ref var link = ref BucketOf(name);
        while (link != 0 && !_places[link - 1]!.NameSpan.SequenceEqual(name))
        {
            link = ref _links[link - 1];
        }

        return ref link;
    }

    private ref int BucketOf(scoped ReadOnlySpan<byte> name) =>
        ref _links[_places.Length + (int)((uint)NameHash.Of(name) % (uint)(_links.Length - _places.Length))];
}
