using Toystore.Node.Runtime;

namespace Toystore.Node.Healing;

/// <summary>
/// The speed of healing, in bytes a second. It rises a little with every answer, and halves when a member does not answer or is overloaded
/// (additive increase, multiplicative decrease, as in TCP). It starts at 4 MiB/s, and stays between 256 KiB/s and 64 MiB/s. Healing uses
/// the share of it that clients leave (<see cref="Foreground"/>), but at least 2 MiB/s, which costs a few percent of a core. Otherwise a
/// node would take days to join a busy cluster. Where no client waits for this node, healing runs 16 times as fast.
/// </summary>
internal sealed class HealingPace(TimeProvider time, Foreground foreground, double howeverBusy = HealingPace.HoweverBusy)
{
    private const double BytesPerSecondMin = 256 << 10;
    private const double BytesPerSecondMax = 64 << 20;
    private const double IncreasePerAnswer = 128 << 10;
    private const int SpeedupWithoutClients = 16;

    /// <summary>The bytes a second that clients leave to healing, however busy they are.</summary>
    public const double HoweverBusy = 2 << 20;

    private readonly Lock _lock = new(); // guards all fields
    private double _bytesPerSecond = 4 << 20;
    private double _share = 1;
    private long _bookedUntil;

    /// <summary>The clients' load, to which healing gives way.</summary>
    public Foreground Foreground => foreground;

    /// <summary>The present speed in bytes a second.</summary>
    public double BytesPerSecond
    {
        get
        {
            lock (_lock)
            {
                return RateAt(_share);
            }
        }
    }

    /// <summary>Halves the speed, after a request that failed.</summary>
    public void Slow()
    {
        lock (_lock)
        {
            _bytesPerSecond = Math.Max(BytesPerSecondMin, _bytesPerSecond / 2);
        }
    }

    /// <summary>Counts bytes that went through, and waits until the next ones may go.</summary>
    public async ValueTask SpendAsync(long bytes, CancellationToken cancellationToken)
    {
        var share = foreground.Spend(bytes);
        if (foreground.IsAlone)
        {
            share = SpeedupWithoutClients;
        }

        TimeSpan wait;
        lock (_lock)
        {
            _share = share;
            var now = time.GetTimestamp();
            _bookedUntil = Math.Max(_bookedUntil, now) + (long)(bytes / RateAt(share) * time.TimestampFrequency);
            _bytesPerSecond = Math.Min(BytesPerSecondMax, _bytesPerSecond + IncreasePerAnswer);
            wait = time.GetElapsedTime(now, _bookedUntil);
        }

        // A wait below a timer's tick is not worth a timer: it adds up until it is.
        if (wait >= TimeSpan.FromMilliseconds(10))
        {
            await Task.Delay(wait, time, cancellationToken);
        }
    }

    // To be called with the lock held.
    private double RateAt(double share) => Math.Max(_bytesPerSecond * share, Math.Min(_bytesPerSecond, howeverBusy));
}
