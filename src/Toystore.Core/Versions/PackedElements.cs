namespace Toystore.Core.Versions;

/// <summary>
/// The elements of a small collection that are stored in the container of its key, beside the head (docs/protocols/packed.md). Immutable.
/// </summary>
/// <remarks>
/// They merge as siblings do: an element stays if both containers hold it, or if the one that lacks it has not seen its dot. So a removed
/// element needs no tombstone. They are kept encoded, since most code only passes them on.
/// </remarks>
internal sealed class PackedElements
{
    /// <summary>The elements of a container that has none.</summary>
    public static readonly PackedElements None = new(default, 0, 0);

    /// <summary>Wraps bytes that a <see cref="PackedWriter"/> has written, or <see cref="ContainerCodec"/> has checked.</summary>
    public PackedElements(ReadOnlyMemory<byte> bytes, int count, ulong digest)
    {
        Bytes = bytes;
        Count = count;
        Digest = digest;
    }

    /// <summary>The encoded elements.</summary>
    public ReadOnlyMemory<byte> Bytes { get; }

    /// <summary>The number of elements.</summary>
    public int Count { get; }

    /// <summary>The XOR of each element's <see cref="PackedElement.Hash"/>.</summary>
    public ulong Digest { get; }

    /// <summary>True if there are no elements.</summary>
    public bool IsEmpty => Count == 0;

    /// <summary>Returns encoded elements with empty names and values, in memory of their own.</summary>
    public static PackedElements WithoutValues(ReadOnlySpan<byte> bytes)
    {
        var bare = new PackedWriter();
        foreach (var element in new PackedReader(bytes))
        {
            bare.Add(element with { Name = default, Value = default });
        }

        return bare.Finish();
    }

    /// <summary>
    /// True if merging a new write into a copy leaves exactly the write's elements, and the copy holds all of them that are older than
    /// the write. <paramref name="seen"/> and <paramref name="newest"/>: the write's context and dot.
    /// </summary>
    public static bool AreNext(ReadOnlySpan<byte> held, ReadOnlySpan<byte> written, in VersionView seen, in Dot newest)
    {
        for (var pair = new Pairs(held, written); pair.MoveNext(); )
        {
            if ((!pair.IsInRight && !seen.Covers(pair.Current.Dot)) || (!pair.IsInLeft && pair.Current.Dot != newest))
            {
                return false;
            }
        }

        return true;
    }

    /// <summary>Enumerates the elements, ascending by dot and number.</summary>
    public PackedReader GetEnumerator() => new(Bytes.Span);

    /// <summary>True if some element is of this write.</summary>
    public bool Has(in Dot dot)
    {
        foreach (var element in this)
        {
            if (element.Dot == dot)
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>True if both have the same dots and numbers.</summary>
    public bool IsSameAs(PackedElements other) => Digest == other.Digest && Survives(default, other, default) && Count == other.Count;

    /// <summary>True if <see cref="Merge"/> would neither add an element to these nor remove one.</summary>
    public bool Survives(VersionVector context, PackedElements other, VersionVector otherContext)
    {
        if (ReferenceEquals(this, other))
        {
            return true;
        }

        for (var pair = new Pairs(Bytes.Span, other.Bytes.Span); pair.MoveNext(); )
        {
            if (pair.Stays(context, otherContext) != pair.IsInLeft)
            {
                return false;
            }
        }

        return true;
    }

    /// <summary>Merges the elements of two containers, given their contexts. An element that both hold keeps its bytes from here.</summary>
    public PackedElements Merge(VersionVector context, PackedElements other, VersionVector otherContext)
    {
        if (Survives(context, other, otherContext))
        {
            return this;
        }

        var merged = new PackedWriter();
        for (var pair = new Pairs(Bytes.Span, other.Bytes.Span); pair.MoveNext(); )
        {
            if (pair.Stays(context, otherContext))
            {
                merged.Add(pair.Current);
            }
        }

        return merged.Finish();
    }

    // Walks two sorted lists together, and visits an element that is in both once.
    private ref struct Pairs(ReadOnlySpan<byte> left, ReadOnlySpan<byte> right)
    {
        private PackedReader _left = new(left);
        private PackedReader _right = new(right);
        private bool _hasLeft;
        private bool _hasRight;

        public bool IsInLeft { get; private set; } = true;

        public bool IsInRight { get; private set; } = true;

        public readonly PackedElement Current => IsInLeft ? _left.Current : _right.Current;

        public readonly bool Stays(VersionVector leftContext, VersionVector rightContext) =>
            (IsInLeft || !leftContext.Covers(Current.Dot)) && (IsInRight || !rightContext.Covers(Current.Dot));

        public bool MoveNext()
        {
            if (IsInLeft)
            {
                _hasLeft = _left.MoveNext();
            }

            if (IsInRight)
            {
                _hasRight = _right.MoveNext();
            }

            var order = _hasLeft && _hasRight ? _left.Current.CompareTo(_right.Current) : 0;
            IsInLeft = _hasLeft && order <= 0;
            IsInRight = _hasRight && order >= 0;
            return _hasLeft || _hasRight;
        }
    }
}
