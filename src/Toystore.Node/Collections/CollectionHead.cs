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
/// <param name="Type">The type of the collection.</param>
/// <param name="Generations">The random numbers of the creations whose elements show, ascending. Several, if it was created twice at
/// once.</param>
internal sealed record CollectionHead(KeyType Type, ulong[] Generations)
{
    private const byte Format = 1;
    private const byte FormatWithEnd = ExpiringFields.HeadFormat;

    /// <summary>The sum of the stamps of all elements; null if the writer may not have known them all.</summary>
    public ulong? Digest { get; init; }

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
        var (type, hasDigest, digest) = ((KeyType)from.U8((int)KeyType.Stream), from.Bool(), from.U64());
        var (awaitsUntil, expirySetAt) = (new HybridTime(from.Number()), new UnixTime((long)from.Number()));
        var generations = new ulong[from.Count(sizeof(ulong))];
        for (var index = 0; index < generations.Length; index++)
        {
            generations[index] = from.U64();
        }

        var expiresAt =
            format == Format ? version.ExpiresAt
            : from.Number() is > 0 and var moment ? new UnixTime((long)moment)
            : null;
        Invariant.Require(from.IsWhole && generations.Length > 0, "a head whose checksum holds can be read");
        return new CollectionHead(type, generations)
        {
            Digest = hasDigest ? digest : null,
            AwaitsUntil = awaitsUntil,
            ExpiresAt = expiresAt,
            FieldsEndAt = format == Format ? null : version.ExpiresAt,
            ExpirySetAt = expirySetAt,
        };
    }

    /// <summary>True if the collection has not expired.</summary>
    public bool IsAlive(UnixTime now) => !((FieldsEndAt ?? ExpiresAt) <= now);

    /// <summary>Returns the value to store.</summary>
    public Value ToValue()
    {
        var bytes = new ArrayBufferWriter<byte>(40 + (Generations.Length * sizeof(ulong)));
        var to = new ByteWriter(bytes);
        to.U8(FieldsEndAt is null ? Format : FormatWithEnd);
        to.U8((byte)Type);
        to.Bool(Digest is not null);
        to.U64(Digest ?? 0);
        to.Number(AwaitsUntil.Value);
        to.Number((ulong)ExpirySetAt.Milliseconds);
        to.Count(Generations.Length);
        foreach (var generation in Generations)
        {
            to.U64(generation);
        }

        if (FieldsEndAt is not null)
        {
            to.Number((ulong)(ExpiresAt?.Milliseconds ?? 0));
        }

        return new Value(bytes.WrittenMemory, null, (FieldsEndAt ?? ExpiresAt)?.ToDateTimeOffset());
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
        return living.Count == 0 ? heads.MaxBy(static head => head.ExpirySetAt) : Merged(heads, living[^1].Type, now);
    }

    // Fields that one side has added keep a hash alive whose other fields have expired.
    private static bool Lives(List<CollectionHead> heads, ulong generation, UnixTime now) =>
        !(LastExpiryOf(heads, generation).ExpiresAt <= now)
        && heads.Exists(head => head.Generations.Contains(generation) && head.IsAlive(now));

    // Of equal times the last write counts.
    private static CollectionHead LastExpiryOf(List<CollectionHead> heads, ulong generation) =>
        heads.Where(head => head.Generations.Contains(generation)).OrderBy(static head => head.ExpirySetAt).Last();

    private static CollectionHead Merged(List<CollectionHead> heads, KeyType type, UnixTime now)
    {
        var generations = heads
            .Where(head => head.Type == type)
            .SelectMany(static head => head.Generations)
            .Where(generation => Lives(heads, generation, now))
            .Distinct()
            .Order()
            .ToArray();
        return generations.Select(generation => LastExpiryOf(heads, generation)).MaxBy(static head => head.ExpirySetAt)! with
        {
            Generations = generations,
            Digest = null,
            FieldsEndAt = null,
            AwaitsUntil = heads.Max(static head => head.AwaitsUntil),
        };
    }
}
