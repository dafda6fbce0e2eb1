using Toystore.Core.Placement;

namespace Toystore.Node.Changes;

/// <summary>
/// Measures how fast the cluster makes copies, as long as <see cref="Look"/> is called. The measurement starts again every minute, and at
/// once when a change adds copies or the lineage is another.
/// </summary>
internal sealed class MovePace(TimeProvider time)
{
    /// <summary>
    /// The bytes that a gaining member is assumed to receive in a second until the speed has been measured. Healing runs at 0.25 to 64
    /// MiB/s, as clients leave room for it.
    /// </summary>
    public const double BytesPerSecondAssumed = 16 << 20;

    private static readonly TimeSpan MeasurementMin = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan MeasurementMax = TimeSpan.FromMinutes(1);

    private readonly Lock _lock = new(); // guards all fields
    private ulong _lineage;
    private int _copiesAtStart;
    private int _copiesLeft;
    private long _startedAt;
    private double? _copiesPerSecond;

    /// <summary>
    /// The number of copies that the cluster makes in a second; null if it was never measured, or no copy has been made for a minute.
    /// </summary>
    public double? CopiesPerSecond
    {
        get
        {
            lock (_lock)
            {
                return _copiesPerSecond;
            }
        }
    }

    /// <summary>Records the number of copies that are still to be made.</summary>
    public void Look(Epoch epoch, int copies)
    {
        lock (_lock)
        {
            var now = time.GetTimestamp();
            if (epoch.Lineage != _lineage || copies > _copiesLeft || _copiesLeft == 0)
            {
                _lineage = epoch.Lineage;
                _copiesAtStart = copies;
                _copiesLeft = copies;
                _startedAt = now;
                return;
            }

            _copiesLeft = copies;
            var passed = time.GetElapsedTime(_startedAt, now);
            if (passed >= MeasurementMin && copies < _copiesAtStart)
            {
                _copiesPerSecond = (_copiesAtStart - copies) / passed.TotalSeconds;
            }
            else if (passed >= MeasurementMax)
            {
                _copiesPerSecond = null;
            }

            if (passed >= MeasurementMax)
            {
                _copiesAtStart = copies;
                _startedAt = now;
            }
        }
    }
}
