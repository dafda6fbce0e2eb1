using Toystore.Commands;
using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Core.Versions;
using Toystore.Node.Collections;

namespace Toystore.Node.Running;

/// <summary>A key that is open in a <see cref="Keyspace"/>, with the record and the element records that it was read from.</summary>
internal sealed class StoredKey : OpenKey
{
    private StoredKey(Key key, KeyContent found, KeyReading reading)
        : base(key, found)
    {
        Record = reading.Record;
        Transient = reading.Transient;

        // One owner alone cannot say that a key does not exist.
        var isAbsent = found.String is null && found.Collection is not { Count: > 0 };
        Certainty = isAbsent && reading.Certainty == Certainty.Stale ? Certainty.Alone : reading.Certainty;
    }

    /// <summary>The record of the key, which a write replaces.</summary>
    public Container Record { get; }

    /// <summary>The degree to which the key is known.</summary>
    public Certainty Certainty { get; }

    /// <inheritdoc cref="KeyReading.Transient"/>
    public WriteOutcome.NotDone? Transient { get; }

    /// <summary>The head in the record, expired or not; null if there is none.</summary>
    public CollectionHead? Head { get; private init; }

    /// <summary>The cached collection of that head; null if it has no element records.</summary>
    public CachedCollection? Cached { get; private init; }

    /// <summary>The packed elements of <see cref="Cached"/> when the key was opened.</summary>
    public PackedOverlay Overlay { get; private init; } = PackedOverlay.None;

    /// <summary>
    /// For each element name that has changed, the element that was stored before, or null if it is new. Null if none has.
    /// </summary>
    public Dictionary<Element, Element?>? Replaced { get; set; }

    /// <summary>Returns a key without a collection. It may not exist.</summary>
    public static StoredKey OfString(Key key, KeyReading reading, UnixTime now)
    {
        var record = reading.Record;
        var value = Presentation.OneValue(record, now);
        return new StoredKey(key, new KeyContent(value), reading)
        {
            Version = VersionOf(record, value is not null, 0),
            IsUnread = reading.Certainty < Certainty.Sloppy,
            HasHiddenValue = value is null && Presentation.Values(record, ConflictPolicy.Siblings, now).Length > 0,
        };
    }

    /// <summary>Returns a key with the head of a collection, which may have expired.</summary>
    public static StoredKey OfCollection(
        Key key,
        KeyReading reading,
        CollectionHead head,
        Collection collection,
        CachedCollection? cached,
        UnixTime now
    )
    {
        var record = reading.Record;
        var isAlive = head.IsAlive(now);
        var digest = cached?.Digest ?? 0;
        var isUntidy = collection is { Count: 0 } or { ExpiredCount: > 0 };

        // An expired head is never swept while an earlier one without an expiry stands beside it.
        var isUnsettled = isAlive ? head.ConfirmedDigest != digest || isUntidy : record.Siblings.Length > 1;
        return new StoredKey(key, isAlive ? new KeyContent(collection, head.ExpiresAt?.ToDateTimeOffset()) : default, reading)
        {
            Head = head,
            Cached = cached,
            Overlay = cached?.Packed ?? PackedOverlay.None,
            IsPartial = cached is { CompleteAtHeadDigest: null },
            IsUnread = !isAlive && reading.Certainty < Certainty.Sloppy,
            HasHiddenValue = !isAlive && record.Has(ValueKind.Bytes),
            Version = VersionOf(record, isAlive, digest + (ulong)collection.ExpiredCount),
            IsUnsettled = isUnsettled && CollectionHead.WithoutOutdatedRepairs(record) is null, // a new head would replace a later string
        };
    }

    // The version that WATCH compares. It changes when a tombstone or an expired value is swept. To avoid that, both would have to count as
    // no record at all, which would hide that a key was written and deleted in between.
    private static long VersionOf(Container record, bool exists, ulong elements) => (long)(record.Digest + elements + (exists ? 1UL : 0));
}

/// <summary>The record of a key, and how it was read.</summary>
/// <param name="Record">The record.</param>
/// <param name="Certainty">The strength of the read.</param>
/// <param name="Transient">The reason why there was no strict quorum, if a retry may get one.</param>
internal readonly record struct KeyReading(Container Record, Certainty Certainty, WriteOutcome.NotDone? Transient = null);

/// <summary>The strength of the read that has opened a key, from the weakest to the strongest. The values are compared by order.</summary>
internal enum Certainty
{
    /// <summary>Read from this node's copy, which may lack anything: enough for a write that merges.</summary>
    Alone,

    /// <summary>Read from this node's copy, as an owner that has content for the key: enough for a read that may be stale.</summary>
    Stale,

    /// <summary>Read from a quorum that may lack the log's last writes: enough for a stale read, even if the key is absent.</summary>
    Lagging,

    /// <summary>Read from R members, stand-ins included, and last written without the log: enough for a read.</summary>
    Sloppy,

    /// <summary>Read by the log's leader, or like <see cref="Sloppy"/> from a majority of the owners.</summary>
    Strict,
}
