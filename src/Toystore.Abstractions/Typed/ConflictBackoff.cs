namespace Toystore;

/// <summary>The pauses between the attempts of one optimistic update: exponential backoff with full jitter.</summary>
/// <remarks>
/// Writers collide when their attempts overlap, so the window is measured in attempts: eight at first, and twice as many after each
/// conflict. It is capped at an eighth of the time left, so that a writer that keeps losing tries more often before it gives up.
/// </remarks>
/// <param name="limit">The time, from now, after which no new attempt begins.</param>
/// <param name="time">The clock.</param>
/// <param name="random">The source of jitter; null for the system's.</param>
internal sealed class ConflictBackoff(TimeSpan limit, TimeProvider time, Random? random = null)
{
    private static readonly TimeSpan AttemptMin = TimeSpan.FromMilliseconds(1);

#pragma warning disable RS0030 // an application has no seed; the simulator passes its own source
    private readonly Random _random = random ?? Random.Shared;
#pragma warning restore RS0030
    private readonly long _began = time.GetTimestamp();
    private TimeSpan _attemptBegan;
    private double _windowAttempts = 8;

    /// <summary>Waits until the next attempt is due. Returns false at once if the time is up.</summary>
    public async ValueTask<bool> TryWaitAsync(CancellationToken cancellationToken)
    {
        var elapsed = time.GetElapsedTime(_began);
        if (elapsed >= limit)
        {
            return false;
        }

        var attemptTicks = Math.Max((elapsed - _attemptBegan).Ticks, AttemptMin.Ticks);
        var windowTicks = Math.Min(attemptTicks * _windowAttempts, (limit - elapsed).Ticks / 8);
        await Task.Delay(AttemptMin + TimeSpan.FromTicks((long)(windowTicks * _random.NextDouble())), time, cancellationToken);
        _windowAttempts *= 2;
        _attemptBegan = time.GetElapsedTime(_began);
        return true;
    }
}
