using Toystore.Commands;
using Toystore.Core;
using Toystore.Core.Versions;

namespace Toystore.Node.Collections;

/// <summary>The most that a write packs into the record of a key. A merge may exceed it.</summary>
/// <param name="ElementsMax">The number of elements.</param>
/// <param name="BytesMax">The length of their names and values together.</param>
internal readonly record struct PackingLimits(int ElementsMax, int BytesMax)
{
    /// <summary>The limits of the product. Every write of a collection carries all its packed bytes.</summary>
    public static PackingLimits Default => new(16, 2048);

    /// <summary>The limits under which nothing fits.</summary>
    public static PackingLimits None => default;
}

/// <summary>
/// Decides which of the elements that an effect writes to one collection are <em>packed</em>: stored inside the record of the collection's
/// key, instead of in records of their own (docs/protocols/packed.md, rule 6).
/// </summary>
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

    /// <summary>Begins a write, which drops the packed elements that it changes.</summary>
    /// <param name="limits">The limits.</param>
    /// <param name="read">The packed elements that the write builds on (<see cref="HiddenElements.Prune"/>).</param>
    /// <param name="head">The head before the write.</param>
    /// <param name="collection">The collection after the write.</param>
    /// <param name="changed">The names that the effect has changed; null if it has changed none, or has created the collection.</param>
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
            if (changed is not null && HasName(changed, element.Name))
            {
                _drops[index] = true;
            }
            else if (_generations.Contains(element.Generation))
            {
                _elementsLeft--;
                _bytesLeft -= element.Name.Length + element.Value.Length;
            }

            index++;
        }
    }

    /// <summary>The elements in the order in which commands have listed them. Has to include each packed name.</summary>
    public required IEnumerable<Element> Order { get; init; }

    /// <summary>Packs a written element whose name has no record. Returns false if it needs one.</summary>
    public bool TryAdd(Element element, bool wasPacked)
    {
        var mayBePacked = (wasPacked || _takesNewNames) && element.ExpiresAt is null;
        if (!mayBePacked || _elementsLeft <= 0 || element.Length > _bytesLeft)
        {
            return false;
        }

        _added ??= new AddedElement[Math.Min(_writtenMax, _elementsLeft)];
        _added[_addedCount++] = new AddedElement(Number: 0, element.Name, element.Value);
        _elementsLeft--;
        _bytesLeft -= element.Length;
        return true;
    }

    /// <summary>Returns the packed part of the write; null if the record has no packed elements before or after it.</summary>
    public readonly PackedWrite? Finish()
    {
        var added = _added.AsMemory(0, _addedCount);
        AssignNumbers(added.Span);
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

    // Gives each new element a number above that of the element before it, so that HKEYS now and HVALS after a reload agree.
    private readonly void AssignNumbers(Span<AddedElement> unnumbered)
    {
        var next = 0UL;
        var lastKept = default(Element);
        foreach (var element in unnumbered.IsEmpty ? [] : Order)
        {
            if (IndexOf(unnumbered, element.NameSpan) is not { } index)
            {
                if (PackedOverlay.IsPacked(element))
                {
                    lastKept = element;
                }

                continue;
            }

            if (lastKept is not null)
            {
                next = Math.Max(next, NumberOf(lastKept.NameSpan) + 1);
            }

            // Swap the numbered element to the front, and go on with the rest of the span.
            var numbered = unnumbered[index] with { Number = next++ };
            unnumbered[index] = unnumbered[0];
            unnumbered[0] = numbered;
            unnumbered = unnumbered[1..];
            lastKept = null;
        }

        Invariant.Require(unnumbered.IsEmpty, "the order includes each packed name");
    }

    private static int? IndexOf(ReadOnlySpan<AddedElement> elements, ReadOnlySpan<byte> name)
    {
        for (var index = 0; index < elements.Length; index++)
        {
            if (elements[index].Name.Span.SequenceEqual(name))
            {
                return index;
            }
        }

        return null;
    }

    private readonly ulong NumberOf(ReadOnlySpan<byte> name)
    {
        var number = 0UL;
        foreach (var element in _read)
        {
            if (element.Name.SequenceEqual(name))
            {
                number = element.Number;
            }
        }

        return number;
    }
}
