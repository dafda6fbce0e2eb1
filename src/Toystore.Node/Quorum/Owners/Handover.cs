namespace Toystore.Node.Quorum;

/// <summary>
/// The writes that other nodes forward to this one. A write that is cut off has an unknown outcome, so a node that stops first refuses
/// new ones, which go to the next owner, and finishes those in progress.
/// </summary>
internal sealed class Handover
{
    private int _underway;
    private bool _isClosed;

    /// <summary>The number of forwarded writes that have begun and not ended.</summary>
    public int Underway => Volatile.Read(ref _underway);

    /// <summary>Counts a write as under way until <see cref="Leave"/>. False if it must not begin.</summary>
    public bool TryEnter()
    {
        Interlocked.Increment(ref _underway);
        if (!Volatile.Read(ref _isClosed))
        {
            return true;
        }

        Leave();
        return false;
    }

    /// <summary>Ends a write that <see cref="TryEnter"/> has counted.</summary>
    public void Leave() => Interlocked.Decrement(ref _underway);

    /// <summary>Stops accepting writes.</summary>
    public void Close() => Interlocked.Exchange(ref _isClosed, true);
}
