namespace Toystore.Node.Logs;

/// <summary>Measures the share of the time that a log's loop spends leading, over periods of ten seconds.</summary>
internal sealed class LoopLoad(TimeProvider time)
{
    private static readonly TimeSpan Period = TimeSpan.FromSeconds(10);

    private long _beganAt = time.GetTimestamp();
    private long _busy; // in the units of timestamps

    /// <summary>The share in the last whole period, from 0 to 1. Safe to read from any thread.</summary>
    public double Share
    {
        get => Volatile.Read(ref field);
        private set => Volatile.Write(ref field, value);
    }

    /// <summary>Adds a turn that ends now. Only for the loop.</summary>
    public void Add(long beganAt, bool isLeading)
    {
        var now = time.GetTimestamp();
        _busy += isLeading ? now - beganAt : 0;
        if (time.GetElapsedTime(_beganAt, now) >= Period)
        {
            Share = (double)_busy / (now - _beganAt);
            _beganAt = now;
            _busy = 0;
        }
    }
}
