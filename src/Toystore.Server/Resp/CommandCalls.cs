namespace Toystore.Server.Resp;

/// <summary>Statistics of the calls of one command, since the node started or since <c>CONFIG RESETSTAT</c>.</summary>
internal sealed class CommandCalls
{
    private long _count;
    private long _ticks;
    private long _failed;
    private long _rejected;

    /// <summary>The number of calls that ran.</summary>
    public long Count => Volatile.Read(ref _count);

    /// <summary>The total duration of these calls.</summary>
    public TimeSpan Took => new(Volatile.Read(ref _ticks));

    /// <summary>The number of these calls that returned an error.</summary>
    public long Failed => Volatile.Read(ref _failed);

    /// <summary>The number of requests that were refused without running.</summary>
    public long Rejected => Volatile.Read(ref _rejected);

    /// <summary>Counts a call that ran.</summary>
    public void Add(TimeSpan took, bool hasFailed)
    {
        Interlocked.Increment(ref _count);
        Interlocked.Add(ref _ticks, took.Ticks);
        if (hasFailed)
        {
            Fail();
        }
    }

    /// <summary>Counts so many calls that ran together.</summary>
    public void Add(TimeSpan took, int calls)
    {
        Interlocked.Add(ref _count, calls);
        Interlocked.Add(ref _ticks, took.Ticks);
    }

    /// <summary>Counts the error of a call.</summary>
    public void Fail() => Interlocked.Increment(ref _failed);

    /// <summary>Counts a request that was refused.</summary>
    public void Reject() => Interlocked.Increment(ref _rejected);

    /// <summary>Resets all counters to zero.</summary>
    public void Clear()
    {
        Volatile.Write(ref _count, 0);
        Volatile.Write(ref _ticks, 0);
        Volatile.Write(ref _failed, 0);
        Volatile.Write(ref _rejected, 0);
    }
}
