using System.Diagnostics;
using System.Diagnostics.Metrics;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace Toystore.Queues;

/// <summary>
/// Runs <see cref="WorkerOptions.Concurrency"/> loops that each receive a job, handle it and settle it. Errors of the store or of a handler
/// are logged, and never stop the host.
/// </summary>
internal sealed class QueueWorker<T, THandler>(WorkQueue<T> queue, WorkerOptions options, IServiceProvider services)
    : IHostedLifecycleService,
        IDisposable
    where THandler : IJobHandler<T>
{
    private static readonly TimeSpan ErrorPause = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan CleanupTimeout = TimeSpan.FromSeconds(5);

    private readonly ILogger _logger = services.GetService<ILoggerFactory>()?.CreateLogger(QueueTraces.Name) ?? NullLogger.Instance;
    private readonly WorkerMetrics? _metrics = services.GetService<IMeterFactory>() is { } meters
        ? new(meters.Create(QueueTraces.Name), queue.Name)
        : null;

    private readonly CancellationTokenSource _stopping = new(); // ends receiving
    private readonly CancellationTokenSource _aborting = new(); // cancels handlers
    private Task _loops = Task.CompletedTask;
    private Task? _drained;
    private bool _hasLoggedOutage;

    /// <inheritdoc/>
    public Task StartingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    /// <inheritdoc/>
    public Task StartAsync(CancellationToken cancellationToken)
    {
        queue.Receiver.Synced += OnSynced;
#pragma warning disable RS0030 // handlers must not run on the synchronization context that starts the host
        _loops = Task.WhenAll(Enumerable.Range(0, options.Concurrency).Select(_ => Task.Run(RunAsync)));
#pragma warning restore RS0030
        return Task.CompletedTask;
    }

    /// <inheritdoc/>
    public Task StartedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    /// <summary>Begins to drain without waiting, so that all workers of a host drain at the same time.</summary>
    public Task StoppingAsync(CancellationToken cancellationToken)
    {
        _ = StopAsync(cancellationToken);
        return Task.CompletedTask;
    }

    /// <inheritdoc/>
    public Task StopAsync(CancellationToken cancellationToken) => _drained ??= DrainAsync(cancellationToken);

    /// <inheritdoc/>
    public Task StoppedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    /// <inheritdoc/>
    public void Dispose()
    {
        _stopping.Cancel();
        _aborting.CancelSafely();
    }

    // Like the host's own timeout, these run on the system's clock, so that a test with a fake clock can stop its host.
    private async Task DrainAsync(CancellationToken cancellationToken)
    {
        _stopping.Cancel();
        await Task.WhenAny(_loops, Task.Delay(options.ShutdownTimeout, TimeProvider.System, cancellationToken));
        _aborting.CancelSafely();
        try
        {
            await Task.WhenAll(_loops, queue.Receiver.WhenIdleAsync())
                .WaitAsync(CleanupTimeout, TimeProvider.System, CancellationToken.None);
        }
        catch (TimeoutException)
        {
            _logger.StoppedUnfinished(queue.Name);
        }
    }

    private async Task RunAsync()
    {
        Activity.Current = null;

        // A settlement is awaited after the next receive, so that the two share a request.
        var settling = Task.CompletedTask;
        while (await ReceiveAsync() is { } job)
        {
            await settling;
            var (action, error) = await HandleAsync(job);
            settling = SettleAsync(job, action, error);
        }

        await settling;
    }

    // Returns null when the worker stops.
    private async Task<ReceivedJob<T>?> ReceiveAsync()
    {
        while (!_stopping.IsCancellationRequested)
        {
            try
            {
                return await queue.ReceiveAsync(_stopping.Token);
            }
            catch (Exception problem)
            {
                if (!_stopping.IsCancellationRequested && !Interlocked.Exchange(ref _hasLoggedOutage, true))
                {
                    _logger.CannotReceive(queue.Name, problem);
                }

                await Task.WhenAny(Task.Delay(ErrorPause, queue.Time, _stopping.Token));
            }
        }

        return null;
    }

    private async Task<(SettleAction Action, string Error)> HandleAsync(ReceivedJob<T> job)
    {
        using var cancellation = CancellationTokenSource.CreateLinkedTokenSource(job.LeaseLostToken, _aborting.Token);
        if (cancellation.IsCancellationRequested || _stopping.IsCancellationRequested)
        {
            return (SettleAction.Release, "");
        }

        using var span = QueueTraces.StartProcess(queue.Name, job.Delivery);
        var began = queue.Time.GetTimestamp();
        try
        {
            await using (var scope = services.CreateAsyncScope())
            {
                var handler = scope.ServiceProvider.GetRequiredService<THandler>();
                await handler.HandleAsync(new Job<T>(job.Id, job.Value, job.Attempt), cancellation.Token);
            }

            _metrics?.Handled(queue.Time.GetElapsedTime(began), problem: null);
            return (SettleAction.Complete, "");
        }
        catch (Exception problem)
        {
            _metrics?.Handled(queue.Time.GetElapsedTime(began), problem);
            span?.Fail(problem).AddException(problem);
            if (_aborting.IsCancellationRequested && problem is not DeadLetterException)
            {
                return (SettleAction.Release, "");
            }

            _logger.AttemptFailed(job.Attempt, job.Id, queue.Name, problem);
            return problem switch
            {
                DeadLetterException => (SettleAction.DeadLetter, problem.Message),
                OperationCanceledException when cancellation.IsCancellationRequested => (
                    SettleAction.Abandon,
                    "The handler was cancelled because its lease could not be renewed."
                ),
                _ => (SettleAction.Abandon, problem.ToString()),
            };
        }
    }

    private async Task SettleAsync(ReceivedJob<T> job, SettleAction action, string error)
    {
        try
        {
            if (!await job.SettleAsync(action, error, CancellationToken.None))
            {
                _logger.LeaseLost(job.Id, queue.Name);
            }
        }
        catch (Exception problem)
        {
            _logger.CannotSettle(job.Id, queue.Name, problem);
        }
    }

    private void OnSynced(SyncReply reply)
    {
        Volatile.Write(ref _hasLoggedOutage, false);
        _metrics?.Synced(reply);
        foreach (var (id, error) in reply.DeadLettered)
        {
            _logger.DeadLettered(id, queue.Name, error);
        }
    }
}
