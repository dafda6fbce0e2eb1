using System.Buffers.Binary;
using System.Text.Unicode;

namespace Toystore.Core.Versions;

// Reads a container in place, without creating one: for scans that need the dots of a million containers.
internal static partial class ContainerCodec
{
    /// <summary>
    /// Reads a container that takes up all of <paramref name="bytes"/>, and shows its dots to <paramref name="visitor"/>. False for bytes
    /// that <see cref="TryRead"/> would refuse, or would not read to the end; by then the visitor may have seen some of them. Allocates
    /// nothing. <paramref name="packed"/>: the packed elements, which the visitor is not shown.
    /// </summary>
    internal static bool TryWalkAll<TVisitor>(ReadOnlySpan<byte> bytes, ref TVisitor visitor, out PackedRange packed)
        where TVisitor : struct, IContainerVisitor, allows ref struct
    {
        packed = default;
        if (
            !TryReadHead(bytes, out var at, out var floor)
            || !TryReadVarint(bytes, ref at, out var actors)
            || actors > (bytes.Length - at) / ActorBytes
        )
        {
            return false;
        }

        var table = bytes.Slice(at, actors * ActorBytes);
        at += table.Length;
        if (
            !IsTable(table, floor)
            || !TryFindPacked(bytes, table, floor, ref at, out packed)
            || !TryReadVarint(bytes, ref at, out var count)
            || count > (bytes.Length - at) / SiblingBytesMin
        )
        {
            return false;
        }

        visitor.Begin(floor, actors, count);
        for (var i = 0; i < actors; i++)
        {
            visitor.See(i, ReadDot(table[(i * ActorBytes)..]));
        }

        var last = default(Dot);
        for (var i = 0; i < count; i++)
        {
            if (!TryWalkSibling(bytes, table, floor, ref at, out var version) || (i > 0 && last.CompareTo(version.Dot) >= 0))
            {
                return false;
            }

            last = version.Dot;
            visitor.Live(version);
        }

        return at == bytes.Length;
    }

    private static bool TryFindPacked(
        ReadOnlySpan<byte> bytes,
        ReadOnlySpan<byte> table,
        HybridTime floor,
        ref int at,
        out PackedRange packed
    )
    {
        packed = default;
        if (bytes[0] <= WithFloor)
        {
            return true;
        }

        if (!TryReadVarint(bytes, ref at, out var length) || length == 0 || length > bytes.Length - at)
        {
            return false;
        }

        var reader = new PackedReader(bytes.Slice(at, length));
        var count = 0;
        var digest = 0UL;
        for (var last = reader.Current; reader.MoveNext(); last = reader.Current)
        {
            var dot = reader.Current.Dot;
            if (!reader.IsSoundAfter(last) || (dot != last.Dot && dot.Time > floor && dot.Time > ReadingOf(table, dot.Actor)))
            {
                return false;
            }

            count++;
            digest ^= reader.Current.Hash;
        }

        packed = new PackedRange(at, length, count, digest);
        at += length;
        return reader.IsWhole;
    }

    private static bool TryWalkSibling(
        ReadOnlySpan<byte> bytes,
        ReadOnlySpan<byte> table,
        HybridTime floor,
        ref int at,
        out WalkedVersion version
    )
    {
        version = default;
        var actors = table.Length / ActorBytes;
        if (!TryReadVarint(bytes, ref at, out var index) || index > actors || bytes.Length - at < 10 + (index == actors ? ActorIdBytes : 0))
        {
            return false;
        }

        var seen = index < actors ? ReadDot(table[(index * ActorBytes)..]) : new Dot(ReadActor(bytes[at..]), floor);
        at += index < actors ? 0 : ActorIdBytes;
        var time = new HybridTime(BinaryPrimitives.ReadUInt64LittleEndian(bytes[at..]));
        var kind = (ValueKind)bytes[at + 8];
        var has = bytes[at + 9];
        at += 10;
        if (
            time.Value == 0
            || time > seen.Time
            || kind > ValueKind.Counter
            || has > HasAll
            || (index == actors && ReadingOf(table, seen.Actor) != default)
        )
        {
            return false;
        }

        UnixTime? expiry = null;
        if ((has & HasExpiry) != 0)
        {
            if (bytes.Length - at < 8)
            {
                return false;
            }

            expiry = new UnixTime(BinaryPrimitives.ReadInt64LittleEndian(bytes[at..]));
            at += 8;
        }

        var typeLength = 0;
        if ((has & HasContentType) != 0)
        {
            if (bytes.Length - at < 1 || bytes.Length - at - 1 < bytes[at] || !Utf8.IsValid(bytes.Slice(at + 1, bytes[at])))
            {
                return false;
            }

            typeLength = 1 + bytes[at];
            at += typeLength;
        }

        if ((has & HasRequestId) != 0)
        {
            if (bytes.Length - at < 16)
            {
                return false;
            }

            at += 16;
        }

        if ((has & HasContentEncoding) != 0)
        {
            if (!IsEncoding(bytes[at..]))
            {
                return false;
            }

            at += 1 + bytes[at];
        }

        if (
            !TryReadVarint(bytes, ref at, out var length)
            || length > bytes.Length - at
            || (kind == ValueKind.Tombstone && (length > 0 || (has & (HasContentType | HasContentEncoding)) != 0))
        )
        {
            return false;
        }

        at += length;
        version = new WalkedVersion(new Dot(seen.Actor, time), index, kind, expiry) { ValueLength = length, TypeLength = typeLength };
        return true;
    }

    private static Dot ReadDot(ReadOnlySpan<byte> from) =>
        new(ReadActor(from), new HybridTime(BinaryPrimitives.ReadUInt64LittleEndian(from[ActorIdBytes..])));

    private static bool IsTable(ReadOnlySpan<byte> table, HybridTime floor)
    {
        var last = default(ActorId);
        for (var at = 0; at < table.Length; at += ActorBytes)
        {
            var entry = ReadDot(table[at..]);
            if (entry.Time <= floor || (at > 0 && last.CompareTo(entry.Actor) >= 0))
            {
                return false;
            }

            last = entry.Actor;
        }

        return true;
    }

    // Returns 0 if the table does not list the actor.
    private static HybridTime ReadingOf(ReadOnlySpan<byte> table, ActorId actor)
    {
        for (var at = 0; at < table.Length; at += ActorBytes)
        {
            if (ReadActor(table[at..]) == actor)
            {
                return ReadDot(table[at..]).Time;
            }
        }

        return default;
    }
}

/// <summary>The place of the <see cref="PackedElements"/> in an encoded container, with their count and digest.</summary>
internal readonly record struct PackedRange(int Start, int Length, int Count, ulong Digest)
{
    /// <summary>Returns the encoded elements, given the bytes of the container.</summary>
    public ReadOnlySpan<byte> In(ReadOnlySpan<byte> container) => container.Slice(Start, Length);
}

/// <summary>Computes <see cref="Container.Digest"/> from the bytes of a container.</summary>
internal struct DigestOfBytes : IContainerVisitor
{
    private ulong _digest;

    /// <summary>
    /// Reads a container that takes up all of <paramref name="bytes"/>. False for bytes that <see cref="ContainerCodec.TryRead"/> would
    /// refuse.
    /// </summary>
    public static bool TryRead(ReadOnlySpan<byte> bytes, out ulong digest)
    {
        var visitor = default(DigestOfBytes);
        var isWhole = ContainerCodec.TryWalkAll(bytes, ref visitor, out var packed);
        digest = visitor._digest ^ packed.Digest;
        return isWhole;
    }

    readonly void IContainerVisitor.Begin(HybridTime floor, int entries, int versions) { }

    readonly void IContainerVisitor.See(int entry, Dot seen) { }

    void IContainerVisitor.Live(in WalkedVersion version) => _digest ^= DotHash.Of(version.Dot);
}

/// <summary>A live version of a container, as <see cref="ContainerCodec.TryWalkAll"/> shows it.</summary>
/// <param name="Dot">The name of the write.</param>
/// <param name="Entry">The position of the actor among the context's entries; the number of entries if it has none.</param>
/// <param name="Kind">The kind of value.</param>
/// <param name="ExpiresAt">The moment of expiry; null for never.</param>
internal readonly record struct WalkedVersion(Dot Dot, int Entry, ValueKind Kind, UnixTime? ExpiresAt)
{
    /// <summary>The length of the value, whose bytes come last of the version's.</summary>
    public int ValueLength { get; init; }

    /// <inheritdoc cref="PlainContainer.TypeLength"/>
    internal int TypeLength { get; init; }

    /// <summary>True for a last write if it, or a version before it, belongs to a collection or is a counter.</summary>
    internal bool MeetsCollection { get; init; }

    /// <summary>For a last write, the Unix time in milliseconds until which a version before it is visible; 0 if none is.</summary>
    internal long EarlierVisibleUntil { get; init; }

    /// <summary>True if readers see the version at this time: it is no tombstone, and has not expired.</summary>
    public bool IsVisible(UnixTime now) => Kind != ValueKind.Tombstone && !(ExpiresAt is { } at && at <= now);
}

/// <summary>Finds the last write (<see cref="Container.LastWrite"/>) in the bytes of a container, and computes its digest.</summary>
internal struct LastWriteOfBytes : IContainerVisitor
{
    private WalkedVersion _last;
    private ulong _digest;

    /// <summary>
    /// Reads a container that takes up all of <paramref name="bytes"/>; its last bytes are the value of the last write. <c>default</c> if
    /// nothing is live. <paramref name="digest"/>: see <see cref="Container.Digest"/>. False for bytes that
    /// <see cref="ContainerCodec.TryRead"/> would refuse.
    /// </summary>
    public static bool TryRead(ReadOnlySpan<byte> bytes, out WalkedVersion last, out ulong digest)
    {
        var visitor = default(LastWriteOfBytes);
        var isWhole = ContainerCodec.TryWalkAll(bytes, ref visitor, out var packed);
        last = visitor._last;
        digest = visitor._digest ^ packed.Digest;
        return isWhole;
    }

    readonly void IContainerVisitor.Begin(HybridTime floor, int entries, int versions) { }

    readonly void IContainerVisitor.See(int entry, Dot seen) { }

    void IContainerVisitor.Live(in WalkedVersion version)
    {
        // Versions come in ascending order.
        var visibleUntil = _last.Dot == default || _last.Kind == ValueKind.Tombstone ? 0 : _last.ExpiresAt?.Milliseconds ?? long.MaxValue;
        _last = version with
        {
            MeetsCollection = _last.MeetsCollection || version.Kind > ValueKind.Tombstone,
            EarlierVisibleUntil = Math.Max(_last.EarlierVisibleUntil, visibleUntil),
        };
        _digest ^= DotHash.Of(version.Dot);
    }
}

/// <summary>Receives the parts of a container, in the order of its bytes.</summary>
internal interface IContainerVisitor
{
    /// <summary>Receives the floor of the context, and the numbers of entries and versions. Called first.</summary>
    void Begin(HybridTime floor, int entries, int versions);

    /// <summary>Receives one entry of the context. Called for each of them, after <c>Begin</c>.</summary>
    void See(int entry, Dot seen);

    /// <summary>Receives one live version. Called for each of them, after all entries.</summary>
    void Live(in WalkedVersion version);
}
