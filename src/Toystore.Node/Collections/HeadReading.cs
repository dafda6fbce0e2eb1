using Toystore.Core.Voting;

namespace Toystore.Node.Collections;

/// <summary>The head of a collection, and how a round has read it.</summary>
/// <param name="Head">The head.</param>
/// <param name="Record">The digest of the head's record.</param>
/// <param name="HasQuorum">True if a strict quorum has given the head, so that other owners can be asked.</param>
/// <param name="Lead">The round's ballot; null if it has none, or has no quorum.</param>
internal readonly record struct HeadReading(CollectionHead Head, ulong Record, bool HasQuorum, SlotLead? Lead)
{
    /// <summary>True if the owners have to be compared, even if a copy adds up to the head's digest (collections.md, rule 8).</summary>
    public bool Doubts(CachedCollection cached) => Head.ConfirmedDigest is null && Lead is not null && cached.ConfirmedAtBallot != Lead;

    /// <summary>True if the head's digest proves that a copy is whole.</summary>
    public bool Proves(CachedCollection cached) => Head.Digest == cached.Digest && !Doubts(cached);

    /// <summary>True if a copy is whole, apart from its arrivals.</summary>
    public bool FindsWhole(CachedCollection cached) =>
        cached is { IsLoaded: true, LacksMemory: false } && (Proves(cached) || (cached.CompleteAtHeadDigest == Record && !Doubts(cached)));
}
