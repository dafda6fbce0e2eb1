using Toystore.Core;
using Toystore.Core.Bytes;
using Toystore.Core.Healing;
using Toystore.Core.Placement;
using Toystore.Core.Versions;
using Toystore.Node.Copies;
using Toystore.Storage;

namespace Toystore.Node.Eviction;

/// <summary>The state of one of this node's records, as far as a cache needs it.</summary>
/// <param name="Key">The key of the record: a client's key, or that of an element.</param>
/// <param name="Bytes">The length of the key and the record; 0 if the record has no value.</param>
/// <param name="Written">The time of its last write.</param>
/// <param name="ExpiresAt">The time from which a client's key shows nothing. One with siblings counts until it is swept.</param>
/// <param name="HasHead">True for the head of a collection.</param>
internal readonly record struct CacheRecord(Key Key, long Bytes, UnixTime Written, UnixTime ExpiresAt, bool HasHead)
{
    /// <summary>
    /// The expiry of the hash field that a scan has found; <c>default</c> for none. If its value was omitted, the time of its write.
    /// </summary>
    public UnixTime FieldDueAt { get; init; }

    /// <summary>Describes a record that has just been written.</summary>
    public static CacheRecord Of(in AppliedChange change) =>
        new(
            change.Key,
            change.Bytes == 0 ? 0 : change.Key.Length + change.Bytes,
            change.Dot.Time.Physical,
            change.HasSiblings ? ShownKeys.Never : change.Shows,
            change.HasHead
        );

    /// <summary>Describes a record that the store shows; null if it is damaged or has no value.</summary>
    public static CacheRecord? Of(in StoreKey place, ReadOnlySpan<byte> bytes)
    {
        if (
            !RecordFormat.TryDecodeWithoutValues(place, bytes, out var container, out _)
            || container is not { IsTombstone: false, LastWrite: { } last }
        )
        {
            return null;
        }

        var length = (long)place.Key.Length + bytes.Length + LargeRecord.MissingLengthOf(bytes);
        var expiresAt = container.Siblings.Length > 1 ? null : last.ExpiresAt;
        return new CacheRecord(place.Key, length, last.Dot.Time.Physical, expiresAt ?? ShownKeys.Never, container.Has(ValueKind.Collection))
        {
            FieldDueAt =
                last.ContentType == ExpiringFields.ContentType && last.Kind == ValueKind.Element
                    ? ExpiryIn(place, bytes) ?? last.Dot.Time.Physical
                    : default,
        };
    }

    /// <summary>Finds the client's key that a record belongs to. False for a record of the node's own, such as a receipt.</summary>
    public static bool TryGetClientKey(Key record, out Key key)
    {
        key = record;
        return !ElementKeys.Has(record.Span) || ElementKeys.TryGetCollection(record, out key);
    }

    private static UnixTime? ExpiryIn(in StoreKey place, ReadOnlySpan<byte> bytes) =>
        RecordFormat.TryDecode(place, bytes.ToArray(), out var container, out _) ? ExpiringFields.ExpiryOf(container) : null;
}

/// <summary>The slot of a key and 50 bits of its hash. Two keys with one id only blur a size or an age.</summary>
internal readonly record struct KeyId(ulong Value)
{
    private const int HashBits = 50;

    /// <summary>The slot of the key.</summary>
    public Slot Slot => new((ushort)(Value >> HashBits));

    /// <summary>Returns the id of a key.</summary>
    public static KeyId Of(Key key) => Of(Databases.Of(key.Span), Databases.NameOf(key.Span));

    /// <summary>Returns the id of a name in a database.</summary>
    public static KeyId Of(int database, ReadOnlySpan<byte> name) =>
        new(((ulong)Slot.Of(name).Index << HashBits) | (SplitMix.Mix(StoreOrder.HashOf(name).Value + (ulong)database) >> (64 - HashBits)));
}
