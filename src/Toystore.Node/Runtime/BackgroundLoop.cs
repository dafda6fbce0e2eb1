namespace Toystore.Node.Runtime;

/// <summary>A background job that is one loop. The loop runs from <see cref="Start"/> until the node stops.</summary>
internal abstract class BackgroundLoop : IBackgroundJob
{
    private readonly CancellationTokenSource _stopping = new();
    private Task _loop = Task.CompletedTask;

    protected BackgroundLoop() => Stopping = _stopping.Token;

    /// <summary>Cancelled when the node stops.</summary>
    protected CancellationToken Stopping { get; }

    /// <summary>The signal for which the loop may wait while it has nothing to do. It is also set when the node stops.</summary>
    protected Signal Wakeup { get; } = new();

    /// <inheritdoc/>
    public virtual void Start() => _loop = RunAsync();

    /// <summary>Tells the loop to stop, without waiting for it.</summary>
    public virtual void Stop()
    {
        _stopping.Cancel();
        Wakeup.Set();
    }

    /// <summary>Stops the loop, and waits until it has ended.</summary>
    public virtual async ValueTask DisposeAsync()
    {
        Stop();
        await _loop;
        _stopping.Dispose();
    }

    /// <summary>Runs the loop, which may end with a cancellation or on a disposed store.</summary>
    protected abstract Task WorkAsync();

    private async Task RunAsync()
    {
        try
        {
            await WorkAsync();
        }
        catch (Exception end) when (end is OperationCanceledException or ObjectDisposedException)
        {
            // the node stops
        }
    }
}
