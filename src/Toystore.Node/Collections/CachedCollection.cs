using System.Collections.Immutable;
using Toystore.Commands;
using Toystore.Core;
using Toystore.Core.Versions;
using Toystore.Node.Cluster;

namespace Toystore.Node.Collections;

/// <summary>
/// A collection in the memory of the node that runs its commands, with the state that tells whether it still matches the stored collection.
/// Only the operation that has it open, or its one <see cref="Loading"/>, touches it; <see cref="NoteArrival"/> is for any thread.
/// </summary>
/// <remarks>
/// An <em>arrival</em> is an element record that has changed on this node's disk, but not through a command that ran here, so it has to be
/// read again. The collection is <em>whole</em> if it lacks no element of its <see cref="CollectionHead"/>.
/// </remarks>
/// <param name="key">The key of the collection.</param>
/// <param name="generations">The generations whose element records it has.</param>
/// <param name="collection">The elements.</param>
/// <param name="since">The number of the topology in which the slot last changed. Records may have been dropped under a later one.</param>
internal sealed class CachedCollection(Key key, ulong[] generations, Collection collection, ulong since)
{
    private const int ArrivalsMin = 4096;
    private const int ElementsOfArrival = 8; // a load reads about so many elements in the time of one quorum read
    private const int BytesOfEntry = 760;

    private ImmutableSortedSet<Key> _arrivals = [];
    private Dictionary<Key, Element>? _hashed; // the elements whose names are not in the keys of their records

    /// <summary>The key of the collection.</summary>
    public Key Key { get; } = Key.From(key.Span.ToArray()); // the bytes of a request may be part of a large frame

    /// <summary>The generations whose element records it has.</summary>
    public ulong[] Generations => generations;

    /// <summary>The view in which it was loaded and changed. The voters may lack the changes of a region (regions.md, rule 3).</summary>
    public OwnerView View { get; init; }

    /// <summary>The elements.</summary>
    public Collection Collection => collection;

    /// <summary>The records of the elements.</summary>
    public ElementRecords Records { get; } = new(key);

    /// <summary>The packed elements in <see cref="Collection"/>. There are none while records are being loaded.</summary>
    public PackedOverlay Packed { get; set; } = PackedOverlay.None;

    /// <summary>An estimate of the memory that all of it takes, in bytes.</summary>
    public long Memory => BytesOfEntry + (2 * Key.Length) + collection.Memory;

    /// <summary>The sum of the stamps of the element records.</summary>
    public ulong Digest { get; private set; }

    /// <summary>The digest of the head's record under which nothing was missing here; null if something may be.</summary>
    public ulong? CompleteAtHeadDigest { get; set; }

    /// <summary>True if a load has run out of memory. The next operation reports that, and evicts the collection.</summary>
    public bool LacksMemory { get; set; }

    /// <summary>
    /// The reading up to which elements may still arrive that no head accounts for (<see cref="CollectionHead.AwaitsUntil"/>).
    /// </summary>
    public HybridTime AwaitsUntil { get; set; }

    /// <summary>The expiry of the collection while its key is not in the leader's memory; null if it has none, or is in use.</summary>
    public UnixTime? ExpiresAt { get; set; }

    /// <summary>At a leader, the number of the slot's handovers between logs when it was last used. After another, it is void.</summary>
    public long Handovers { get; set; }

    /// <summary>True once this node's records have been read.</summary>
    public bool IsLoaded { get; set; }

    /// <summary>
    /// The last work of bringing the elements up to date. It may take longer than the operation that began it.
    /// </summary>
    public Task Loading { get; set; } = Task.CompletedTask;

    /// <summary>The number of loads that have begun, and of commits that have failed. Any thread may read it.</summary>
    public int Loads
    {
        get => Volatile.Read(ref field);
        set => Volatile.Write(ref field, value);
    }

    /// <summary>The place in the cache, which alone sets it; null once evicted. Any thread may read it.</summary>
    public LinkedListNode<CollectionCache.Entry>? Entry
    {
        get => Volatile.Read(ref field);
        set => Volatile.Write(ref field, value);
    }

    /// <summary>True if records have arrived that have not been read.</summary>
    public bool HasArrivals => !Volatile.Read(ref _arrivals).IsEmpty;

    /// <summary>True if this copy has the type and the generations of a head.</summary>
    public bool Suits(CollectionHead head) => Suits(head, since);

    /// <summary>
    /// True if this copy has the type and the generations of a head, and was loaded under the same <paramref name="slotSince"/>.
    /// </summary>
    public bool Suits(CollectionHead head, ulong slotSince) =>
        since == slotSince && head.Type == collection.Type && head.RecordGenerations.AsSpan().SequenceEqual(generations);

    /// <summary>
    /// Notes that the record of an element was written by somebody else. Returns false if a new load would be cheaper than reading them.
    /// </summary>
    public bool NoteArrival(Key record)
    {
        ImmutableInterlocked.Update(ref _arrivals, static (arrivals, added) => arrivals.Add(added), record);
        return _arrivals.Count <= Math.Max(ArrivalsMin, collection.Count / ElementsOfArrival) || !Loading.IsCompleted;
    }

    /// <summary>Returns the records that have arrived, and forgets them.</summary>
    public List<Key> TakeArrivals() => [.. Interlocked.Exchange(ref _arrivals, [])];

    /// <summary>Adds the packed elements of the key's record to the collection, in the place of any earlier ones.</summary>
    public void ShowPacked(PackedElements packed, CollectionHead head)
    {
        if (!Packed.IsOf(packed, head))
        {
            HidePacked();
            Packed = PackedOverlay.AddTo(collection, packed, head);
        }
    }

    /// <summary>Leaves only the elements of records in the collection.</summary>
    public void HidePacked()
    {
        Packed.RemoveFrom(collection);
        Packed = PackedOverlay.None;
    }

    /// <summary>Updates the element in memory from the stored state of its record.</summary>
    public void Take(Key record, Container container)
    {
        var before = Find(record);
        var after = Records.Read(record, container, generations);
        collection.Replace(before, after);
        NoteStored(record, before, after);
    }

    /// <summary>
    /// Updates the digest after a record's element was replaced or removed. <see cref="Collection"/> must have the change already.
    /// </summary>
    public void NoteStored(Key record, Element? before, Element? after)
    {
        Digest += (after?.Stamp ?? 0) - (before?.Stamp ?? 0);
        if (after is null)
        {
            _hashed?.Remove(record);
        }
        else if (ElementRecords.IsHashed(after))
        {
            (_hashed ??= [])[record] = after;
        }
    }

    private Element? Find(Key record) =>
        Records.TryGetName(record, out var name) ? collection.FindStored(name) : _hashed?.GetValueOrDefault(record);
}
