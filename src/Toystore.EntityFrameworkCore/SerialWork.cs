namespace Toystore.EntityFrameworkCore;

/// <summary>
/// Work that runs on request, and never twice at once. Requests during a run cause one more. Safe to use from any thread.
/// </summary>
internal sealed class SerialWork(Func<Task> work)
{
    private readonly Lock _gate = new(); // guards the fields
    private Task? _running;
    private bool _isRequested;

    /// <summary>The task that ends when no run is left.</summary>
    public Task Idle
    {
        get
        {
            lock (_gate)
            {
                return _running ?? Task.CompletedTask;
            }
        }
    }

    /// <summary>Has the work run soon. It must not throw.</summary>
    public void Request()
    {
        lock (_gate)
        {
            _isRequested = true;
            _running ??= Detached.RunAsync(RunAsync);
        }
    }

    private async Task RunAsync()
    {
        while (TakeRequest())
        {
            await work();
        }
    }

    private bool TakeRequest()
    {
        lock (_gate)
        {
            if (!_isRequested)
            {
                _running = null;
                return false;
            }

            _isRequested = false;
            return true;
        }
    }
}
