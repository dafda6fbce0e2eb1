namespace Toystore.Client;

/// <summary>The time for which no node has accepted one kind of call. Safe to use from any thread.</summary>
internal sealed class Outage
{
    private readonly Lock _lock = new(); // guards both times
    private volatile bool _isOn;
    private TimeSpan _beganAt;
    private TimeSpan _lastMetAt;

    /// <summary>Notes that a call has found no node, and returns how long that has been so.</summary>
    public TimeSpan Meet(TimeSpan now)
    {
        lock (_lock)
        {
            // Nodes are not probed for long without calls, so an outage may have ended unnoticed.
            if (!_isOn || now - _lastMetAt > NodeMonitor.InterestLasts)
            {
                _beganAt = now;
                _isOn = true;
            }

            _lastMetAt = now;
            return now - _beganAt;
        }
    }

    /// <summary>Notes that a node accepts calls.</summary>
    public void End()
    {
        if (_isOn)
        {
            _isOn = false;
        }
    }
}
