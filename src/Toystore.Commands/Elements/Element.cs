using System.Buffers;
using System.Buffers.Binary;
using System.IO.Hashing;
using Toystore.Core;
using Toystore.Core.Versions;

namespace Toystore.Commands;

/// <summary>
/// One element of a collection: a field with its value, a member, a member with its score, an item under its position. The name is what
/// two sides of a partition merge by; of two values under one name the last write wins. The bytes never change.
/// </summary>
/// <remarks>
/// A node holds millions of elements, so a small one is a single object: 40 bytes, followed by its name and its value. An array for those
/// would take 32 bytes more. The base class lets <see cref="Name"/> and <see cref="Value"/> point into the object; there is nothing to
/// dispose.
/// </remarks>
internal abstract partial class Element : MemoryManager<byte>
{
    private Origin? _origin;
    private HybridTime _writtenAt;

    /// <summary>The order of names, byte by byte.</summary>
    public static IComparer<Element> ByName { get; } = Comparer<Element>.Create(CompareNames);

    /// <summary>The order of a sorted set: by score, then by name.</summary>
    public static IComparer<Element> ByScore { get; } =
        Comparer<Element>.Create(static (x, y) => x.Score.CompareTo(y.Score) is not 0 and var order ? order : CompareNames(x, y));

    /// <summary>The order of a scan: by <see cref="Cursor"/>, then by name.</summary>
    public static IComparer<Element> ByCursor { get; } =
        Comparer<Element>.Create(static (x, y) => x.Cursor.CompareTo(y.Cursor) is not 0 and var order ? order : CompareNames(x, y));

    /// <summary>The name, which no other element of the collection has.</summary>
    public ReadOnlyMemory<byte> Name => CreateMemory(NameSpan.Length);

    /// <summary>The value; empty for the member of a set.</summary>
    public abstract ReadOnlyMemory<byte> Value { get; }

    /// <summary>The bytes of <see cref="Name"/>, by a shorter way.</summary>
    public abstract ReadOnlySpan<byte> NameSpan { get; }

    /// <summary>The expiry of a hash's field; null for never.</summary>
    public abstract UnixTime? ExpiresAt { get; }

    /// <summary>The memory that the element takes, in bytes.</summary>
    public abstract int HeapBytes { get; }

    /// <summary>The length of name and value together, in bytes.</summary>
    public int Length => GetSpan().Length;

    /// <summary>The score of a sorted set's member, whose value is <see cref="ValueOf"/> that.</summary>
    public double Score => BinaryPrimitives.ReadDoubleLittleEndian(GetSpan()[^sizeof(double)..]);

    /// <summary>The position in a scan (<see cref="ScanCursor"/>): 63 bits of a hash of the name, the same at every node.</summary>
    public ulong Cursor => XxHash3.HashToUInt64(NameSpan) >> 1;

    /// <summary>The sum of the stamps of the element's stored versions; 0 while it is not stored. Commands have no use for it.</summary>
    public ulong Stamp { get; set; }

    /// <summary>The dot of the stored version that shows; <c>default</c> if it is not known. Commands have no use for it.</summary>
    public Dot Dot
    {
        get => new(_origin?.Actor ?? default, _writtenAt);
        set
        {
            _origin = Origin.Of(value.Actor, EarlierDots);
            _writtenAt = value.Time;
        }
    }

    /// <summary>
    /// The dots of concurrent versions that do not show, and that a removal has to cover as well; null if there are none.
    /// </summary>
    public Dot[]? EarlierDots
    {
        get => _origin?.EarlierDots;
        set => _origin = Origin.Of(Dot.Actor, value);
    }

    /// <summary>Returns the value of a sorted set's member with this score.</summary>
    public static byte[] ValueOf(double score)
    {
        var value = new byte[sizeof(double)];
        BinaryPrimitives.WriteDoubleLittleEndian(value, score);
        return value;
    }

    private static int CompareNames(Element x, Element y) => x.NameSpan.SequenceCompareTo(y.NameSpan);

    // Few actors write all elements, and hardly any element has earlier dots. So elements share this part.
    private sealed record Origin(ActorId Actor, Dot[]? EarlierDots)
    {
        // Static, since an element does not know its node. A race or a collision only costs another object.
        private static readonly Origin?[] Recent = new Origin?[4096];

        public static Origin Of(ActorId actor, Dot[]? earlierDots)
        {
            if (earlierDots is not null)
            {
                return new Origin(actor, earlierDots);
            }

            var place = (uint)actor.GetHashCode() % Recent.Length;
            return Recent[place] is { } known && known.Actor == actor ? known : Recent[place] = new Origin(actor, null);
        }
    }
}
