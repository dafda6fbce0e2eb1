namespace Toystore.Node.Clients;

/// <summary>
/// Tells connections when to stop reading because the node has enough work. A connection then waits only for its own earlier requests, so
/// no client can hold up another, and a client that waits for each reply is never paused. Safe to call from any thread.
/// </summary>
/// <param name="underway">Returns the number of requests under way, without blocked clients and gathered <c>GET</c>s.</param>
/// <param name="requestsMax">The number of such requests beyond which the node refuses more.</param>
internal sealed class PipelineLimit(Func<int> underway, int requestsMax)
{
    private const int BusyDepth = 4; // requests that each connection of a busy node may have under way
    private const int BusyRequests = 3072; // below the number of calls that a link to another node takes

    private long _pauses;

    /// <summary>The number of times that a connection was told to pause.</summary>
    public long Pauses => Volatile.Read(ref _pauses);

    /// <summary>Returns true, and counts a pause, if a connection with so many requests under way has to wait for them.</summary>
    public bool TryPause(int depth)
    {
        var requests = underway();
        var pauses = 2 * requests >= requestsMax || (requests >= BusyRequests && depth >= BusyDepth);
        if (pauses)
        {
            Interlocked.Increment(ref _pauses);
        }

        return pauses;
    }
}
