using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Toystore.Queues;

/// <summary>A hosted service that works in the thread pool until its host stops, and that can wait for the application to start.</summary>
internal abstract class QueueService(IServiceProvider services) : IHostedLifecycleService, IDisposable
{
    private readonly CancellationTokenSource _stopping = new();
    private Task _running = Task.CompletedTask;

    /// <summary>The start of the application.</summary>
    protected HostStart Start { get; } = new(services);

    /// <summary>The logger of work queues.</summary>
    protected ILogger Logger { get; } = QueueTraces.LoggerOf(services);

    /// <summary>A clock of the service's queues, which supplies its thread in a simulation.</summary>
    protected virtual TimeProvider Time => TimeProvider.System;

    /// <inheritdoc/>
    public Task StartingAsync(CancellationToken cancellationToken)
    {
        Start.NoteStarting();
        return Task.CompletedTask;
    }

    /// <inheritdoc/>
    public Task StartAsync(CancellationToken cancellationToken)
    {
        Inspect();
        _running = IQueueSeams.RunAsync(Time, () => RunAsync(_stopping.Token));
        return Task.CompletedTask;
    }

    /// <inheritdoc/>
    public Task StartedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    /// <inheritdoc/>
    public Task StoppingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    /// <inheritdoc/>
    public Task StopAsync(CancellationToken cancellationToken)
    {
        _stopping.Cancel();
        return Task.WhenAny(_running.WaitAsync(cancellationToken));
    }

    /// <inheritdoc/>
    public Task StoppedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    /// <inheritdoc/>
    public void Dispose() => _stopping.Cancel();

    /// <summary>Warns of mistakes in the application's set-up, before the host goes on starting.</summary>
    protected abstract void Inspect();

    /// <summary>Does the work, until it is cancelled.</summary>
    protected abstract Task RunAsync(CancellationToken stopping);
}
