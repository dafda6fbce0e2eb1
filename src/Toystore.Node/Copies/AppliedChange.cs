using Toystore.Core;
using Toystore.Core.Versions;

namespace Toystore.Node.Copies;

/// <summary>Handles a change to one of this node's copies. The bytes of its key are valid only during the call.</summary>
internal delegate void AppliedHandler(in AppliedChange change);

/// <summary>A change of one of this node's copies (<see cref="Replica.Applied"/>).</summary>
/// <param name="Key">The key of the record.</param>
/// <param name="Dot">The dot of its last write; <c>default</c> if it has no version any more.</param>
/// <param name="Kind">The kind of that write; a tombstone if there is none.</param>
/// <param name="Origin">The source of the change.</param>
internal readonly record struct AppliedChange(Key Key, Dot Dot, ValueKind Kind, ChangeOrigin Origin)
{
    /// <summary>True if the record held a collection's head (the record under the collection's own key) before.</summary>
    public bool HadHead { get; init; }

    /// <summary>True if the record had only one version before: the head of a collection without element records.</summary>
    public bool WasWhollyPacked { get; init; }

    /// <summary>The record before the change, if a write that got its dot here has replaced all its heads; otherwise null.</summary>
    public Container? ReplacedHeads { get; init; }

    /// <summary>True if the record has the head of a collection now.</summary>
    public bool HasHead { get; init; }

    /// <summary>True if its last write is a head that awaits elements, and so has to be looked at again when the floor has risen.</summary>
    public bool AwaitsElements { get; init; }

    /// <summary>The time until which the old record had a visible value (<see cref="Core.Healing.TreeChange.Showed"/>).</summary>
    public UnixTime Showed { get; init; }

    /// <summary>The time until which the new record has a visible value.</summary>
    public UnixTime Shows { get; init; }

    /// <summary>
    /// The record before the change, without values, if its last write had expired when the new one was made; otherwise null. Set only
    /// while <see cref="Replica.IsWatched"/>.
    /// </summary>
    public Container? Expired { get; init; }

    /// <summary>The expiry of the hash field that the record holds now; <c>default</c> if there is none.</summary>
    public UnixTime FieldExpiresAt { get; init; }

    /// <summary>True if the record was written in one batch with others, as those of a stream are.</summary>
    public bool IsOfSet { get; init; }

    /// <summary>The length of the record in bytes; 0 if it has only tombstones or is gone.</summary>
    public int Bytes { get; init; }

    /// <summary>True if the store has not confirmed the write.</summary>
    public bool HasFailed { get; init; }

    /// <summary>True if the record has several versions now.</summary>
    public bool HasSiblings { get; init; }

    /// <summary>
    /// Describes the change from one container to another. <paramref name="self"/>: the actor under which this node mints.
    /// </summary>
    public static AppliedChange Of(Key key, Container before, Container after, ActorId self)
    {
        var last = after.LastWrite;
        var origin = last?.Dot.Actor == self && !before.Context.Covers(last.Dot) ? ChangeOrigin.Minted : ChangeOrigin.Arrived;
        return new AppliedChange(key, last?.Dot ?? default, last?.Kind ?? ValueKind.Tombstone, origin)
        {
            HadHead = before.Has(ValueKind.Collection),
            WasWhollyPacked = before.Siblings is [{ Kind: ValueKind.Collection, ContentType: MediaTypes.OfPackedHead }],
            ReplacedHeads =
                origin == ChangeOrigin.Minted && before.Has(ValueKind.Collection) && !after.Has(ValueKind.Collection) ? before : null,
            HasHead = after.Has(ValueKind.Collection),
            AwaitsElements = last is not null && IsAwaitingHead(last.Kind, last.Value.Span),
            FieldExpiresAt = ExpiringFields.ExpiryOf(after) ?? default,
            HasSiblings = after.Siblings.Length > 1,
        };
    }

    /// <summary>True for a version that <see cref="AwaitsElements"/>.</summary>
    public static bool IsAwaitingHead(ValueKind kind, ReadOnlySpan<byte> value)
    {
        const int AwaitedReadingAt = 3 + sizeof(ulong); // a varint, after a head's format, type, flags and digest
        return kind == ValueKind.Collection && value.Length > AwaitedReadingAt && value[AwaitedReadingAt] != 0;
    }
}

/// <summary>The sources of changes of a copy.</summary>
internal enum ChangeOrigin : byte
{
    /// <summary>A write that got its dot here.</summary>
    Minted,

    /// <summary>A write of an element that this node has merged, so that its collection in memory has it already.</summary>
    Merge,

    /// <summary>A container from another node, from a hint or from a repair.</summary>
    Arrived,

    /// <summary>A sweep, which removes only what no read shows.</summary>
    Swept,

    /// <summary>A sweep that has removed a value of an element.</summary>
    Purged,
}
