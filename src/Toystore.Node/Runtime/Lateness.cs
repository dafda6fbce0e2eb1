namespace Toystore.Node.Runtime;

/// <summary>
/// Measures how late the requests of one connection arrive, so that a request that lay in a socket for longer than its sender waited is not
/// carried out.
/// </summary>
/// <remarks>
/// Each request carries the reading of its sender's monotonic clock when it was sent. The two clocks have nothing in common but their pace,
/// so the difference between sending and arriving says nothing by itself. But the smallest difference seen so far is that of a request that
/// nothing delayed, and any excess over it is delay. The pace of two clocks differs a little, so the smallest difference may grow with the
/// time since the last request: by a twentieth of it, and a second at most.
/// <para>
/// The clock of a suspended machine, or virtual machine, may resume where it stopped. That shifts the difference, and requests sent before
/// the suspension cannot be told from requests sent after it. So a connection whose difference has changed permanently is closed, and the
/// next connection measures anew. Two other delays must not be taken for such a shift. Requests that a network partition has held up arrive
/// together when it ends, and later requests are in time again. A value of 16 MiB may take seconds to arrive, and so may the requests
/// behind it: the time from the first byte of a request to its last says nothing of clocks.
/// </para>
/// </remarks>
internal struct Lateness
{
    private const long DriftShare = 20;
    private const long ChangeMicrosecondsMax = 1_000_000; // also the maximum drift, and how long every request may be that late

    private long _least; // the smallest difference between arrival and sending, in µs
    private long _lastArrival;
    private long? _lateSince;
    private long _receiving; // the µs that requests took to arrive since the last one that was in time

    /// <summary>Starts with a message that counts as not late.</summary>
    /// <param name="sent">The sender's clock when the message was sent, in µs.</param>
    /// <param name="arrived">This node's clock when the message arrived, in µs.</param>
    public Lateness(ulong sent, long arrived)
    {
        _least = arrived - (long)sent;
        _lastArrival = arrived;
    }

    /// <summary>Converts a timestamp of this node's monotonic clock (<see cref="TimeProvider.GetTimestamp"/>) to µs.</summary>
    public static long Clock(long timestamp, TimeProvider time) => (long)(timestamp * (1e6 / time.TimestampFrequency));

    /// <summary>
    /// Returns the µs by which the delay of a request exceeds the smallest that the connection has shown; null if one of the clocks has
    /// stood still. All clocks are in µs, as in the constructor.
    /// </summary>
    /// <param name="sent">The sender's clock when the request was sent.</param>
    /// <param name="arrived">This node's clock when all of the request had arrived.</param>
    /// <param name="began">This node's clock when the first bytes had arrived; null if they came with the last ones.</param>
    public long? Of(ulong sent, long arrived, long? began = null)
    {
        var difference = arrived - (long)sent;
        var drift = Math.Min((arrived - _lastArrival) / DriftShare, ChangeMicrosecondsMax);
        if (difference < _least - drift - ChangeMicrosecondsMax)
        {
            return null;
        }

        _least = Math.Min(difference, _least + drift);
        _lastArrival = arrived;
        var late = difference - _least;
        _receiving = late > ChangeMicrosecondsMax ? _receiving + (arrived - (began ?? arrived)) : 0;
        _lateSince = late - _receiving > ChangeMicrosecondsMax ? _lateSince ?? arrived : null;
        return arrived - _lateSince > ChangeMicrosecondsMax ? null : late;
    }
}
