namespace Toystore.Core.Placement;

/// <summary>
/// N, R and W: the copies of each key, the answers that a read needs, and the answers that a write needs. 1 to <see cref="CopiesMax"/>
/// copies, 1 to N answers. Default 3, 2, 2. R + W &lt;= N is allowed, because a caller may prefer speed, but then a read may miss the write
/// before it (<see cref="Overlap"/>).
/// </summary>
internal readonly record struct Quorums(int Copies, int Reads, int Writes)
{
    /// <summary>The most copies of a key.</summary>
    public const int CopiesMax = 16;

    /// <summary>The default: N = 3, R = 2, W = 2.</summary>
    public static Quorums Default => new(3, 2, 2);

    /// <summary>
    /// True if every R answers and every W answers have a replica in common, so that a read sees every write completed before it.
    /// </summary>
    public bool Overlap => Reads + Writes > Copies;

    /// <summary>The quorums of a read-modify-write: these if they overlap, otherwise majorities of the copies.</summary>
    public Quorums Strict => Overlap ? this : new Quorums(Copies, (Copies / 2) + 1, (Copies / 2) + 1);

    /// <summary>
    /// The number of owners that must include one with any given completed write: N - W + 1. A member that has merged from so many owners
    /// has every acknowledged write.
    /// </summary>
    public int Covering => Copies - Writes + 1;

    /// <summary>The number of owners that every read must ask one of: N - R + 1. If so many refuse, no read succeeds.</summary>
    public int Fencing => Copies - Reads + 1;

    /// <summary>
    /// Returns the quorums of a slot with <paramref name="owners"/> owners (1 or more). With N owners, these are unchanged. With any other
    /// number - in a cluster that is still too small, or during a change of N - N is that number, and R and W are its majority.
    /// </summary>
    public Quorums ForOwners(int owners) => owners == Copies ? this : new Quorums(owners, (owners / 2) + 1, (owners / 2) + 1);

    /// <inheritdoc/>
    public override string ToString() => FormattableString.Invariant($"N={Copies} R={Reads} W={Writes}");
}
