namespace Toystore.Locks;

/// <summary>
/// Renews a lock until it is released or lost. The timers keep a lease alive, but not its handle. Once the garbage collector has taken the
/// handle, nobody can release the lock, so it counts as lost and expires.
/// </summary>
internal sealed class LockLease : IAsyncDisposable
{
    private readonly Lock _lock = new(); // guards _renewedAt and _isReleased
    private readonly CancellationTokenSource _lost = new();
    private readonly WeakReference _handle;
    private readonly LockCommands _commands;
    private readonly string _id;
    private readonly ITimer _renewal;
    private readonly ITimer _deadline;
    private long _renewedAt;
    private bool _isReleased;

    /// <summary>Starts renewing a lock whose last renewal was sent at the timestamp <paramref name="renewedAt"/>.</summary>
    public LockLease(ToystoreLockHandle handle, LockCommands commands, string id, long renewedAt)
    {
        _handle = new WeakReference(handle);
        _commands = commands;
        _id = id;
        _renewedAt = renewedAt;
        _renewal = commands.Time.CreateTimer(state => _ = RenewAsync(), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        _deadline = commands.Time.CreateTimer(_ => Lose(), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        Renewed(renewedAt);
    }

    /// <inheritdoc cref="ToystoreLockHandle.HandleLostToken"/>
    public CancellationToken LostToken
    {
        get
        {
            bool isOver;
            lock (_lock)
            {
                ObjectDisposedException.ThrowIf(_isReleased, typeof(ToystoreLockHandle));
                isOver = Until(_commands.Trusted) == TimeSpan.Zero; // a process that was paused may ask before its timer fires
            }

            if (isOver)
            {
                Lose();
            }

            return _lost.Token;
        }
    }

    /// <summary>Stops renewing the lock, and releases it.</summary>
    public async ValueTask DisposeAsync()
    {
        lock (_lock)
        {
            if (_isReleased)
            {
                return;
            }

            _isReleased = true;
            _renewal.Dispose();
            _deadline.Dispose();
        }

        await _commands.ReleaseAsync(_id);
    }

    private async Task RenewAsync()
    {
        Untraced.Begin();
        if (!_handle.IsAlive)
        {
            Lose();
        }

        if (_lost.IsCancellationRequested)
        {
            return;
        }

        // The node may hang, so the next renewal does not wait for the answer to this one.
        RetryAfter(_commands.Lease / 6);
        var sent = _commands.Time.GetTimestamp();
        switch (await _commands.RenewAsync(_id))
        {
            case CommandOutcome.Text:
                Renewed(sent);
                break;
            case CommandOutcome.NotDone or CommandOutcome.Unknown:
                RetryAfter(_commands.Lease / 30);
                break;
            default:
                Lose();
                break;
        }
    }

    // A lease begins no earlier than its request was sent.
    private void Renewed(long sent)
    {
        lock (_lock)
        {
            if (!_isReleased)
            {
                _renewedAt = Math.Max(_renewedAt, sent);
                _deadline.Change(Until(_commands.Trusted), Timeout.InfiniteTimeSpan);
                _renewal.Change(Until(_commands.Lease / 3), Timeout.InfiniteTimeSpan);
            }
        }
    }

    private void RetryAfter(TimeSpan pause)
    {
        lock (_lock)
        {
            if (!_isReleased)
            {
                _renewal.Change(pause, Timeout.InfiniteTimeSpan);
            }
        }
    }

    private void Lose()
    {
        lock (_lock)
        {
            if (_isReleased)
            {
                return;
            }
        }

        _lost.CancelSafely();
    }

    private TimeSpan Until(TimeSpan age) => TimeSpan.FromTicks(Math.Max(0, (age - _commands.Time.GetElapsedTime(_renewedAt)).Ticks));
}
