using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;

namespace Toystore.Core.Versions;

/// <summary>
/// A container as nearly every key has it, with one live version at most and a short context, in a struct. It has the lengths of the value
/// and of its content type but not their bytes, no request id and no encoding. <c>default</c> is the container of an unknown key.
/// </summary>
/// <remarks>
/// A <see cref="Container"/> is four objects, and a write needs two containers at each owner. Batches of writes use this form instead,
/// from the bytes of one record to those of the next. Each operation gives what <see cref="Container"/> gives, or returns false.
/// </remarks>
internal struct PlainContainer : IContainerVisitor
{
    /// <summary>The largest number of entries in the context.</summary>
    public const int EntriesMax = 8;

    private EntryBuffer _entries;
    private Dot _dot;
    private int _count;
    private int _versions;

    /// <summary>The floor of the context.</summary>
    public HybridTime Floor { get; private set; }

    /// <summary>The dot of the live version; <c>default</c> if there is none.</summary>
    public readonly Dot Dot => _dot;

    /// <summary>The kind of the live version.</summary>
    public ValueKind Kind { get; private set; }

    /// <summary>The expiry of the live version; null for never.</summary>
    public UnixTime? ExpiresAt { get; private set; }

    /// <summary>The length of the live version's value, whose bytes end the encoded container.</summary>
    public int ValueLength { get; private set; }

    /// <summary>The length of the live version's content type as it is encoded, with the byte for its length; 0 if it has none.</summary>
    public int TypeLength { get; private set; }

    /// <summary>The packed elements in the bytes that the live version was read from.</summary>
    public PackedRange Packed { get; private set; }

    /// <summary>True if a version is live.</summary>
    public readonly bool HasVersion => _versions == 1;

    /// <summary>The context and the live dot.</summary>
    [UnscopedRef]
    public readonly VersionView View =>
        new(Floor, ((ReadOnlySpan<Dot>)_entries)[.._count], HasVersion ? new ReadOnlySpan<Dot>(in _dot) : default);

    /// <summary>Reads a container that takes up all of <paramref name="bytes"/>. False if they are unsound, or it is not plain.</summary>
    public static bool TryRead(ReadOnlySpan<byte> bytes, out PlainContainer container)
    {
        container = default;
        var isSound = ContainerCodec.TryWalkAll(bytes, ref container, out var packed);
        container.Packed = packed;
        return isSound && container is { _count: <= EntriesMax, _versions: <= 1 };
    }

    /// <summary>Converts a container. False if it is not plain, or has packed elements.</summary>
    public static bool TryFrom(Container whole, out PlainContainer container)
    {
        container = default;
        if (whole.Siblings.Length > 1 || !whole.Packed.IsEmpty || !whole.Context.Entries.TryCopyTo(container._entries))
        {
            return false;
        }

        container.Floor = whole.Context.Floor;
        container._count = whole.Context.Entries.Length;
        if (whole.LastWrite is { } version)
        {
            container.Hold(
                version.Dot,
                version.Kind,
                version.ExpiresAt,
                version.Value.Length,
                ContainerCodec.SizeOfType(version.ContentType)
            );
        }

        return true;
    }

    /// <summary>Adds the knowledge of a slot's floor, as <see cref="Container.Under"/> does.</summary>
    public void Under(HybridTime floor)
    {
        if (floor <= Floor)
        {
            return;
        }

        var kept = 0;
        for (var index = 0; index < _count; index++)
        {
            if (_entries[index].Time > floor)
            {
                _entries[kept++] = _entries[index];
            }
        }

        Floor = floor;
        _count = kept;
    }

    /// <summary>Extends the context by a dot. False, with nothing changed, if it has no room for the actor.</summary>
    public bool TryCover(in Dot dot)
    {
        if (dot.Time <= Floor)
        {
            return true;
        }

        var at = 0;
        while (at < _count && _entries[at].Actor.CompareTo(dot.Actor) < 0)
        {
            at++;
        }

        if (at < _count && _entries[at].Actor == dot.Actor)
        {
            if (dot.Time > _entries[at].Time)
            {
                _entries[at] = dot;
            }

            return true;
        }

        if (_count == EntriesMax)
        {
            return false;
        }

        for (var index = _count++; index > at; index--)
        {
            _entries[index] = _entries[index - 1];
        }

        _entries[at] = dot;
        return true;
    }

    /// <summary>Extends the context by another. False if they are too long together; this container is of no use then.</summary>
    public bool TryCover(in VersionView seen)
    {
        Under(seen.Floor);
        foreach (ref readonly var entry in seen.Entries)
        {
            if (!TryCover(entry))
            {
                return false;
            }
        }

        return true;
    }

    /// <summary>
    /// Merges a container whose version is new here and replaces this one's, as <see cref="Container.Merge"/> does. False for any other
    /// container, or if the contexts together are too long; this one is of no use then. If either has packed elements, the caller has to
    /// check <see cref="PackedElements.AreNext"/>.
    /// </summary>
    public bool TryMerge(in PlainContainer newer)
    {
        var theirs = newer.View;
        if (!newer.HasVersion || View.Covers(newer._dot) || (HasVersion && !theirs.Covers(_dot)))
        {
            return false;
        }

        if (!TryCover(theirs))
        {
            return false;
        }

        Hold(newer._dot, newer.Kind, newer.ExpiresAt, newer.ValueLength, newer.TypeLength);
        Packed = newer.Packed;
        return true;
    }

    void IContainerVisitor.Begin(HybridTime floor, int entries, int versions)
    {
        Floor = floor;
        _count = entries;
        _versions = versions;
    }

    void IContainerVisitor.See(int entry, Dot seen) => _entries[Math.Min(entry, EntriesMax - 1)] = seen; // TryRead refuses more

    void IContainerVisitor.Live(in WalkedVersion version)
    {
        _dot = version.Dot;
        Kind = version.Kind;
        ExpiresAt = version.ExpiresAt;
        ValueLength = version.ValueLength;
        TypeLength = version.TypeLength;
    }

    private void Hold(in Dot dot, ValueKind kind, UnixTime? expiresAt, int valueLength, int typeLength)
    {
        _versions = 1;
        _dot = dot;
        Kind = kind;
        ExpiresAt = expiresAt;
        ValueLength = valueLength;
        TypeLength = typeLength;
    }

    [InlineArray(EntriesMax)]
    private struct EntryBuffer
    {
        private Dot _first;
    }
}
