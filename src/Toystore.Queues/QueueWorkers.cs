using Microsoft.Extensions.Hosting;

namespace Toystore.Queues;

/// <summary>The hosted service that runs a worker for each queue of its host. The workers start together, and drain together.</summary>
internal sealed class QueueWorkers : IHostedLifecycleService, IDisposable
{
    private readonly HostStart _start;
    private readonly List<QueueWorker> _workers;
    private Task? _drained;

    /// <summary>Creates the workers.</summary>
    public QueueWorkers(IEnumerable<JobHandler> handlers, IServiceProvider services)
    {
        var gate = new JobGate();
        var queues = handlers.GroupBy(static handler => handler.Queue.Identity);
        _start = new HostStart(services);
        _workers = [.. queues.Select(queue => new QueueWorker([.. queue], gate, services))];
    }

    /// <summary>Registers the types before any service has started, unless the store may be a node that is still to start.</summary>
    public Task StartingAsync(CancellationToken cancellationToken)
    {
        _start.NoteStarting();
        var remote = _workers.Where(static worker => worker.Queue.Identity.Origin is StoreOrigin { IsEmbedded: false });
        return Task.WhenAll(remote.Select(worker => worker.RegisterAsync(cancellationToken)));
    }

    /// <inheritdoc/>
    public async Task StartAsync(CancellationToken cancellationToken)
    {
        await Task.WhenAll(_workers.Select(worker => worker.RegisterAsync(cancellationToken)));
        _workers.ForEach(worker => worker.Start(_start));
    }

    /// <inheritdoc/>
    public Task StartedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    /// <summary>Begins to drain without waiting, while the services that come later stop.</summary>
    public Task StoppingAsync(CancellationToken cancellationToken)
    {
        _ = StopAsync(cancellationToken);
        return Task.CompletedTask;
    }

    /// <inheritdoc/>
    public Task StopAsync(CancellationToken cancellationToken) =>
        _drained ??= Task.WhenAll(_workers.ConvertAll(worker => worker.DrainAsync(cancellationToken)));

    /// <inheritdoc/>
    public Task StoppedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    /// <inheritdoc/>
    public void Dispose() => _workers.ForEach(static worker => worker.Dispose());
}
