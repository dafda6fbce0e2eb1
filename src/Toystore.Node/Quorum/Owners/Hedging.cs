using Toystore.Node.Runtime;

namespace Toystore.Node.Quorum;

/// <summary>
/// Decides when a read asks one more owner than it needs because an answer is late ("The Tail at Scale", Dean and Barroso 2013): after the
/// 95th percentile of recent answers, and for at most one read in twenty, so that slowness does not cause more load. A read that still
/// waits when a quarter of its time has gone asks one more in any case.
/// </summary>
/// <remarks>
/// The percentile is estimated, not computed. Each answer raises the estimate a little if it took longer, and lowers it by a nineteenth of
/// that if not, which balances where one in twenty takes longer. The budget is a token bucket: a read adds a twentieth, a hedge takes one.
/// </remarks>
internal sealed class Hedging(TimeProvider time)
{
    private const double HedgedFraction = 0.05;
    private const double TokensMax = 10;
    private const double MicrosecondsMin = 1000;
    private const double MicrosecondsMax = 500_000;
    private static readonly TimeSpan TimeoutMin = TimeSpan.FromMilliseconds(20);

    // Guards both fields.
    private readonly Lock _lock = new();
    private double _p95Microseconds = 10_000;
    private double _tokens = TokensMax;

    /// <summary>The time to wait before one more owner is asked.</summary>
    public TimeSpan Delay
    {
        get
        {
            lock (_lock)
            {
                return TimeSpan.FromMicroseconds(Math.Max(MicrosecondsMin, _p95Microseconds));
            }
        }
    }

    /// <summary>The time after which an answer is overdue. It is long enough for a garbage collection at either node.</summary>
    public TimeSpan Overdue => new(Math.Max(4 * Delay.Ticks, TimeoutMin.Ticks));

    /// <summary>Returns the time at which a request with this deadline asks one more owner; the deadline at the latest.</summary>
    public Deadline Moment(Deadline deadline)
    {
        var hedge = Deadline.After(Delay, time);
        return hedge.Timestamp < deadline.Timestamp ? hedge : deadline;
    }

    /// <summary>
    /// Records the latency of an answer to a request sent at <paramref name="sent"/> (<see cref="TimeProvider.GetTimestamp"/>).
    /// </summary>
    public void Observe(long sent)
    {
        var took = time.GetElapsedTime(sent).TotalMicroseconds;
        lock (_lock)
        {
            var step = Math.Max(10, _p95Microseconds * 0.02);
            _p95Microseconds += took > _p95Microseconds ? step : -step * HedgedFraction / (1 - HedgedFraction);
            _p95Microseconds = Math.Clamp(_p95Microseconds, 10, MicrosecondsMax);
        }
    }

    /// <summary>Adds one read's share to the hedging budget.</summary>
    public void Earn()
    {
        lock (_lock)
        {
            _tokens = Math.Min(TokensMax, _tokens + HedgedFraction);
        }
    }

    /// <summary>Takes a hedge from the budget. Returns true if one more owner may be asked now.</summary>
    public bool TrySpend()
    {
        lock (_lock)
        {
            if (_tokens < 1)
            {
                return false;
            }

            _tokens--;
            return true;
        }
    }
}
