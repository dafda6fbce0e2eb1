namespace Toystore.Core.Logs;

/// <summary>The trust that a voter's disk deserves.</summary>
internal enum DiskTrust : byte
{
    /// <summary>The disk has all that the voter has ever promised or acknowledged, or a leader has made up for it.</summary>
    Verified,

    /// <summary>The voter has restarted. Its disk is probably whole, but a restored snapshot would look the same.</summary>
    Restarted,

    /// <summary>The disk has been replaced, or is known to have lost writes.</summary>
    Lost,
}

/// <summary>A message between voters. Any may be lost, late or repeated.</summary>
/// <param name="Term">The sender's term. A receiver with a lower one adopts it, which is its promise to refuse earlier leaders.</param>
internal abstract record LogMessage(Term Term)
{
    /// <summary>Asks for a <see cref="Status"/>.</summary>
    internal sealed record Poll(Term Term, ulong Survey) : LogMessage(Term);

    /// <summary>Asks for a <see cref="Status"/> as the candidate of the term, so that the receiver leaves it time to win.</summary>
    internal sealed record Prepare(Term Term, ulong Survey) : LogMessage(Term);

    /// <summary>The answer to a <see cref="Poll"/> or a <see cref="Prepare"/>.</summary>
    /// <param name="Term">The voter's term.</param>
    /// <param name="Survey">The id of the question.</param>
    /// <param name="Last">The end of the voter's log.</param>
    /// <param name="Trust">The trust that its disk deserves.</param>
    /// <param name="IsTermSynced">True if the term is on its disk. Only then is it a promise.</param>
    /// <param name="IsLed">True if the voter is a leader or a candidate, or has just heard from one.</param>
    internal sealed record Status(Term Term, ulong Survey, LogPosition Last, DiskTrust Trust, bool IsTermSynced, bool IsLed)
        : LogMessage(Term);

    /// <summary>Asks the voter with the best log for entries that the candidate lacks.</summary>
    /// <param name="Term">The candidate's term.</param>
    /// <param name="Candidate">The log that the candidate has.</param>
    /// <param name="Target">The end of the log that it has chosen. A voter that has restarted since may have another.</param>
    internal sealed record Fetch(Term Term, LogExtent Candidate, LogPosition Target) : LogMessage(Term);

    /// <summary>The answer to a <see cref="Fetch"/>.</summary>
    internal sealed record Fetched(Term Term, LogPiece Piece) : LogMessage(Term);

    /// <summary>Entries from the leader, or its heartbeat if the piece is empty.</summary>
    /// <param name="Term">The leader's term.</param>
    /// <param name="Piece">The entries.</param>
    /// <param name="Commit">The index up to which the leader knows the log to be committed.</param>
    /// <param name="Round">A number that the answer repeats, so that the leader knows how fresh the answer is.</param>
    /// <param name="Verified">The <see cref="Acknowledged.Life"/> of the follower, once that has caught up; otherwise 0.</param>
    internal sealed record Append(Term Term, LogPiece Piece, long Commit, long Round, ulong Verified) : LogMessage(Term);

    /// <summary>A follower's word that it has promised no later term, and has synced the leader's log up to an index.</summary>
    /// <param name="Term">The follower's term.</param>
    /// <param name="Synced">The index.</param>
    /// <param name="Round">The latest round that the follower has heard.</param>
    /// <param name="Life">A random number that names the follower's process.</param>
    internal sealed record Acknowledged(Term Term, long Synced, long Round, ulong Life) : LogMessage(Term);

    /// <summary>The answer to an <see cref="Append"/> that does not continue the follower's log.</summary>
    internal sealed record Rejected(Term Term, LogExtent Follower, long Round) : LogMessage(Term);

    /// <summary>The answer to an <see cref="Append"/> of an earlier term.</summary>
    internal sealed record Outdated(Term Term) : LogMessage(Term);

    /// <summary>The leader's request that the receiver replace it.</summary>
    internal sealed record TakeOver(Term Term) : LogMessage(Term);
}
