using System.Diagnostics;
using System.Diagnostics.Metrics;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Toystore.Queues;

/// <summary>
/// Runs <see cref="WorkerOptions.Concurrency"/> loops that each receive a job, handle it and settle it. Errors of the store or of a handler
/// are logged, and never stop the host.
/// </summary>
internal sealed class QueueWorker(JobHandler own, JobHandlers handlers, WorkerOptions options, IServiceProvider services)
    : IHostedLifecycleService,
        IDisposable
{
    private const int IsolationDoublingsMax = 16;

    private static readonly TimeSpan ErrorPause = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan CleanupTimeout = TimeSpan.FromSeconds(5);

    private readonly ILogger _logger = QueueTraces.LoggerOf(services);
    private readonly HostStart _start = new(services);
    private readonly QueueReceiver _receiver = new(own.Queue) { Isolates = true };
    private readonly WorkerMetrics? _metrics = services.GetService<IMeterFactory>() is { } meters
        ? new(meters.Create(QueueTraces.Name), own.Queue.Name)
        : null;

    private readonly CancellationTokenSource _stopping = new(); // ends receiving
    private readonly CancellationTokenSource _aborting = new(); // cancels handlers
    private Task _loops = Task.CompletedTask;
    private Task? _drained;
    private bool _hasLoggedOutage;

    private string Name => own.Queue.Name;

    private TimeProvider Time => own.Queue.Time;

    /// <inheritdoc/>
    public Task StartingAsync(CancellationToken cancellationToken)
    {
        _start.NoteStarting();
        return Task.CompletedTask;
    }

    /// <inheritdoc/>
    public Task StartAsync(CancellationToken cancellationToken)
    {
        _receiver.Synced += OnSynced;
#pragma warning disable RS0030 // handlers must not run on the synchronization context that starts the host
        _loops = Task.Run(RunLoopsAsync, CancellationToken.None);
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
            await Task.WhenAll(_loops, _receiver.WhenIdleAsync()).WaitAsync(CleanupTimeout, TimeProvider.System, CancellationToken.None);
        }
        catch (TimeoutException)
        {
            _logger.StoppedUnfinished(Name);
        }
    }

    private async Task RunLoopsAsync()
    {
        await Task.WhenAny(_start.WaitAsync(own.Queue, _stopping.Token));
        await Task.WhenAll(Enumerable.Range(0, options.Concurrency).Select(_ => LoopAsync()));
    }

    private async Task LoopAsync()
    {
        Activity.Current = null;
        await Task.Yield(); // so that a handler that blocks does not keep the other loops from starting

        // A settlement is awaited after the next receive, so that the two share a request.
        var settlement = Settlement.None;
        while (await ReceiveAsync() is { } lease)
        {
            await settlement.Completion;
            settlement = await DispatchAsync(lease);
        }

        await settlement.Completion;
    }

    // Returns null when the worker stops.
    private async Task<JobLease?> ReceiveAsync()
    {
        while (!_stopping.IsCancellationRequested)
        {
            try
            {
                return await _receiver.ReceiveAsync(TimeSpan.MaxValue, _stopping.Token);
            }
            catch (Exception problem)
            {
                if (!_stopping.IsCancellationRequested && !Interlocked.Exchange(ref _hasLoggedOutage, true))
                {
                    _logger.CannotReceive(Name, problem);
                }

                await Task.WhenAny(Task.Delay(ErrorPause, Time, _stopping.Token));
            }
        }

        return null;
    }

    // Returns when the job has run.
    private async Task<Settlement> DispatchAsync(JobLease lease)
    {
        if (handlers.Find(own, lease.Job) is not { } handler)
        {
            return BeginSettlement(
                lease,
                SettleAction.DeadLetter,
                $"The worker has no handler for {lease.Job.Type}. Register one, and retry."
            );
        }

        try
        {
            await handler.Places.WaitAsync(_stopping.Token);
            try
            {
                return await RunInGateAsync(handler, lease);
            }
            finally
            {
                handler.Places.Release();
            }
        }
        catch (OperationCanceledException) when (_stopping.IsCancellationRequested)
        {
            return BeginSettlement(lease, SettleAction.Release, "");
        }
    }

    // A suspect holds up the host only for so long. That time doubles with each further attempt, so a job that crashes late is found too.
    private async Task<Settlement> RunInGateAsync(JobHandler handler, JobLease lease)
    {
        var doublings = Math.Clamp(lease.Job.Attempt - Math.Max(2, options.MaxAttempts), 0, IsolationDoublingsMax);
        var isolation = TimeSpan.FromTicks(Math.Min(options.Lease.Ticks << doublings, TimeSpan.TicksPerDay));
        var isAlone = lease.Job.IsSuspect && await handlers.Gate.TryEnterAloneAsync(isolation, Time, _stopping.Token);
        if (!lease.Job.IsSuspect)
        {
            await handlers.Gate.EnterAsync(_stopping.Token);
        }

        try
        {
            return isAlone ? await RunAloneAsync(handler, lease, isolation) : await RunAsync(handler, lease);
        }
        finally
        {
            handlers.Gate.Leave();
        }
    }

    private async Task<Settlement> RunAloneAsync(JobHandler handler, JobLease lease, TimeSpan isolation)
    {
        Task running;
        try
        {
            running = RunAndSettleAsync();
            await Task.WhenAny(running.WaitAsync(isolation, Time));

            // The gate stays closed until the queue knows, or this job would get the blame for the next one's crash.
            if (!running.IsCompleted && !await TryChangeAsync(lease, SettleAction.Share))
            {
                await running;
            }
        }
        finally
        {
            handlers.Gate.Open();
        }

        await running;
        return Settlement.None;

        async Task RunAndSettleAsync()
        {
            var settlement = await TryChangeAsync(lease, SettleAction.Isolate)
                ? await RunAsync(handler, lease)
                : BeginSettlement(lease, SettleAction.Release, "");
            await settlement.Completion;
        }
    }

    private async Task<Settlement> RunAsync(JobHandler handler, JobLease lease)
    {
        var (action, error) = await HandleAsync(handler, lease);
        return BeginSettlement(lease, action, error);
    }

    private async Task<bool> TryChangeAsync(JobLease lease, SettleAction action)
    {
        try
        {
            return await _receiver.SettleAsync(lease, action);
        }
        catch (Exception) // the job's settlement reports the problem
        {
            return false;
        }
    }

    private async Task<(SettleAction Action, string Error)> HandleAsync(JobHandler handler, JobLease lease)
    {
        var job = lease.Job;
        using var cancellation = CancellationTokenSource.CreateLinkedTokenSource(lease.LostToken, _aborting.Token);
        if (cancellation.IsCancellationRequested || _stopping.IsCancellationRequested)
        {
            return (SettleAction.Release, "");
        }

        using var span = QueueTraces.StartProcess(Name, job);
        var began = Time.GetTimestamp();
        var hasReturned = false;
        try
        {
            await using (var scope = services.CreateAsyncScope())
            {
                await handler.RunAsync(job, scope.ServiceProvider, cancellation.Token);
                hasReturned = true;
                _metrics?.Handled(Time.GetElapsedTime(began), problem: null);
            }

            return (SettleAction.Complete, "");
        }
        catch (Exception problem) when (hasReturned)
        {
            _logger.FailedAfterHandler(job.Id, Name, problem);
            return (SettleAction.Complete, "");
        }
        catch (Exception problem)
        {
            _metrics?.Handled(Time.GetElapsedTime(began), problem);
            span?.Fail(problem).AddException(problem);
            if (_aborting.IsCancellationRequested && problem is not DeadLetterException)
            {
                return (SettleAction.Release, "");
            }

            _logger.AttemptFailed(job.Attempt, job.Id, Name, problem);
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

    private Settlement BeginSettlement(JobLease lease, SettleAction action, string error) => new(SettleAsync(lease, action, error));

    private async Task SettleAsync(JobLease lease, SettleAction action, string error)
    {
        try
        {
            if (!await _receiver.SettleAsync(lease, action, error))
            {
                _logger.LeaseLost(lease.Job.Id, Name);
            }
        }
        catch (Exception problem)
        {
            _logger.CannotSettle(lease.Job.Id, Name, problem);
        }
    }

    private void OnSynced(SyncReply reply)
    {
        Volatile.Write(ref _hasLoggedOutage, false);
        _metrics?.Synced(reply);
        foreach (var (id, error) in reply.DeadLettered)
        {
            _logger.DeadLettered(id, Name, error);
        }
    }

    // A job's result on its way to the queue.
    private readonly record struct Settlement(Task Completion)
    {
        public static Settlement None => new(Task.CompletedTask);
    }
}
