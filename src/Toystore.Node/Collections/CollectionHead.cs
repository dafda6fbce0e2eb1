using System.Buffers;
using Toystore.Commands;
using Toystore.Core;
using Toystore.Core.Bytes;
using Toystore.Core.Versions;
using Toystore.Node.Copies;

namespace Toystore.Node.Collections;

/// <summary>
/// The record under the key of a collection (docs/protocols/collections.md). Every write of the collection writes it anew, so a quorum
/// read of this one record says whether an owner has all elements, and a write on the other side of a partition outlasts a delete.
/// </summary>
/// <remarks>
/// A collection is stored as this <em>head</em> and its elements. A few small elements are <em>packed</em> into the head's own record, and
/// each other element has a record of its own (<see cref="ElementRecords"/>). Every creation of the collection draws a random
/// <em>generation</em>, and an element shows only while a head lists its generation. So deleting or replacing the head hides all elements
/// at once.
/// </remarks>
/// <param name="Type">The type of the collection.</param>
/// <param name="Generations">The random numbers of the creations whose elements show, ascending. Several, if it was created twice at
/// once.</param>
internal sealed record CollectionHead(KeyType Type, ulong[] Generations)
{
    private const byte Format = 1;
    private const byte FormatWithEnd = ExpiringFields.HeadFormat;
    private const byte HasDigest = 1;
    private const byte ListsRecords = 2;
    private const byte Unconfirmed = 4;
    private const byte Repair = 8;

    /// <summary>
    /// The generations of the element records that show, ascending; none if all elements are packed (docs/protocols/packed.md, rule 7).
    /// </summary>
    public ulong[] RecordGenerations { get; init; } = Generations;

    /// <summary>For each of <see cref="RecordGenerations"/>, the one of <see cref="Generations"/> that it lives and ends with.</summary>
    public ulong[] Parents { get; init; } = Generations;

    /// <summary>True if some elements may have records of their own.</summary>
    public bool HasRecords => RecordGenerations.Length > 0;

    /// <summary>The sum of the stamps of all element records; null if the writer may not have known them all.</summary>
    public ulong? Digest { get; init; }

    /// <summary>True if the write was made outside the log, so that most owners may lack its elements (collections.md, rule 8).</summary>
    public bool IsUnconfirmed { get; init; }

    /// <summary>True if a read or the tidier has written the head, and no client (collections.md, rule 10).</summary>
    public bool IsRepair { get; init; }

    /// <summary>The reading of the last write that was no repair.</summary>
    public HybridTime ChangedAt { get; init; }

    /// <summary>
    /// The reading that the floor has to reach before no more elements of earlier writes can arrive; 0 if none are awaited.
    /// </summary>
    public HybridTime AwaitsUntil { get; init; }

    /// <summary>The expiry of the key; null for never.</summary>
    public UnixTime? ExpiresAt { get; init; }

    /// <summary>
    /// The moment at which the last field of a hash expires, if that is before <see cref="ExpiresAt"/>; otherwise null. The version of the
    /// record expires then, so that the key is gone for readers of the head too.
    /// </summary>
    public UnixTime? FieldsEndAt { get; init; }

    /// <summary>The time of the last change of the expiry, which decides between concurrent heads; 0 if it was never set.</summary>
    public UnixTime ExpirySetAt { get; init; }

    /// <summary>
    /// Returns the head that the versions of a record make together; null if there is none, or if a string was written later. The last
    /// write decides the type. The result has expired only if all generations have.
    /// </summary>
    public static CollectionHead? Of(Container container, UnixTime now) =>
        container.Siblings switch
        {
            [] => null,
            [var only] => Read(only),
            _ => OfSeveral(container, now),
        };

    /// <summary>Reads a version of a record; null if it is no head.</summary>
    public static CollectionHead? Read(Sibling version)
    {
        if (version.Kind != ValueKind.Collection)
        {
            return null;
        }

        var from = new ByteReader(version.Value);
        var format = from.U8();
        from.Require(format is Format or FormatWithEnd);
        var type = (KeyType)from.U8((int)KeyType.Stream);
        var flags = from.U8(HasDigest | ListsRecords | Unconfirmed | Repair);
        var digest = from.U64();
        var awaitsUntil = new HybridTime(from.Number());
        var expirySetAt = new UnixTime((long)from.Number());
        var generations = ReadGenerations(ref from);
        var ofRecords = (flags & ListsRecords) != 0 ? ReadGenerations(ref from) : generations;
        var parents = (flags & ListsRecords) != 0 ? ReadGenerations(ref from) : generations;
        var changedAt = (flags & Repair) != 0 ? new HybridTime(from.Number()) : version.Dot.Time;
        var expiresAt =
            format == Format ? version.ExpiresAt
            : from.Number() is > 0 and var moment ? new UnixTime((long)moment)
            : null;
        Invariant.Require(from.IsWhole && generations.Length > 0, "a head whose checksum holds can be read");
        return new CollectionHead(type, generations)
        {
            RecordGenerations = ofRecords,
            Parents = parents,
            Digest = (flags & HasDigest) != 0 ? digest : null,
            IsUnconfirmed = (flags & Unconfirmed) != 0,
            IsRepair = (flags & Repair) != 0,
            ChangedAt = changedAt,
            AwaitsUntil = awaitsUntil,
            ExpiresAt = expiresAt,
            FieldsEndAt = format == Format ? null : version.ExpiresAt,
            ExpirySetAt = expirySetAt,
        };
    }

    /// <summary>Returns a new collection with the packed elements of this head's record.</summary>
    public Collection Unpack(Container record)
    {
        var collection = new Collection(Type);
        foreach (var element in PackedOverlay.Decode(record.Packed, Generations))
        {
            collection.Replace(null, element);
        }

        return collection;
    }

    /// <summary>True if the collection has not expired.</summary>
    public bool IsAlive(UnixTime now) => (FieldsEndAt ?? ExpiresAt) is not { } end || end > now;

    /// <summary>The digest of elements that a majority has stored; null if the head has no such digest.</summary>
    public ulong? ConfirmedDigest => IsUnconfirmed ? null : Digest;

    /// <summary>
    /// Returns a record without the repairs that hide a string, if that string is its last real write (collections.md, rule 10). Returns
    /// null if there are none.
    /// </summary>
    public static Container? WithoutOutdatedRepairs(Container record) =>
        record.Siblings is [_, .., { Kind: ValueKind.Collection }]
        && LastChangeIn(record) is { Kind: ValueKind.Bytes or ValueKind.Counter } last
            ? record.UpTo(last)
            : null;

    /// <summary>Returns the value to store.</summary>
    public Value ToValue()
    {
        var bytes = new ArrayBufferWriter<byte>(40 + ((Generations.Length + (2 * Parents.Length)) * sizeof(ulong)));
        var to = new ByteWriter(bytes);
        to.U8(FieldsEndAt is null ? Format : FormatWithEnd);
        to.U8((byte)Type);
        var listsRecords = !RecordGenerations.AsSpan().SequenceEqual(Generations);
        var origin = (IsUnconfirmed ? Unconfirmed : 0) | (IsRepair ? Repair : 0);
        to.U8((byte)((Digest is null ? 0 : HasDigest) | (listsRecords ? ListsRecords : 0) | origin));
        to.U64(Digest ?? 0);
        to.Number(AwaitsUntil.Value);
        to.Number((ulong)ExpirySetAt.Milliseconds);
        Write(to, Generations);
        if (listsRecords)
        {
            Write(to, RecordGenerations);
            Write(to, Parents);
        }

        if (IsRepair)
        {
            to.Number(ChangedAt.Value);
        }

        if (FieldsEndAt is not null)
        {
            to.Number((ulong)(ExpiresAt?.Milliseconds ?? 0));
        }

        return new Value(bytes.WrittenMemory, HasRecords ? null : MediaTypes.OfPackedHead, (FieldsEndAt ?? ExpiresAt)?.ToDateTimeOffset());
    }

    // Returns the version that would be the last write, if repairs did not count.
    private static Sibling LastChangeIn(Container record) => record.Siblings.ToArray().OrderBy(ChangeTimeOf).Last();

    private static HybridTime ChangeTimeOf(Sibling version) => Read(version)?.ChangedAt ?? version.Dot.Time;

    private static ulong[] ReadGenerations(ref ByteReader from)
    {
        var count = from.Count(sizeof(ulong));
        var generations = count == 0 ? [] : new ulong[count];
        for (var index = 0; index < count; index++)
        {
            generations[index] = from.U64();
        }

        return generations;
    }

    private static void Write(ByteWriter to, ulong[] generations)
    {
        to.Count(generations.Length);
        foreach (var generation in generations)
        {
            to.U64(generation);
        }
    }

    private static CollectionHead? OfSeveral(Container container, UnixTime now)
    {
        var heads = new List<CollectionHead>();
        foreach (var sibling in container.Siblings)
        {
            if (sibling.Kind is ValueKind.Bytes or ValueKind.Counter)
            {
                heads.Clear();
            }
            else if (Read(sibling) is { } head)
            {
                heads.Add(head);
            }
        }

        var living = heads.FindAll(head => head.Generations.Any(generation => Lives(heads, generation, now)));
        var last = living.OrderBy(static head => head.ChangedAt).LastOrDefault();
        var changedAt = ChangeTimeOf(LastChangeIn(container)); // a repair replaces tombstones too, which an earlier string must not outlast
        return last is null ? heads.MaxBy(static head => head.ExpirySetAt) : Merged(heads, last.Type, changedAt, now);
    }

    // Fields that one side has added keep a hash alive whose other fields have expired.
    private static bool Lives(List<CollectionHead> heads, ulong generation, UnixTime now) =>
        (LastExpiryOf(heads, generation).ExpiresAt is not { } end || end > now)
        && heads.Exists(head => head.Generations.Contains(generation) && head.IsAlive(now));

    // Returns the head that has set a generation's expiry last. If the times are equal, the last write wins.
    private static CollectionHead LastExpiryOf(List<CollectionHead> heads, ulong generation) =>
        heads.Where(head => head.Generations.Contains(generation)).OrderBy(static head => head.ExpirySetAt).Last();

    private static CollectionHead Merged(List<CollectionHead> heads, KeyType type, HybridTime changedAt, UnixTime now)
    {
        var generations = heads
            .Where(head => head.Type == type)
            .SelectMany(static head => head.Generations)
            .Where(generation => Lives(heads, generation, now))
            .Distinct()
            .Order()
            .ToArray();
        var ofRecords = heads
            .SelectMany(static head => head.RecordGenerations.Zip(head.Parents, static (own, parent) => (Own: own, Parent: parent)))
            .Where(each => generations.Contains(each.Parent))
            .Distinct()
            .Order()
            .ToArray();
        return generations.Select(generation => LastExpiryOf(heads, generation)).MaxBy(static head => head.ExpirySetAt)! with
        {
            Generations = generations,
            RecordGenerations = Array.ConvertAll(ofRecords, static each => each.Own),
            Parents = Array.ConvertAll(ofRecords, static each => each.Parent),
            Digest = null,
            IsUnconfirmed = heads.Exists(static head => head.IsUnconfirmed),
            ChangedAt = changedAt,
            FieldsEndAt = null,
            AwaitsUntil = heads.Max(static head => head.AwaitsUntil),
        };
    }
}
