namespace Toystore.Queues;

/// <summary>
/// A receiver's view of one lease. The cluster starts a lease no earlier than its request was sent. The receiver trusts it for four fifths
/// of its length from then, which leaves time for the handler to stop, and for differences between the nodes' clocks.
/// </summary>
internal sealed class JobLease : IDisposable
{
    private readonly CancellationTokenSource _lost = new();
    private readonly TimeProvider _time;
    private readonly TimeSpan _trusted;
    private readonly ITimer _deadline;
    private long _renewedAt;
    private volatile bool _isDisposed;

    /// <summary>Starts a lease that was requested at the timestamp <paramref name="sentAt"/>.</summary>
    public JobLease(Delivery job, TimeSpan length, long sentAt, TimeProvider time)
    {
        Job = job;
        _time = time;
        Length = length;
        _trusted = length * 0.8;
        _deadline = time.CreateTimer(_ => Cancel(), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        Renewed(sentAt);
    }

    /// <summary>The job.</summary>
    public Delivery Job { get; }

    /// <summary>The length of the lease.</summary>
    public TimeSpan Length { get; }

    /// <summary>The object that can settle the job. Once it is garbage collected, the lease is left to expire.</summary>
    public WeakReference? Holder { get; set; }

    /// <summary>The time since the last successful renewal was sent.</summary>
    public TimeSpan Age => _time.GetElapsedTime(Interlocked.Read(ref _renewedAt));

    /// <summary>True if the lease must not be used or renewed.</summary>
    public bool IsOver => _lost.IsCancellationRequested || Age >= _trusted || Holder is { IsAlive: false };

    /// <inheritdoc cref="ReceivedJob{T}.LeaseLostToken"/>
    public CancellationToken LostToken
    {
        get
        {
            if (!_isDisposed && IsOver)
            {
                Cancel(); // a process that was paused may ask before its timer fires
            }

            return _lost.Token;
        }
    }

    /// <summary>Extends the lease after a renewal that was sent at the timestamp <paramref name="sentAt"/>.</summary>
    public void Renewed(long sentAt)
    {
        Interlocked.Exchange(ref _renewedAt, sentAt);
        _deadline.Change(TimeSpan.FromTicks(Math.Max(0, (_trusted - Age).Ticks)), Timeout.InfiniteTimeSpan);
    }

    /// <summary>Cancels the token on another thread, so that the application's callbacks cannot block the receiver.</summary>
    public void Lose() => IQueueSeams.Post(_time, Cancel);

    /// <summary>Stops the timer of a lease that is being settled.</summary>
    public void Dispose()
    {
        _isDisposed = true;
        _deadline.Dispose();
    }

    private void Cancel() => _lost.CancelSafely();
}
