using System.Collections;
using System.Numerics;

namespace Toystore.Commands;

/// <summary>
/// A hash table of elements by name. It takes about 16 bytes for each, where a <see cref="HashSet{T}"/> takes 30: it stores no hashes,
/// grows in small steps, and shrinks. Elements are enumerated in the order in which they were added, except that a new one fills the
/// latest gap. So the order does not depend on the seed of the hash.
/// </summary>
/// <remarks>
/// Hashing millions of names again would hold up the leader. So growing only copies the arrays, and each later addition splits one bucket
/// until all are in use (linear hashing).
/// </remarks>
internal sealed class ElementTable : IElementIndex
{
    private const int BytesOfObjects = 96;
    private const int CapacityMin = 4;
    private const int DoublesUpTo = 32;

    private Element?[] _places = [];

    // A link is a place plus one, or 0 at the end of a chain. First comes the next link of each place, then the first link of each bucket.
    private int[] _links = [];
    private int _placesUsed;
    private int _bucketsUsed = 1;
    private int _firstGap; // the chain of the used places that are empty again

    /// <inheritdoc/>
    public int Count { get; private set; }

    /// <inheritdoc/>
    public long Memory => BytesOfObjects + ((long)_places.Length * sizeof(long)) + ((long)_links.Length * sizeof(int));

    private int HashMask => (int)BitOperations.RoundUpToPowerOf2((uint)_bucketsUsed) - 1;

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
            Shrink();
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
            Grow(Count);
        }

        if (_places.Length + _bucketsUsed < _links.Length)
        {
            SplitBucket();
        }

        var place = _firstGap == 0 ? _placesUsed++ : _firstGap - 1;
        _firstGap = _links[place]; // 0 for a place that was never used
        _places[place] = element;
        AddToBucket(place);
        Count++;
    }

    private void AddToBucket(int place)
    {
        ref var bucket = ref BucketOf(_places[place]!.NameSpan);
        _links[place] = bucket;
        bucket = place + 1;
    }

    private void SplitBucket()
    {
        var added = _bucketsUsed++;
        ref var split = ref _links[_places.Length + (added & (HashMask >> 1))];
        var link = split;
        split = 0;
        while (link != 0)
        {
            var place = link - 1;
            link = _links[place];
            AddToBucket(place);
        }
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

    // Makes room for somewhat more than so many elements.
    private void Grow(int count)
    {
        var capacity = Math.Max(CapacityMin, count < DoublesUpTo ? 2 * count : count + (count / 4));
        var links = new int[capacity + (capacity / 2)];
        _links.AsSpan(0, _places.Length).CopyTo(links);
        _links.AsSpan(_places.Length).CopyTo(links.AsSpan(capacity));
        Array.Resize(ref _places, capacity);
        _links = links;
    }

    private void Shrink()
    {
        var smaller = new ElementTable();
        smaller.Grow(Count);
        smaller._bucketsUsed = smaller._links.Length - smaller._places.Length;
        foreach (var element in this)
        {
            smaller.Add(element);
        }

        _places = smaller._places;
        _links = smaller._links;
        _bucketsUsed = smaller._bucketsUsed;
        _placesUsed = Count;
        _firstGap = 0;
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

    private ref int BucketOf(scoped ReadOnlySpan<byte> name)
    {
        var bucket = NameHash.Of(name) & HashMask;
        return ref _links[_places.Length + (bucket < _bucketsUsed ? bucket : bucket & (HashMask >> 1))];
    }
}
