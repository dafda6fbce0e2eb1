using System.Runtime.CompilerServices;

namespace Toystore.Core.Quorum;

/// <summary>A set of owners of a slot, as positions in its owner list.</summary>
internal record struct OwnerSet
{
    /// <summary>The largest number of owners of a slot (N).</summary>
    public const int OwnersMax = 16;

    /// <summary>The largest number of positions: a slot that moves has both its old and its new owners.</summary>
    public const int PositionsMax = 2 * OwnersMax;

    private uint _bits;

    /// <summary>The number of owners in the set.</summary>
    public readonly int Count => System.Numerics.BitOperations.PopCount(_bits);

    /// <summary>True if this owner is in the set.</summary>
    public readonly bool Has(int owner) => (_bits & (1u << owner)) != 0;

    /// <summary>Returns the position of an owner in the set, counting from 0 at the lowest; -1 if the set has too few.</summary>
    internal readonly int Nth(int index)
    {
        for (var owner = 0; owner < PositionsMax; owner++)
        {
            if (Has(owner) && index-- == 0)
            {
                return owner;
            }
        }

        return -1;
    }

    /// <summary>Adds an owner.</summary>
    public void Add(int owner) => _bits |= 1u << owner;

    /// <summary>Removes an owner.</summary>
    public void Remove(int owner) => _bits &= ~(1u << owner);

    /// <summary>Returns the set of a single owner.</summary>
    internal static OwnerSet Of(int owner) => new() { _bits = 1u << owner };

    /// <summary>Returns the owners at positions 0 to <paramref name="count"/> - 1.</summary>
    public static OwnerSet First(int count) => new() { _bits = (uint)((1UL << count) - 1) };

    /// <summary>Returns the owners in either set.</summary>
    public static OwnerSet operator |(OwnerSet left, OwnerSet right) => new() { _bits = left._bits | right._bits };

    /// <summary>Returns the owners in both sets.</summary>
    public static OwnerSet operator &(OwnerSet left, OwnerSet right) => new() { _bits = left._bits & right._bits };

    /// <summary>Returns the owners in <paramref name="left"/> that are not in <paramref name="right"/>.</summary>
    public static OwnerSet operator -(OwnerSet left, OwnerSet right) => new() { _bits = left._bits & ~right._bits };
}

/// <summary>A value for each owner. Up to four are stored inline, which is enough for nearly all clusters.</summary>
internal struct PerOwner<T>
{
    private Few _few;
    private T[]? _more;

    public T this[int owner]
    {
        readonly get => owner < Few.Count ? _few[owner] : _more![owner - Few.Count];
        set
        {
            if (owner < Few.Count)
            {
                _few[owner] = value;
                return;
            }

            _more ??= new T[OwnerSet.OwnersMax - Few.Count];
            _more[owner - Few.Count] = value;
        }
    }

    [InlineArray(Count)]
    private struct Few
    {
        public const int Count = 4;

        private T _first;
    }
}
