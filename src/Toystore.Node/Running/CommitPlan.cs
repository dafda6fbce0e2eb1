using System.Runtime.InteropServices;
using Toystore.Commands;
using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Core.Versions;
using Toystore.Node.Cluster;
using Toystore.Node.Collections;
using Toystore.Node.Copies;
using Toystore.Storage;

namespace Toystore.Node.Running;

/// <summary>
/// Turns the changes that commands have made in memory into the records to write. Additions come before deletions, and heads before their
/// elements, so that a change which takes several write sets and breaks off loses nothing.
/// </summary>
/// <remarks>
/// <para>
/// A collection is stored as a <em>head</em> under its key, and its elements (docs/protocols/collections.md). A few small elements are
/// <em>packed</em> into the head's own record (docs/protocols/packed.md), and every other element has a record of its own. A write of the
/// head <em>drops</em> the packed elements that were removed or replaced.
/// </para>
/// <para>
/// A <em>generation</em> is a random number for each creation of a collection: an element's record shows only under a head that lists its
/// generation. A <em>stamp</em> is a random number for each write of an element. The head has the sum of the stamps as its digest, which
/// tells a reader whether it has all elements. <em>Leftovers</em> are the element records of a deleted or replaced collection.
/// </para>
/// </remarks>
/// <param name="cache">The collections in memory.</param>
/// <param name="random">The source of generations and stamps.</param>
/// <param name="now">The time of the commands.</param>
/// <param name="floors">For each slot, the clock reading up to which every owner has all writes.</param>
/// <param name="topology">The topology under which the keys were read.</param>
internal sealed class CommitPlan(CollectionCache cache, NodeRandom random, UnixTime now, SlotFloors floors, Topology topology)
{
    private const int ExpiredMax = 1000; // expired hash fields that one plan removes beside its own writes

    private static readonly Dictionary<Element, Element?> NothingReplaced = [];

    private List<PlannedWrite>? _elements;
    private List<PlannedWrite>? _deletes;
    private List<PlannedWrite>? _postponedDrops;
    private List<IEnumerable<PlannedWrite>>? _leftovers;

    /// <summary>The limits of packing.</summary>
    public required PackingLimits Limits { get; init; }

    /// <summary>The view in which the keys were read.</summary>
    public required OwnerView View { get; init; }

    /// <summary>True at the log's leader, whose writes are committed together. False for a merged operation.</summary>
    public required bool IsAtomic { get; init; }

    /// <summary>The writes that have to be done before any client is answered.</summary>
    public List<PlannedWrite> Writes { get; } = new(1);

    /// <summary>True if <see cref="AddPostponedDrops"/> has to be called once <see cref="Writes"/> are stored.</summary>
    public bool HasPostponedDrops { get; private set; }

    /// <summary>The messages to publish once the writes are done; null if there are none.</summary>
    public List<Change.Message>? Messages { get; private set; }

    /// <summary>The keyspace events to announce once the writes are done; null if there are none.</summary>
    public List<Change.Event>? Events { get; private set; }

    /// <summary>
    /// The removals of the elements of collections that have ended, made as they are enumerated. No command waits for them. Null if
    /// there are none.
    /// </summary>
    public IEnumerable<PlannedWrite>? Leftovers => _leftovers?.SelectMany(static removals => removals);

    /// <summary>The keys that have changed, each with its cached collection from now on; null if it has none.</summary>
    public List<(Key Key, CachedCollection? Cached)> Changed { get; } = new(1);

    /// <summary>
    /// Plans the writes of a keyspace. The collections in memory count as stored from now on, until <see cref="Revert"/>.
    /// </summary>
    public void Add(Keyspace keys)
    {
        var removable = ExpiredMax;
        foreach (var key in keys.Keys)
        {
            if (key is { Changes: > 0, Content.Collection: { ExpiredCount: > 0 } hash })
            {
                removable -= hash.RemoveExpired(removable);
            }
        }

        Changed.EnsureCapacity(Math.Min(keys.Keys.Count, keys.Journal.Count));
        Writes.EnsureCapacity(Changed.Capacity);
        Events = keys.NotesEvents ? KeyEvents.OfExpiredFields(keys) : null;
        for (var index = 0; index < keys.Journal.Count; index++)
        {
            switch (keys.Journal[index])
            {
                case Change.OfElement(StoredKey key, var collection, var before, var after) when collection == key.Found.Collection:
                    (key.Replaced ??= new(Collection.NameComparer.Instance)).TryAdd((before ?? after)!, before);
                    break;
                case Change.Event happened:
                    (Events ??= []).Add(happened);
                    break;
                case Change.Message message:
                    (Messages ??= []).Add(message);
                    break;
                default:
                    break;
            }
        }

        foreach (var key in keys.Keys)
        {
            if (key.Changes > 0)
            {
                Add((StoredKey)key);
            }
        }

        Writes.AddRange(CollectionsMarshal.AsSpan(_elements));
        Writes.AddRange(CollectionsMarshal.AsSpan(_deletes));
    }

    /// <summary>
    /// Postpones dropping each packed element that has moved to a record of its own, until a second write of its head. A commit that breaks
    /// off between the head and the record then loses no element (packed.md, rule 8). <paramref name="includesRemoved"/>: true to postpone
    /// the drops of removed elements too, since they may have moved to a key in a later write set.
    /// </summary>
    public void PostponeDrops(Keyspace keys, bool includesRemoved)
    {
        foreach (ref var planned in CollectionsMarshal.AsSpan(Writes))
        {
            if (planned.Write.Packed is not { } packed || !packed.Drops.Contains(true))
            {
                continue;
            }

            var collection = keys.IfOpen(planned.Key)!.Content.Collection!;
            var drops = packed.Drops.ToArray();
            var index = 0;
            foreach (var element in packed.Read)
            {
                var waits = HasRecord(collection, element.Name) || (includesRemoved && collection.Find(element.Name) is null);
                drops[index++] &= !waits;
            }

            if (!drops.AsSpan().SequenceEqual(packed.Drops))
            {
                planned = planned with { Write = planned.Write with { Packed = packed with { Drops = drops } }, Final = packed };
                HasPostponedDrops = true;
            }
        }
    }

    /// <summary>Notes the dot that a write was stored with. If it has postponed drops, plans the second write of its head.</summary>
    public void NoteStored(int index, Dot dot)
    {
        if (Writes[index] is { Final: { } final } first)
        {
            var second = first.Write with { Covers = Coverage.Seen, Replaces = dot, Packed = PackedWrite.Keeping(final.At(dot)) };
            (_postponedDrops ??= []).Add(new PlannedWrite(first.Key, second));
        }
    }

    /// <summary>Adds the postponed drops to <see cref="Writes"/>, once all others are stored.</summary>
    public void AddPostponedDrops()
    {
        Writes.AddRange(CollectionsMarshal.AsSpan(_postponedDrops));
        HasPostponedDrops = false;
    }

    /// <summary>
    /// Returns a predicate for the key of a written record: true if the cached collection still contains that write, and so need not read
    /// it again when this node's disk reports it. The disk may report it long after other owners have acknowledged it, and a collection
    /// that was loaded in between may lack it. Returns null if the plan writes no element records.
    /// </summary>
    public Predicate<Key>? KnownRecords() => Writes.Exists(static write => write.Write.Kind == ValueKind.Element) ? KnownAsOfNow() : null;

    /// <summary>
    /// Takes the changes back in memory after a failed commit, so that no collection has to be loaded again.
    /// <paramref name="mayBeStored"/>: true if some owner may have them; the next operation then reads their records.
    /// </summary>
    public void Revert(Keyspace keys, bool mayBeStored)
    {
        foreach (var (key, cached) in Changed)
        {
            var stored = (StoredKey)keys[key];
            if (cached is not null && cached != stored.Cached)
            {
                // The new collection has replaced the old one in the cache. The old one has missed arrivals since, so neither is kept.
                cache.Remove(key);
                continue;
            }

            stored.Cached?.Packed = stored.Overlay;

            // Loads counts failed commits too. Changing it makes KnownRecords false, so a write that the disk reports late is read again.
            stored.Cached?.Loads += 1;
        }

        foreach (var write in Writes)
        {
            write.Collection?.NoteStored(write.Key, write.Element, write.Before);
        }

        keys.UndoTo(0);
        if (!mayBeStored)
        {
            return;
        }

        foreach (var write in Writes)
        {
            cache.NoteArrival(write.Key);
        }
    }

    /// <summary>Returns the removals of all element records of a collection.</summary>
    public static IEnumerable<PlannedWrite> RemovalsOf(CachedCollection cached) =>
        cached.Collection.Stored.Select(cached.Packed.RecordOf).OfType<Element>().Select(element => Removal(cached.Records, element));

    private Predicate<Key> KnownAsOfNow()
    {
        if (Changed is [(_, { } only)])
        {
            var loads = only.Loads;
            return record => ElementKeys.Has(record.Span) && IsAsPlanned((only, loads));
        }

        var all = Changed.ToDictionary(static each => each.Key, static each => (each.Cached, each.Cached?.Loads ?? 0));
        return record => ElementKeys.TryGetCollection(record, out var key) && IsAsPlanned(all.GetValueOrDefault(key));

        static bool IsAsPlanned((CachedCollection? Cached, int Loads) planned) =>
            planned.Cached is { Entry: not null } cached && cached.Loads == planned.Loads;
    }

    private static bool HasRecord(Collection collection, ReadOnlySpan<byte> name) =>
        collection.Find(name) is { } element && !PackedOverlay.IsPacked(element);

    private static PlannedWrite Removal(ElementRecords records, Element element) => new(records.KeyOf(element), Covering(null, element));

    // A removal covers only the versions that were seen, so a concurrent write of the element stays.
    private static ClientWrite Covering(Value? value, Element? before)
    {
        var seen = before is null || before.Dot == default ? default : VersionVector.Of(before.Dot);
        foreach (var dot in before?.EarlierDots ?? [])
        {
            seen = seen.With(dot);
        }

        var covers = value is not null || seen.IsEmpty ? Coverage.Held : Coverage.Seen;
        return new ClientWrite(value, seen, covers, RequestId: null, Above: default) { Kind = ValueKind.Element };
    }

    private PackedElements PackedOf(StoredKey key, bool keepsFound) =>
        cache.Hidden.Prune(key.Record, key.Found.Collection is null ? [] : key.Head!.Generations, keepsFound, key.Content.Collection);

    // True if the write ends a collection with records, or follows such a write, and is not in the log.
    private bool LeavesRemovalsUnconfirmed(StoredKey key) => !IsAtomic && (key.Cached is not null || UnconfirmedDeletes.AreIn(key.Record));

    private void Add(StoredKey key)
    {
        var old = key.Cached;
        var collection = key.Content.Collection;
        if (collection is not null && collection == key.Found.Collection)
        {
            AddChanged(key, collection, key.Head!);
            return;
        }

        if (collection is { Count: > 0 })
        {
            AddCreated(key, collection);
        }
        else
        {
            AddWithoutHead(key, key.Content.String);
        }

        // An expired collection is left to the purge: the other side of a partition may have given it more time.
        if (old is not null && key.Found.Collection is not null)
        {
            AddLeftovers(old, key.Replaced ?? [], collection);
        }
    }

    private void AddChanged(StoredKey key, Collection collection, CollectionHead head)
    {
        var cached = key.Cached;
        var packer = new Packer(Limits, PackedOf(key, keepsFound: true), head, collection, key.Replaced)
        {
            Order = head.HasRecords ? key.Overlay.Elements : collection.All,
        };
        foreach (var (named, before) in key.Replaced ?? NothingReplaced)
        {
            var ofRecord = key.Overlay.RecordOf(before);
            var after = collection.FindStored(named.NameSpan);
            var needsRecord = ofRecord is not null || (after is not null && !packer.TryAdd(after, wasPacked: before is not null));
            if (needsRecord)
            {
                // The collection's own generation could show records again that a concurrent write has deleted (packed.md, rule 7).
                cached ??= BeginRecords(key, collection, [random.Next()]);
                AddElement(cached, ofRecord, after);
            }
        }

        AddHead(key, cached, head, packer.Finish());
    }

    private void AddCreated(StoredKey key, Collection collection)
    {
        var head = new CollectionHead(collection.Type, [random.Next()]) { RecordGenerations = [], Parents = [] };

        // Old records may show again, so the new elements have to overwrite them, and a leader has to compare them (packed.md, rule 6).
        var followsExpiredRecords = key is { Cached: not null, Found.Collection: null };
        var limits = followsExpiredRecords || LeavesRemovalsUnconfirmed(key) ? PackingLimits.None : Limits;
        var packer = new Packer(limits, PackedOf(key, keepsFound: false), head, collection, changed: null) { Order = collection.All };
        var created = default(CachedCollection);
        foreach (var element in collection.All)
        {
            if (!packer.TryAdd(element, wasPacked: false))
            {
                created ??= BeginRecords(key, collection, head.Generations);
                var overwritten = key.Overlay.RecordOf(key.Cached?.Collection.FindStored(element.NameSpan));
                AddElement(created, overwritten, element, replacesOtherCollection: true);
            }
        }

        AddHead(key, created, head, packer.Finish());
    }

    // A collection enters the cache before its first record is stored, so that it misses no element that arrives meanwhile.
    private CachedCollection BeginRecords(StoredKey key, Collection collection, ulong[] generations)
    {
        var created = new CachedCollection(key.Key, generations, collection, topology.SinceOf(Slot.Of(key.Key)))
        {
            IsLoaded = true,
            CompleteAtHeadDigest = 0, // not null, since no element is missing; the head has no digest yet
            View = View,
        };
        cache.Add(created);
        return created;
    }

    // Plans the removal of the old collection's element records, except those that the new collection overwrites. The exceptions are found
    // now and not lazily, since the new collection goes on changing.
    private void AddLeftovers(CachedCollection old, Dictionary<Element, Element?> replaced, Collection? next)
    {
        var stored = old.Collection.Stored.Where(element => !replaced.ContainsKey(element)).Concat(replaced.Values);
        var ended = stored.Select(old.Packed.RecordOf).OfType<Element>();
        var removed = next is { Count: > 0 } ? ended.Where(element => !HasRecord(next, element.NameSpan)).ToList() : ended;
        (_leftovers ??= []).Add(removed.Select(element => Removal(old.Records, element)));
    }

    // `replacesOtherCollection`: true if `before` belongs to the collection that `cached` replaces.
    private void AddElement(CachedCollection cached, Element? before, Element? after, bool replacesOtherCollection = false)
    {
        if ((after ?? before) is not { } named)
        {
            return;
        }

        var record = cached.Records.KeyOf(named);
        after?.Stamp = random.Next();
        var write = Covering(after is null ? null : ElementRecords.ValueOf(after, cached.Generations[0]), before);
        var planned = new PlannedWrite(record, write)
        {
            Collection = cached,
            Before = replacesOtherCollection ? null : before,
            Element = after,
        };
        (after is null ? _deletes ??= [] : _elements ??= []).Add(planned);
        cached.NoteStored(record, planned.Before, after);
    }

    // Writes the head, or deletes it if the collection is empty. An empty collection keeps its head while some of its elements may be
    // missing or still on their way, since they would not show without it (collections.md, rules 3 and 5).
    private void AddHead(StoredKey key, CachedCollection? cached, CollectionHead head, PackedWrite? packed)
    {
        var collection = key.Content.Collection!;
        if (cached is not null)
        {
            head = NoteRecords(cached, head, collection, packed);
        }

        var awaitsUntil = AwaitedUntil(key, cached, head);
        var hasLoadedAll = cached is null || cached.CompleteAtHeadDigest is not null;
        var isComplete = hasLoadedAll && awaitsUntil == default;
        if (collection.Count == 0 && isComplete)
        {
            AddWithoutHead(key, null);
            return;
        }

        var next = WithExpiry(head, key.Content.ExpiresAt);
        var expiresBeforeLastField = next.ExpiresAt <= collection.EndsAt; // false if either is null
        next = next with
        {
            Digest = hasLoadedAll ? cached?.Digest ?? 0 : null,
            IsUnconfirmed = head.HasRecords && !IsAtomic,
            IsRepair = key.IsOnlyRepaired,
            AwaitsUntil = awaitsUntil,
            FieldsEndAt = isComplete && !expiresBeforeLastField ? collection.EndsAt : null,
        };
        AddKey(key, next.ToValue(), ValueKind.Collection, cached, packed);
    }

    // Notes which elements of a collection with records stay packed. Returns its head, which has to name the generations of those records.
    private static CollectionHead NoteRecords(CachedCollection cached, CollectionHead head, Collection collection, PackedWrite? packed)
    {
        if (!head.HasRecords)
        {
            cached.Packed = packed is null ? PackedOverlay.None : PackedOverlay.Of(collection);
            return head with { RecordGenerations = cached.Generations, Parents = [head.Generations[0]] };
        }

        if (packed is not null && packed.Drops.Contains(true))
        {
            cached.Packed = cached.Packed.After(collection);
        }

        return head;
    }

    // Returns the clock reading up to which elements may still arrive; the default if a floor has passed it.
    private HybridTime AwaitedUntil(StoredKey key, CachedCollection? cached, CollectionHead head)
    {
        var until = cached is null || head.AwaitsUntil > cached.AwaitsUntil ? head.AwaitsUntil : cached.AwaitsUntil;

        // A leader that does not own the slot gets its floor only with the records that it loads.
        return until != default && until > floors[Slot.Of(key.Key)] && until > key.Record.Context.Floor ? until : default;
    }

    // Of two concurrent heads, the one whose expiry was set later wins. So that time has to rise, whatever the clock says.
    private CollectionHead WithExpiry(CollectionHead head, DateTimeOffset? moment)
    {
        var expiresAt = moment is { } at ? UnixTime.From(at) : default(UnixTime?);
        var setAt = new UnixTime(Math.Max(now.Milliseconds, head.ExpirySetAt.Milliseconds + 1));
        return expiresAt == head.ExpiresAt ? head : head with { ExpiresAt = expiresAt, ExpirySetAt = setAt };
    }

    private void AddWithoutHead(StoredKey key, Value? value)
    {
        var hidden = PackedOf(key, keepsFound: false);
        AddKey(key, value, ValueKind.Bytes, null, hidden.IsEmpty ? null : PackedWrite.Keeping(hidden));
    }

    private void AddKey(StoredKey key, Value? value, ValueKind kind, CachedCollection? cached, PackedWrite? packed)
    {
        Changed.Add((key.Key, cached));
        if (kind == ValueKind.Bytes && MergingCounter.Replacing(key.Record, value, HybridTime.At(now), now) is { } counter)
        {
            value = counter;
            kind = ValueKind.Counter;
        }

        // A key that was both created and removed needs a tombstone too, or WATCH would find its old version.
        var covers = IsAtomic ? Coverage.Read : Coverage.Seen;
        var id = value is null && LeavesRemovalsUnconfirmed(key) ? UnconfirmedDeletes.IdOf(random.Next()) : default(Guid?);
        var write = new ClientWrite(value, key.Record.Context, covers, id, Above: default) { Kind = kind, Packed = packed };
        (value is null ? _deletes ??= [] : Writes).Add(new PlannedWrite(key.Key, write));
    }
}

/// <summary>The write of one record.</summary>
internal sealed record PlannedWrite(Key Key, ClientWrite Write)
{
    /// <summary>The element in memory that is written, and has to learn its dot; null for any other write.</summary>
    public Element? Element { get; init; }

    /// <summary>The element that <see cref="Collection"/> had before; null if it had none.</summary>
    public Element? Before { get; init; }

    /// <summary>The collection in memory that counts the write as stored; null if none does.</summary>
    public CachedCollection? Collection { get; init; }

    /// <summary>The packed elements that a second write of this head has to leave; null if there is no second write.</summary>
    public PackedWrite? Final { get; init; }

    /// <summary>Returns the place of the record, given its slot.</summary>
    public StoreKey PlaceIn(Slot slot) => new(StoreArea.Data, slot, Key);
}
