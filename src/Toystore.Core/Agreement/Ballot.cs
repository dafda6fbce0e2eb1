namespace Toystore.Core.Agreement;

/// <summary>
/// The name of one attempt to get a decree chosen, ordered by number first (Lamport, "Paxos Made Simple", §2.2). No two attempts share a
/// ballot: <paramref name="Attempt"/> is drawn at random for each, so that a proposer that restarts and has forgotten its numbers never
/// uses a ballot twice. The default is lower than any attempt's.
/// </summary>
/// <param name="Number">The number, from 1: above every number that the proposer has heard of.</param>
/// <param name="Proposer">The node that makes the attempt.</param>
/// <param name="Attempt">64 random bits.</param>
internal readonly record struct Ballot(ulong Number, NodeId Proposer, ulong Attempt) : IComparable<Ballot>
{
    /// <inheritdoc/>
    public int CompareTo(Ballot other) =>
        Number != other.Number ? Number.CompareTo(other.Number)
        : Proposer != other.Proposer ? Proposer.CompareTo(other.Proposer)
        : Attempt.CompareTo(other.Attempt);

    /// <inheritdoc/>
    public override string ToString() => FormattableString.Invariant($"{Number}/{Proposer}/{Attempt:x}");
}
