namespace Toystore;

/// <summary>
/// Remembers that a store hangs, for callers that can do without it. After a call has failed slowly, one probe at a time runs in the
/// background. The store counts as hung once that has taken a moment too, and until a probe ends quickly. A quick failure is no reason to
/// skip the store: it costs nobody any time, and may concern one key only. Safe to call from any thread.
/// </summary>
internal sealed class OutageProbe(TimeProvider time)
{
    private static readonly TimeSpan Slow = TimeSpan.FromMilliseconds(500);

    private Outage? _outage;

    /// <summary>True if calls should fail at once. Starts the next probe, so none runs while nobody asks.</summary>
    public bool IsHung()
    {
        if (Volatile.Read(ref _outage) is not { } outage || time.GetElapsedTime(outage.Began) < Slow)
        {
            return false;
        }

        _ = ProbeAsync(outage);
        return Volatile.Read(ref _outage) == outage;
    }

    /// <summary>Notes that a call has failed. <paramref name="probe"/> makes a harmless call to the same store.</summary>
    public void NoteFailure(long callBegan, Func<Task> probe)
    {
        var outage = new Outage(time.GetTimestamp(), probe);
        if (time.GetElapsedTime(callBegan) >= Slow && Interlocked.CompareExchange(ref _outage, outage, null) is null)
        {
            _ = ProbeAsync(outage);
        }
    }

    private async Task ProbeAsync(Outage outage)
    {
        if (Interlocked.Exchange(ref outage.IsProbing, true))
        {
            return;
        }

        Untraced.Begin();
        FailFast.Begin();
        var began = time.GetTimestamp();
        var probing = outage.Probe();
        await Task.WhenAny(probing);
        if (probing.Exception is null || time.GetElapsedTime(began) < Slow)
        {
            Volatile.Write(ref _outage, null);
        }
        else
        {
            Volatile.Write(ref outage.IsProbing, false);
        }
    }

    private sealed class Outage(long began, Func<Task> probe)
    {
        public bool IsProbing;

        public long Began => began;

        public Func<Task> Probe => probe;
    }
}
