using Toystore.Commands;
using Toystore.Core.Versions;

namespace Toystore.Node.Collections;

/// <summary>The most that a write packs into the record of a key. The limits are no part of the format, and a merge may exceed them.</summary>
/// <param name="ElementsMax">The number of elements.</param>
/// <param name="BytesMax">The length of their names and values together.</param>
internal readonly record struct PackingLimits(int ElementsMax, int BytesMax)
{
    /// <summary>The limits of the product. Every write of a collection carries all its packed bytes.</summary>
    public static PackingLimits Default => new(16, 2048);

    /// <summary>The limits under which nothing fits.</summary>
    public static PackingLimits None => default;
}

/// <summary>Decides which of the elements that a round writes to one collection are packed (docs/protocols/packed.md, rule 6).</summary>
internal struct Packer
{
    private readonly PackedElements _read;
    private readonly ulong[] _generations;
    private readonly bool[] _drops;
    private readonly bool _takesNewNames;
    private readonly int _writtenMax;
    private AddedElement[]? _added;
    private int _addedCount;
    private int _elementsLeft;
    private int _bytesLeft;
    private ulong _nextNumber;

    /// <summary>Begins a write, which drops the packed elements that it changes and those that its head does not show.</summary>
    /// <param name="limits">The limits.</param>
    /// <param name="read">The packed elements that the round has read.</param>
    /// <param name="head">The head before the write.</param>
    /// <param name="collection">The collection after the write.</param>
    /// <param name="changed">The names that the round has changed; null if it has changed none, or has created the collection.</param>
    public Packer(
        PackingLimits limits,
        PackedElements read,
        CollectionHead head,
        Collection collection,
        Dictionary<Element, Element?>? changed
    )
    {
        _read = read;
        _generations = head.Generations;
        _drops = read.IsEmpty ? [] : new bool[read.Count];
        _takesNewNames = !head.HasRecords && head.Type != KeyType.Stream && collection.Count <= limits.ElementsMax;
        _writtenMax = changed?.Count ?? collection.Count;
        (_elementsLeft, _bytesLeft) = limits;
        var index = 0;
        foreach (var element in read)
        {
            if (!_generations.Contains(element.Generation) || (changed is not null && HasName(changed, element.Name)))
            {
                _drops[index] = true;
            }
            else
            {
                _elementsLeft--;
                _bytesLeft -= element.Name.Length + element.Value.Length;
            }

            _nextNumber = Math.Max(_nextNumber, element.Number + 1);
            index++;
        }
    }

    /// <summary>Packs a written element whose name has no record. Returns false if it needs one.</summary>
    public bool TryAdd(Element element, bool wasPacked)
    {
        if (!(wasPacked || _takesNewNames) || element.ExpiresAt is not null || _elementsLeft <= 0 || element.Length > _bytesLeft)
        {
            return false;
        }

        var number = (wasPacked ? FreeNumberOf(element.NameSpan) : null) ?? _nextNumber++;
        _added ??= new AddedElement[Math.Min(_writtenMax, _elementsLeft)];
        _added[_addedCount++] = new AddedElement(number, element.Name, element.Value);
        _elementsLeft--;
        _bytesLeft -= element.Length;
        return true;
    }

    /// <summary>Returns the packed part of the write; null if the record has no packed elements before or after it.</summary>
    public readonly PackedWrite? Finish()
    {
        var added = _added.AsMemory(0, _addedCount);
        added.Span.Sort(static (x, y) => x.Number.CompareTo(y.Number));
        return _read.IsEmpty && added.IsEmpty ? null : new PackedWrite(_read, _drops, added, _generations[0]);
    }

    private static bool HasName(Dictionary<Element, Element?> changed, ReadOnlySpan<byte> name)
    {
        foreach (var (named, _) in changed)
        {
            if (named.NameSpan.SequenceEqual(name))
            {
                return true;
            }
        }

        return false;
    }

    // A name keeps its number, so that HGETALL keeps its order. But two sides of a partition may have given one number to two names.
    private readonly ulong? FreeNumberOf(ReadOnlySpan<byte> name)
    {
        var number = default(ulong?);
        foreach (var element in _read)
        {
            number = element.Name.SequenceEqual(name) ? element.Number : number;
        }

        foreach (ref readonly var added in _added.AsSpan(0, _addedCount))
        {
            if (added.Number == number)
            {
                return null;
            }
        }

        return number;
    }
}
