namespace Toystore.Core.Logs;

/// <summary>The name of one leadership. Terms are totally ordered, and no two candidates ever choose the same one.</summary>
/// <param name="Generation">The <see cref="Electorate"/> that elects the leader. Every term of a later one is higher.</param>
/// <param name="Number">One more than the highest number that the candidate knew.</param>
/// <param name="Nonce">
/// Random bits. They break ties, so there are no split votes. They also keep a node whose disk was restored from leading a term twice.
/// </param>
internal readonly record struct Term(ulong Generation, ulong Number, ulong Nonce) : IComparable<Term>
{
    /// <inheritdoc/>
    public int CompareTo(Term other) => (Generation, Number, Nonce).CompareTo((other.Generation, other.Number, other.Nonce));

    /// <summary>True if <paramref name="left"/> is earlier.</summary>
    public static bool operator <(Term left, Term right) => left.CompareTo(right) < 0;

    /// <summary>True if <paramref name="left"/> is later.</summary>
    public static bool operator >(Term left, Term right) => left.CompareTo(right) > 0;

    /// <summary>True if <paramref name="left"/> is not later.</summary>
    public static bool operator <=(Term left, Term right) => left.CompareTo(right) <= 0;

    /// <summary>True if <paramref name="left"/> is not earlier.</summary>
    public static bool operator >=(Term left, Term right) => left.CompareTo(right) >= 0;

    /// <inheritdoc/>
    public override string ToString() => FormattableString.Invariant($"{Generation}.{Number}.{Nonce >> 48:x4}");
}

/// <summary>
/// The place of an entry. Two logs that have the same position have the same entries up to it. The default is the start of every log.
/// </summary>
/// <param name="Term">The term whose leader appended the entry.</param>
/// <param name="Index">The number of the entry, from 1.</param>
internal readonly record struct LogPosition(Term Term, long Index) : IComparable<LogPosition>
{
    /// <summary>Orders logs by their last positions: the later term is better, and within a term the longer log (Raft §5.4.1).</summary>
    public int CompareTo(LogPosition other) => (Term, Index).CompareTo((other.Term, other.Index));

    /// <inheritdoc/>
    public override string ToString() => FormattableString.Invariant($"{Index}@{Term}");
}
