using System.Diagnostics.CodeAnalysis;

namespace Toystore.Queues;

/// <summary>
/// Lets a job run alone in its host. When a host dies, any of its running jobs may have caused that. So a job that has been through such a
/// death makes its last attempt alone: if the host dies again, the job is to blame, and no other is dead-lettered with it.
/// </summary>
[SuppressMessage("Design", "CA1001", Justification = "Jobs may outlast their host, and the semaphore has no handle.")]
internal sealed class JobGate
{
    private readonly SemaphoreSlim _entry = new(1); // a job that runs alone keeps it until it opens the gate
    private readonly Lock _lock = new(); // guards both fields below
    private int _running;
    private TaskCompletionSource? _emptied;

    /// <summary>Waits while a job runs alone. The caller has to call <see cref="Leave"/>.</summary>
    public async Task EnterAsync(CancellationToken cancellationToken)
    {
        await _entry.WaitAsync(cancellationToken);
        Admit(isAlone: false);
    }

    /// <summary>
    /// Keeps other jobs out, and waits for the running ones. Returns false, and enters beside them, if they take longer than
    /// <paramref name="timeout"/>. Either way, the caller has to call <see cref="Leave"/>.
    /// </summary>
    public async Task<bool> TryEnterAloneAsync(TimeSpan timeout, TimeProvider time, CancellationToken cancellationToken)
    {
        await _entry.WaitAsync(cancellationToken);
        Task emptied;
        lock (_lock)
        {
            _emptied = _running == 0 ? null : new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            emptied = _emptied?.Task ?? Task.CompletedTask;
        }

        await Task.WhenAny(emptied.WaitAsync(timeout, time, cancellationToken));
        var isAlone = emptied.IsCompleted;
        Admit(isAlone);
        return isAlone;
    }

    /// <summary>Lets other jobs in again, after <see cref="TryEnterAloneAsync"/> has returned true.</summary>
    public void Open() => _entry.Release();

    /// <summary>Notes that a job has ended.</summary>
    public void Leave()
    {
        lock (_lock)
        {
            if (--_running == 0)
            {
                _emptied?.TrySetResult();
            }
        }
    }

    private void Admit(bool isAlone)
    {
        lock (_lock)
        {
            _running++;
        }

        if (!isAlone)
        {
            Open();
        }
    }
}
