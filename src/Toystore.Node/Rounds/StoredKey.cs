using Toystore.Commands;
using Toystore.Core;
using Toystore.Core.Versions;
using Toystore.Node.Collections;

namespace Toystore.Node.Rounds;

/// <summary>An open key with what is stored of it.</summary>
/// <param name="key">The key.</param>
/// <param name="found">The content that commands find.</param>
/// <param name="record">The record of the key, which a write replaces.</param>
/// <param name="certainty">The degree to which the key is known.</param>
internal sealed class StoredKey(Key key, KeyContent found, Container record, Certainty certainty) : OpenKey(key, found)
{
    /// <summary>The record of the key, which a write replaces.</summary>
    public Container Record => record;

    /// <summary>The degree to which the key is known.</summary>
    public Certainty Certainty => certainty;

    /// <summary>The head in the record, expired or not; null if there is none.</summary>
    public CollectionHead? Head { get; init; }

    /// <summary>The cached collection of that head; null if it has no element records.</summary>
    public CachedCollection? Cached { get; init; }

    /// <summary>The packed elements of <see cref="Cached"/> when the key was opened.</summary>
    public PackedOverlay Overlay { get; init; } = PackedOverlay.None;

    /// <summary>The reason why the strict read has failed, if it is not that too few owners can be reached; null otherwise.</summary>
    public WriteOutcome.NotDone? Transient { get; init; }

    /// <summary>The result of <see cref="KeyReader.IsOnWritableSideAsync"/> in this round; null until it is needed.</summary>
    public bool? IsOnWritableSide { get; set; }

    /// <summary>True if the collection was not in memory before.</summary>
    public bool IsNewlyLoaded { get; init; }

    /// <summary>True if the head has to be written before the collection is shown (collections.md, rule 9).</summary>
    public bool RepairsHead { get; init; }

    /// <summary>
    /// For each element name that the round has changed, the element that was stored before, or null if it is new. Null if the round has
    /// changed no element.
    /// </summary>
    public Dictionary<Element, Element?>? Replaced { get; set; }
}

/// <summary>The strength of the read that has opened a key, from the weakest to the strongest. The values are compared by order.</summary>
internal enum Certainty
{
    /// <summary>Read from this node's copy, which may lack anything: enough for a write that merges.</summary>
    Alone,

    /// <summary>
    /// Read from this node's copy, as an owner that knows the key and has content for it: enough for a read that may be stale.
    /// </summary>
    Stale,

    /// <summary>Read from a quorum in this node's region: enough for a read that may be stale, even if the key is absent.</summary>
    InRegion,

    /// <summary>Read from R members, stand-ins included: enough for a read.</summary>
    Sloppy,

    /// <summary>
    /// Read from a strict quorum that could not hold the key, or has no space for this node's newer copy: not enough for an atomic
    /// operation.
    /// </summary>
    ForReads,

    /// <summary>Read with every write that a strict quorum has taken: enough for an atomic operation.</summary>
    Strict,
}
