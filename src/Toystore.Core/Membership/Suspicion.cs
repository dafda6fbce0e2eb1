namespace Toystore.Core.Membership;

/// <summary>
/// The time that a suspected member has to refute, and the members that accuse it (Lifeguard §IV.B). A single accuser may itself be the one
/// in trouble, so the time starts at the longest. Each further independent accuser shortens it, at first by much and then by little:
/// <code>
/// longest - (longest - shortest) · log(C + 1) / log(K + 1)      C accusers beyond the first, K of them are enough
///
/// with K = 3, 8 s to 48 s:  C = 0: 48 s   1: 28 s   2: 16.3 s   3: 8 s
/// </code>
/// </summary>
internal sealed class Suspicion
{
    private readonly Instant _began;
    private readonly TimeSpan _shortest;
    private readonly TimeSpan _longest;
    private readonly int _enough;
    private readonly List<NodeId> _accusers = new(1);

    /// <param name="now">Now.</param>
    /// <param name="by">The first accuser.</param>
    /// <param name="shortest">The time to refute when enough others agree.</param>
    /// <param name="longest">The time to refute while nobody else agrees.</param>
    /// <param name="enough">The number of accusers beyond the first that suffice for the shortest time (K); 0: the shortest time at
    /// once.</param>
    public Suspicion(Instant now, NodeId by, TimeSpan shortest, TimeSpan longest, int enough)
    {
        _began = now;
        _shortest = shortest;
        _longest = longest;
        _enough = enough;
        _accusers.Add(by);
    }

    /// <summary>The time at which the member is declared dead.</summary>
    public Instant Ends => _began + TimeGiven(_shortest, _longest, _enough, _accusers.Count - 1);

    /// <summary>Adds an accuser. True if it is a new one and shortens the time, which is news to pass on.</summary>
    public bool Confirm(NodeId by)
    {
        if (_accusers.Count > _enough || _accusers.Contains(by))
        {
            return false;
        }

        _accusers.Add(by);
        return true;
    }

    /// <summary>Returns the time to refute after this many confirmations, by the formula above.</summary>
    public static TimeSpan TimeGiven(TimeSpan shortest, TimeSpan longest, int enough, int confirmations) =>
        enough == 0 || confirmations >= enough
            ? shortest
            : longest - ((longest - shortest) * (Math.Log(confirmations + 1) / Math.Log(enough + 1)));
}
