using Toystore.Commands;
using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Core.Versions;
using Toystore.Node.Collections;

namespace Toystore.Node.Running;

/// <summary>A key in the leader's memory. Once its record is loaded, it has every write that the log has.</summary>
internal sealed class HotKey(Key key)
{
    private const int OverheadBytes = 400;

    private CollectionHead? _head;
    private Collection? _packed; // the elements of a collection that has no element records

    /// <summary>The key.</summary>
    public Key Key { get; } = Key.From(key.Span.ToArray()); // the bytes of a request may be part of a large frame

    /// <summary>The slot of the key.</summary>
    public Slot Slot { get; } = Slot.Of(key);

    /// <summary>The number of the slot's handovers when the key came into memory. After another, the key is void.</summary>
    public long Handovers { get; init; }

    /// <summary>The record under the key. Until <see cref="HasRecord"/>, only the versions that have come from outside the log.</summary>
    public Container Record { get; private set; } = Container.Empty;

    /// <summary>True once an owner's copy has been merged into <see cref="Record"/>.</summary>
    public bool HasRecord { get; set; }

    /// <summary>The collection, if it has element records; null if it has none, or they are not in memory.</summary>
    public CachedCollection? Elements { get; set; }

    /// <summary>True if an operation waits to use the collection, which then stays even if the cache has evicted it.</summary>
    public bool IsAwaited { get; set; }

    /// <summary>The reason why operations have to wait for the key, if any.</summary>
    public HotKeyState State { get; set; }

    /// <summary>The error of the last load, while it is <see cref="HotKeyState.Failed"/>.</summary>
    public Reply? Failure { get; set; }

    /// <summary>The number of the slot's seal that has the key's last effect; 0 if it has had none since it was loaded.</summary>
    public long Number { get; set; }

    /// <summary>The index of the entry with that effect.</summary>
    public long Index { get; set; }

    /// <summary>The timestamp of the last use.</summary>
    public long UsedAt { get; set; }

    /// <summary>The memory that the key takes apart from element records, in bytes.</summary>
    public long Bytes { get; private set; } = OverheadBytes;

    /// <summary>Returns the head of the key's collection, expired or not; null if it has none.</summary>
    public CollectionHead? HeadAt(UnixTime now) =>
        Record.Siblings is [var only] ? _head ??= CollectionHead.Read(only) : CollectionHead.Of(Record, now);

    /// <summary>True if memory has all that an operation needs.</summary>
    public bool IsLoadedAt(UnixTime now) =>
        HasRecord
        && (HeadAt(now) is not { HasRecords: true } head || (Elements is { IsLoaded: true, HasArrivals: false } && Elements.Suits(head)));

    /// <summary>Replaces the record. <paramref name="packed"/>: its packed elements, if the caller has them decoded.</summary>
    public void Take(Container record, Collection? packed = null)
    {
        Record = record;
        _head = null;
        _packed = packed;
        Bytes = OverheadBytes + (2 * record.Packed.Bytes.Length);
        foreach (var version in record.Siblings)
        {
            Bytes += version.Value.Length;
        }
    }

    /// <summary>Returns the loaded key as commands find it.</summary>
    public StoredKey Open(UnixTime now)
    {
        var reading = new KeyReading(Record, Certainty.Strict);
        if (HeadAt(now) is not { } head)
        {
            return StoredKey.OfString(Key, reading, now);
        }

        var cached = head.HasRecords ? Elements : null;
        cached?.ShowPacked(Record.Packed, head);
        cached?.Collection.HideExpired(now);

        // Which generations of concurrent heads show depends on the time.
        var collection = cached?.Collection ?? (Record.Siblings.Length > 1 ? head.Unpack(Record) : _packed ??= head.Unpack(Record));
        return StoredKey.OfCollection(Key, reading, head, collection, cached, now);
    }
}

/// <summary>The reasons why operations have to wait for a <see cref="HotKey"/>.</summary>
internal enum HotKeyState : byte
{
    /// <summary>None, if it is loaded.</summary>
    Idle,

    /// <summary>An owner is being asked for its record or its elements.</summary>
    Loading,

    /// <summary>No owner has answered. The operations that wait for the key get the error, and later ones try again.</summary>
    Failed,

    /// <summary>A long operation has the key on another thread.</summary>
    Lent,
}
