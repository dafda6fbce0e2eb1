namespace Toystore.Node.Routing;

/// <summary>
/// Tells connections when to stop reading because the node has enough work. A connection then waits only for its own earlier requests, so
/// no client can hold up another, and a client that waits for each reply is never paused. Safe to call from any thread.
/// </summary>
/// <param name="underway">Returns the number of requests under way, without blocked clients and batches of plain requests.</param>
/// <param name="requestsMax">The number of such requests beyond which the node refuses more.</param>
/// <param name="timeout">The timeout of a request.</param>
/// <param name="time">The node's clock.</param>
internal sealed class PipelineLimit(Func<int> underway, int requestsMax, TimeSpan timeout, TimeProvider time)
{
    /// <summary>The number of requests that each connection of a busy node may have under way.</summary>
    public const int BusyDepth = 4;

    private const int BusyRequests = 3072; // below the number of calls that a link to another node takes
    private const int KeysMin = 256;
    private const int KeysAtFirst = 1024;
    private const int KeysMax = 8192;

    // Threads may overwrite each other's changes of the allowance, which only delays its adjustment.
    private volatile int _keysAllowed = KeysAtFirst;
    private long _adjustedAt;
    private int _batchedKeys;
    private long _pauses;

    /// <summary>The number of times that a connection was told to pause.</summary>
    public long Pauses => Volatile.Read(ref _pauses);

    /// <summary>Counts keys in batches of plain requests, until <see cref="EndBatched"/>.</summary>
    public void BeginBatched(int keys)
    {
        var load = Interlocked.Add(ref _batchedKeys, keys);
        var startsBurst = load >= KeysAtFirst && load - keys < KeysAtFirst;
        if (startsBurst && time.GetElapsedTime(Volatile.Read(ref _adjustedAt)) > timeout / 2)
        {
            _keysAllowed = Math.Min(_keysAllowed, KeysAtFirst); // this burst may be of costlier work than the last
        }
    }

    /// <summary>
    /// Stops counting keys that <see cref="BeginBatched"/> has counted, and adjusts the number of keys allowed. A batch times out from its
    /// start, so the number falls if these keys were slow, and rises if they were fast.
    /// </summary>
    public void EndBatched(int keys, TimeSpan took)
    {
        var load = Interlocked.Add(ref _batchedKeys, -keys) + keys;
        var allowed = _keysAllowed;
        if (2 * load >= Math.Min(allowed, KeysAtFirst))
        {
            var change =
                took > timeout / 8 ? -keys / 2
                : took < timeout / 16 && 2 * load >= allowed ? keys / 2
                : 0;
            _keysAllowed = Math.Clamp(allowed + change, KeysMin, KeysMax);
            Volatile.Write(ref _adjustedAt, time.GetTimestamp());
        }
    }

    /// <summary>Returns true, and counts a pause, if a connection with so many requests under way has to wait for them.</summary>
    public bool TryPause(int depth)
    {
        var requests = underway();
        var isBusy = requests >= BusyRequests || Volatile.Read(ref _batchedKeys) >= _keysAllowed;
        var pauses = 2 * requests >= requestsMax || (isBusy && depth >= BusyDepth);
        if (pauses)
        {
            Interlocked.Increment(ref _pauses);
        }

        return pauses;
    }
}
