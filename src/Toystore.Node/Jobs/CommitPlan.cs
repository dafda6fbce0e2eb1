using Toystore.Commands;
using Toystore.Core;
using Toystore.Core.Versions;
using Toystore.Node.Collections;
using Toystore.Node.Copies;
using Toystore.Node.Runtime;

namespace Toystore.Node.Jobs;

/// <summary>
/// The records to write for what commands have changed. What is added comes before what is deleted, so that a write which is too large
/// for one batch and breaks off loses nothing, and every element has its head before it.
/// </summary>
/// <param name="cache">The collections in memory.</param>
/// <param name="random">The source of generations and stamps.</param>
/// <param name="now">The time of the commands.</param>
/// <param name="floor">The floor of the slot.</param>
/// <param name="since">The number of the topology in which the slot last changed.</param>
internal sealed class CommitPlan(CollectionCache cache, NodeRandom random, UnixTime now, HybridTime floor, ulong since)
{
    private readonly List<PlannedWrite> _heads = new(1);
    private readonly List<PlannedWrite> _elements = [];
    private readonly List<PlannedWrite> _deletes = [];

    /// <summary>The writes that have to be done before any client is answered.</summary>
    public List<PlannedWrite> Writes => [.. _heads, .. _elements, .. _deletes];

    /// <summary>The messages to publish once the writes are done; null if there are none.</summary>
    public List<Change.Message>? Messages { get; private set; }

    /// <summary>
    /// The removals of the elements of collections that have ended, made as they are enumerated. No command waits for them. Null if
    /// there are none.
    /// </summary>
    public IEnumerable<PlannedWrite>? Leftovers { get; private set; }

    /// <summary>The keys that have changed, each with its collection from now on; null if it has none.</summary>
    public List<(Key Key, CachedCollection? Cached)> Changed { get; } = new(1);

    /// <summary>Plans the writes of a keyspace. The collections in memory count as stored from now on: evict them if that fails.</summary>
    public void Add(Keyspace keys)
    {
        for (var index = 0; index < keys.Journal.Count; index++)
        {
            switch (keys.Journal[index])
            {
                case Change.OfElement(StoredKey key, var collection, var before, var after) when collection == key.Found.Collection:
                    (key.Replaced ??= new(Collection.NameComparer.Instance)).TryAdd((before ?? after)!, before);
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
    }

    private static PlannedWrite Removal(ElementRecords records, Element element) => new(records.KeyOf(element), Covering(null, element));

    // A removal covers only the versions that were seen, so a concurrent write of the element stays.
    private static ClientWrite Covering(Value? value, Element? before)
    {
        var seen = before is null || before.Dot == default ? default : VersionVector.Of(before.Dot);
        foreach (var dot in before?.EarlierDots ?? [])
        {
            seen = seen.With(dot);
        }

        return new ClientWrite(value, seen, IsLastWrite: false, RequestId: null, Above: default)
        {
            Kind = ValueKind.Element,
            CoversHeld = value is not null || seen.IsEmpty,
        };
    }

    private void Add(StoredKey key)
    {
        var (old, collection) = (key.Cached, key.Content.Collection);
        if (collection is not null && collection == old?.Collection)
        {
            foreach (var (named, before) in key.Replaced ?? [])
            {
                AddElement(old, before, collection.Find(named.Name.Span));
            }

            AddHead(key, old, key.Head!);
            return;
        }

        if (collection is { Count: > 0 })
        {
            // The new collection enters the cache before it is stored, so that it misses no element that arrives meanwhile.
            var created = new CachedCollection(key.Key, [random.Next()], collection, since) { IsLoaded = true, WholeUnder = 0 };
            cache.Add(created);
            foreach (var element in collection.All)
            {
                AddElement(created, old?.Collection.Find(element.Name.Span), element, isOfOther: true);
            }

            AddHead(key, created, new CollectionHead(collection.Type, created.Generations));
        }
        else
        {
            AddKey(key, key.Content.String, ValueKind.Bytes, null);
        }

        // An expired collection is left to the purge: the other side of a partition may have given it more time.
        if (old is not null && key.Found.Collection is not null)
        {
            AddLeftovers(old, key.Replaced ?? [], collection);
        }
    }

    // A name that the new collection has is written, and not removed. That collection goes on changing, so it is asked now.
    private void AddLeftovers(CachedCollection old, Dictionary<Element, Element?> replaced, Collection? next)
    {
        var ended = old.Collection.All.Where(element => !replaced.ContainsKey(element)).Concat(replaced.Values.OfType<Element>());
        var removed = next is { Count: > 0 } ? ended.Where(element => next.Find(element.Name.Span) is null).ToList() : ended;
        Leftovers = (Leftovers ?? []).Concat(removed.Select(element => Removal(old.Records, element)));
    }

    // `isOfOther`: true if the element before belongs to the collection that this one replaces.
    private void AddElement(CachedCollection cached, Element? before, Element? after, bool isOfOther = false)
    {
        if ((after ?? before) is not { } named)
        {
            return;
        }

        var record = cached.Records.KeyOf(named);
        after?.Stamp = random.Next();
        var write = Covering(after is null ? null : ElementRecords.ValueOf(after, cached.Generations[0]), before);
        (after is null ? _deletes : _elements).Add(new PlannedWrite(record, write) { Element = after });
        cached.NoteStored(record, isOfOther ? null : before, after);
    }

    // The head of an empty collection stays as long as elements may arrive that it alone would show.
    private void AddHead(StoredKey key, CachedCollection cached, CollectionHead head)
    {
        var awaitsUntil = head.AwaitsUntil > cached.AwaitsUntil ? head.AwaitsUntil : cached.AwaitsUntil;
        var (isWhole, awaits) = (cached.WholeUnder is not null, awaitsUntil > floor);
        if (cached.Collection.Count == 0 && isWhole && !awaits)
        {
            AddKey(key, null, ValueKind.Bytes, null);
            return;
        }

        var expiresAt = key.Content.CollectionExpiresAt is { } moment ? UnixTime.From(moment) : default(UnixTime?);
        var next = head with
        {
            Digest = isWhole ? cached.Digest : null,
            AwaitsUntil = awaits ? awaitsUntil : default,
            ExpiresAt = expiresAt,
            ExpirySetAt =
                expiresAt == head.ExpiresAt
                    ? head.ExpirySetAt
                    : new UnixTime(Math.Max(now.Milliseconds, head.ExpirySetAt.Milliseconds + 1)),
        };
        AddKey(key, next.ToValue(), ValueKind.Collection, cached);
    }

    private void AddKey(StoredKey key, Value? value, ValueKind kind, CachedCollection? cached)
    {
        Changed.Add((key.Key, cached));
        if (kind == ValueKind.Bytes && MergingCounter.Replacing(key.Record, value, HybridTime.At(now), now) is { } counter)
        {
            (value, kind) = (counter, ValueKind.Counter);
        }

        if (value is not null || !key.Record.Siblings.IsEmpty || key.IsUnread)
        {
            var write = new ClientWrite(value, key.Record.Context, IsLastWrite: false, RequestId: null, Above: default)
            {
                Kind = kind,
                MadeOf = key.Certainty == Certainty.Strict ? key.Record.Context : null,
            };
            (value is null ? _deletes : _heads).Add(new PlannedWrite(key.Key, write));
        }
    }
}

/// <summary>The write of one record.</summary>
internal sealed record PlannedWrite(Key Key, ClientWrite Write)
{
    /// <summary>The element in memory that is written, and has to learn its dot; null for any other write.</summary>
    public Element? Element { get; init; }
}
