namespace Toystore.Queues;

/// <summary>
/// Lets a job run alone in its host. When a host dies, any of its running jobs may have caused that. So a job that has been through such a
/// death makes its last attempt alone: if the host dies again, the job is to blame, and no other is dead-lettered with it.
/// </summary>
internal sealed class JobGate
{
    private readonly Lock _lock = new(); // guards the fields below
    private TaskCompletionSource? _opened; // exists while the gate is closed
    private TaskCompletionSource? _emptied;
    private int _running;

    /// <summary>Raised when the gate has been opened.</summary>
    public event Action? Opened;

    /// <summary>True while a job runs alone, or waits for the others to end.</summary>
    public bool IsClosed => Volatile.Read(ref _opened) is not null;

    /// <summary>Waits while the gate is closed. The caller has to call <see cref="Leave"/>.</summary>
    public Task EnterAsync(CancellationToken cancellationToken) => WhenOpenAsync(closes: false, cancellationToken);

    /// <summary>
    /// Closes the gate, and waits for the running jobs. Returns false, and enters beside them, if they take longer than
    /// <paramref name="timeout"/>. Either way, the caller has to call <see cref="Leave"/>.
    /// </summary>
    public async Task<bool> TryEnterAloneAsync(TimeSpan timeout, TimeProvider time, CancellationToken cancellationToken)
    {
        await WhenOpenAsync(closes: true, cancellationToken);
        Task emptied;
        lock (_lock)
        {
            _emptied = _running == 1 ? null : new TaskCompletionSource();
            emptied = _emptied?.Task ?? Task.CompletedTask;
        }

        await emptied.WaitAsync(timeout, time, cancellationToken).EndedAsync();
        await Task.Yield(); // the job that has left must get on with its settlement
        if (!emptied.IsCompleted)
        {
            Open();
            return false;
        }

        return true;
    }

    /// <summary>Lets other jobs in again, after <see cref="TryEnterAloneAsync"/> has returned true.</summary>
    public void Open()
    {
        TaskCompletionSource? opened;
        lock (_lock)
        {
            opened = _opened;
            _opened = null;
            _emptied = null;
        }

        opened?.SetResult();
        Opened?.Invoke();
    }

    /// <summary>Notes that a job has ended.</summary>
    public void Leave()
    {
        TaskCompletionSource? emptied;
        lock (_lock)
        {
            _running--;
            emptied = _running == 1 ? _emptied : null;
        }

        emptied?.TrySetResult();
    }

    private async Task WhenOpenAsync(bool closes, CancellationToken cancellationToken)
    {
        while (!TryEnter(closes, out var opened))
        {
            await opened.WaitAsync(cancellationToken);
            await Task.Yield(); // a handler must not run inside of Open
        }
    }

    private bool TryEnter(bool closes, out Task opened)
    {
        lock (_lock)
        {
            opened = _opened?.Task ?? Task.CompletedTask;
            if (_opened is not null)
            {
                return false;
            }

            _running++;
            if (closes)
            {
                _opened = new TaskCompletionSource();
            }

            return true;
        }
    }
}
