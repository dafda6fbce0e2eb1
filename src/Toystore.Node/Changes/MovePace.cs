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

    private static readonly TimeSpan Shortest = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan Longest = TimeSpan.FromMinutes(1);

    private readonly Lock _lock = new(); // guards all fields
    private ulong _lineage;
    private int _from;
    private int _last;
    private long _since;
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
            if (epoch.Lineage != _lineage || copies > _last || _last == 0)
            {
                _lineage = epoch.Lineage;
                _from = copies;
                _last = copies;
                _since = now;
                return;
            }

            _last = copies;
            var passed = time.GetElapsedTime(_since, now);
            if (passed >= Shortest && copies < _from)
            {
                _copiesPerSecond = (_from - copies) / passed.TotalSeconds;
            }
            else if (passed >= Longest)
            {
                _copiesPerSecond = null;
            }

            if (passed >= Longest)
            {
                _from = copies;
                _since = now;
            }
        }
    }
}
