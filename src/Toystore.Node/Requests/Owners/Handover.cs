namespace Toystore.Node.Requests;

/// <summary>
/// The writes that other nodes forward to this one, so that a node which stops can hand them over to the next owners. A write that is cut
/// off has an unknown outcome, and two owners that run atomic operations on one key at the same time may give out a number twice. So a node
/// first stops accepting writes and finishes those in progress. Only then does it refuse atomic operations, and tell the members that it
/// leaves.
/// </summary>
internal sealed class Handover
{
    /// <summary>The outcome that tells the sender of an atomic operation to try the next owner.</summary>
    public static readonly WriteOutcome.NotDone Stopping = new(NotDoneReason.Overloaded, "An owner of the key is stopping.")
    {
        Code = RefusalCode.Stopping,
    };

    private readonly TaskCompletionSource _over = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private int _underway;
    private bool _isClosed;

    /// <summary>The number of forwarded writes that have begun and not ended.</summary>
    public int Underway => Volatile.Read(ref _underway);

    /// <summary>True once no more writes begin.</summary>
    public bool IsClosed => Volatile.Read(ref _isClosed);

    /// <summary>Completes when atomic operations may be refused.</summary>
    public Task Over => _over.Task;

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

    /// <summary>Notes that the writes under way have ended, or that their time is up.</summary>
    public void End() => _over.TrySetResult();
}
