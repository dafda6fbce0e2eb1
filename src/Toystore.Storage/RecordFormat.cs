using System.Runtime.CompilerServices;
using Toystore.Core;
using Toystore.Core.Healing;
using Toystore.Core.Versions;

namespace Toystore.Storage;

/// <summary>
/// The format of a stored container: the bytes of <see cref="ContainerCodec"/> in a frame whose checksum covers the place as well
/// (<c>docs/protocols/storage.md</c>). Callers who do not need the values can read the head of a large record alone.
/// </summary>
internal static class RecordFormat
{
    /// <summary>
    /// The largest length of a small record, in bytes. Such records are kept at hand in memory, and are read and written in batches. One
    /// with a head and a body (<see cref="LargeRecord"/>) is always longer.
    /// </summary>
    internal const int SmallBytesMax = LargeRecord.ValueBytesMin;

    private const byte Kind = 0xC1;

    /// <summary>Returns the record of a container: a <see cref="LargeRecord"/> if its values are large.</summary>
    public static byte[] Encode(StoreKey key, Container container, RecordFlags flags) =>
        LargeRecord.Suits(container) ? LargeRecord.Encode(key, container, flags) : EncodeUnsplit(key, container, flags);

    /// <summary>Returns the record of a container with its values in place. Allocates its array and nothing else.</summary>
    internal static byte[] EncodeUnsplit(StoreKey key, Container container, RecordFlags flags)
    {
        var record = GC.AllocateUninitializedArray<byte>(RecordFrame.HeaderLength + ContainerCodec.SizeOf(container));
        ContainerCodec.Write(container, record.AsSpan(RecordFrame.HeaderLength));
        RecordFrame.Seal(key, Kind, (byte)flags, record);
        return record;
    }

    /// <summary>Returns the length of the record of a plain container with a small value.</summary>
    internal static int LengthOf(in PlainContainer container) => RecordFrame.HeaderLength + ContainerCodec.SizeOf(container);

    /// <summary>Writes the record of a plain container with a small value, which fills <paramref name="record"/>.</summary>
    internal static void Encode(
        in StoreKey key,
        in PlainContainer container,
        ReadOnlySpan<byte> type,
        ReadOnlySpan<byte> value,
        Span<byte> record,
        ReadOnlySpan<byte> packed = default
    )
    {
        ContainerCodec.Write(container, type, value, record[RecordFrame.HeaderLength..], packed);
        RecordFrame.Seal(key, Kind, (byte)RecordFlags.None, record);
    }

    /// <summary>Returns the bytes of the container in a small record, as other nodes are sent it.</summary>
    internal static ReadOnlyMemory<byte> ContainerIn(ReadOnlyMemory<byte> record) => record[RecordFrame.HeaderLength..];

    /// <summary>
    /// Reads a record, or the head of a large one, as a plain container. Returns false if it is none, is damaged, or may lack something,
    /// and for a large record with packed elements.
    /// </summary>
    internal static bool TryDecodePlain(in StoreKey key, ReadOnlySpan<byte> record, out PlainContainer container)
    {
        Unsafe.SkipInit(out container);
        return TryOpen(key.Place, key.Key.Span, record, out var payload, out var flags)
            && flags == RecordFlags.None
            && PlainContainer.TryRead(record[payload], out container)
            && (record[0] == Kind || container.Packed.Length == 0);
    }

    /// <summary>
    /// Reads the dot of the last write, <c>default</c> if there is none, and the digest from the bytes of a record. Returns false for a
    /// record that <see cref="TryDecodeWithoutValues"/> would not read.
    /// </summary>
    internal static bool TryReadLast(in StoreKey key, ReadOnlySpan<byte> record, out Dot last, out ulong digest, out RecordFlags flags)
    {
        var version = default(WalkedVersion);
        digest = 0;
        var isSound =
            TryOpen(key.Place, key.Key.Span, record, out var payload, out flags)
            && LastWriteOfBytes.TryRead(record[payload], out version, out digest);
        last = version.Dot;
        return isSound;
    }

    /// <summary>
    /// Reads a record back; values are slices of <paramref name="record"/>. Returns false if the bytes are damaged, belong to another key,
    /// or were written by an unknown version. Such a record means "I do not know"; it must be counted, and healed from the other owners.
    /// </summary>
    public static bool TryDecode(StoreKey key, ReadOnlyMemory<byte> record, out Container container, out RecordFlags flags)
    {
        if (
            TryOpen(key.Place, key.Key.Span, record.Span, out var payload, out flags)
            && ContainerCodec.TryRead(record[payload], out container, out var consumed)
            && consumed == record[payload].Length
            && (record.Span[0] == Kind || LargeRecord.TryReadValues(record, ref container))
        )
        {
            return true;
        }

        container = Container.Empty;
        flags = RecordFlags.None;
        return false;
    }

    /// <summary>
    /// Reads a record as <see cref="TryDecode"/> does, but without the bytes of its values. The container can be compared and merged, but
    /// never stored. It keeps no reference to <paramref name="record"/>.
    /// </summary>
    public static bool TryDecodeWithoutValues(in StoreKey key, ReadOnlySpan<byte> record, out Container container, out RecordFlags flags)
    {
        if (
            TryOpen(key.Place, key.Key.Span, record, out var payload, out flags)
            && ContainerCodec.TryReadWithoutValues(record[payload], out container, out var consumed)
            && consumed == record[payload].Length
        )
        {
            return true;
        }

        container = Container.Empty;
        flags = RecordFlags.None;
        return false;
    }

    /// <summary>
    /// Finds the value that a reader sees where the last write wins, in the bytes of a record; null if it sees none. Returns false for a
    /// record that <see cref="TryDecode"/> would not read, a large one, one of a collection, and one that only looks absent because its
    /// last write hides a value. Allocates nothing. <paramref name="digest"/>: see <see cref="Container.Digest"/>.
    /// </summary>
    public static bool TryReadLastValue(
        in StoreKey key,
        ReadOnlySpan<byte> record,
        UnixTime now,
        out Range? value,
        out ulong digest,
        out RecordFlags flags
    )
    {
        value = null;
        digest = 0;
        if (
            !TryOpen(key.Place, key.Key.Span, record, out var payload, out flags)
            || record[0] != Kind
            || !LastWriteOfBytes.TryRead(record[payload], out var last, out digest)
            || last.MeetsCollection
            || (last.EarlierVisibleUntil > now.Milliseconds && !last.IsVisible(now))
        )
        {
            return false;
        }

        if (last.Dot != default && last.IsVisible(now))
        {
            value = (record.Length - last.ValueLength)..record.Length;
        }

        return true;
    }

    /// <summary>
    /// Reads the facts that a scan needs from a record's bytes alone. Returns false for a record that <see cref="TryDecodeWithoutValues"/>
    /// would not read. Allocates nothing.
    /// </summary>
    /// <param name="place">The place of the record.</param>
    /// <param name="key">The key of the record.</param>
    /// <param name="hash">The hash of the key (<see cref="StoreOrder.HashOf(ReadOnlySpan{byte})"/>).</param>
    /// <param name="record">The bytes of the record.</param>
    /// <param name="glance">The facts about its container.</param>
    /// <param name="flags">The flags of the record.</param>
    public static bool TryGlance(
        in StorePlace place,
        ReadOnlySpan<byte> key,
        KeyHash hash,
        ReadOnlySpan<byte> record,
        out RecordGlance glance,
        out RecordFlags flags
    )
    {
        glance = default;
        return TryOpen(place, key, record, out var payload, out flags) && RecordGlance.TryRead(hash, record[payload], out glance);
    }

    // Finds the container in a record, or in the head of a large one.
    private static bool TryOpen(
        in StorePlace place,
        ReadOnlySpan<byte> key,
        ReadOnlySpan<byte> record,
        out Range container,
        out RecordFlags flags
    )
    {
        var headLength = LargeRecord.HeadLengthOf(record);
        container = headLength > 0 ? LargeRecord.HeaderLength..headLength : RecordFrame.HeaderLength..;
        var opens =
            RecordFrame.TryOpen(
                place,
                key,
                headLength > 0 ? LargeRecord.Kind : Kind,
                headLength > 0 ? record[..headLength] : record,
                out var bits
            )
            && (bits & ~(byte)RecordFlags.Incomplete) == 0;
        flags = opens ? (RecordFlags)bits : RecordFlags.None;
        return opens;
    }
}

/// <summary>Facts about a record besides its container. Unknown bits make a record unreadable to this version.</summary>
[Flags]
internal enum RecordFlags : byte
{
    /// <summary>The holder knows everything that it ever acknowledged of this key.</summary>
    None = 0,

    /// <summary>
    /// The holder may not know everything that it acknowledged of this key. To a read this record means "I do not know", whatever it
    /// contains.
    /// </summary>
    Incomplete = 1,
}
