using System.Diagnostics;
using System.Diagnostics.Metrics;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Toystore.Queues;

/// <summary>
/// All handlers that a host has for one queue. They share a receiver, which leases a job only for a handler that can run it now. Errors of
/// the store or of a handler are logged, and never stop the host.
/// </summary>
internal sealed class QueueWorker : IDisposable
{
    private static readonly TimeSpan ErrorPause = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan CleanupTimeout = TimeSpan.FromSeconds(5);

    private readonly CancellationTokenSource _stopping = new(); // ends receiving
    private readonly ILogger _logger;
    private readonly WorkerMetrics? _metrics;
    private readonly QueueReceiver _receiver;
    private readonly HostPresence _presence;
    private readonly List<Lane> _lanes;
    private bool _hasLoggedOutage;

    /// <summary>Creates a worker for handlers of the same queue.</summary>
    /// <exception cref="InvalidOperationException">Two handlers are for the same type.</exception>
    public QueueWorker(List<JobHandler> handlers, JobGate gate, IServiceProvider services)
    {
        RefuseRivals(handlers);
        Queue = handlers[0].Queue;
        _logger = QueueTraces.LoggerOf(services);
        _metrics = services.GetService<IMeterFactory>() is { } meters ? new(meters.Create(QueueTraces.Name), Queue.Name) : null;

        var hasOneType = handlers.TrueForAll(handler => handler.Type.Class == handlers[0].Type.Class);
        var consumers = handlers.ConvertAll(handler => handler.ToConsumer(hasOneType));
        _presence = new HostPresence(Queue, consumers, _logger);
        _receiver = new QueueReceiver(Queue, consumers) { Gate = gate };
        _receiver.Synced += OnSynced;
        gate.Opened += _receiver.CheckNow;
        _lanes = [.. handlers.Select((handler, consumer) => new Lane(handler, consumer, RunnerOf(handler)))];

        JobRunner RunnerOf(JobHandler handler) =>
            new(handler, new JobAttempts(handler, services, _metrics), _receiver, gate, _logger, _stopping.Token);
    }

    /// <summary>The queue.</summary>
    public QueueCommands Queue { get; }

    /// <inheritdoc cref="HostPresence.RegisterAsync"/>
    public Task RegisterAsync(CancellationToken cancellationToken) => _presence.RegisterAsync(cancellationToken);

    /// <summary>Runs <see cref="WorkerOptions.Concurrency"/> loops for each handler, once the application has started.</summary>
    public void Start(HostStart start)
    {
        foreach (var lane in _lanes)
        {
            lane.Loops = IQueueSeams.RunAsync(Queue.Time, () => RunLoopsAsync(lane, start));
        }
    }

    /// <summary>Takes no more jobs, and gives the running ones their time to finish.</summary>
    /// <remarks>Like the host's own timeout, these run on the system's clock, so that a test with a fake clock can stop its host.</remarks>
    public async Task DrainAsync(CancellationToken cancellationToken)
    {
        _stopping.Cancel();
        await Task.WhenAll(_lanes.Select(lane => DrainAsync(lane, cancellationToken)));
        var leaving = _presence.LeaveAsync();
        var finishing = FinishAsync();
        await Task.WhenAll(leaving, finishing).WaitAsync(CleanupTimeout, TimeProvider.System, CancellationToken.None).EndedAsync();
        if (!finishing.IsCompleted)
        {
            _logger.StoppedUnfinished(Queue.Name);
        }
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        _stopping.Cancel();
        _presence.Dispose();
        _lanes.ForEach(static lane => lane.Runner.Abort());
    }

    // A class may have the former name of another, and then gets the jobs of that name. One handler may be registered twice.
    private static void RefuseRivals(List<JobHandler> handlers)
    {
        var byType = handlers.GroupBy(static handler => handler.Type.Shown);
        var byGivenName = handlers
            .SelectMany(static handler => handler.Type.All.Except([handler.Type.Class]), static (handler, name) => (handler, name))
            .GroupBy(static pair => pair.name, static pair => pair.handler);
        foreach (var same in byType.Concat(byGivenName))
        {
            if (same.DistinctBy(static handler => (handler.Class, handler.Type.Class)).ToList() is [var first, var second, ..])
            {
                throw new InvalidOperationException(
                    $"Jobs of {same.Key} in the queue {first.Queue.Name} have two handlers, {first.Class.Name} and {second.Class.Name}, "
                        + "and each job would go to only one of them. Use a queue for each, or one handler that does both."
                );
            }
        }
    }

    private static async Task DrainAsync(Lane lane, CancellationToken cancellationToken)
    {
        await lane.Loops.WaitAsync(lane.Handler.Options.ShutdownTimeout, TimeProvider.System, cancellationToken).EndedAsync();
        lane.Runner.Abort();
    }

    private async Task FinishAsync()
    {
        await Task.WhenAll(_lanes.Select(static lane => lane.Loops));
        await _receiver.WhenIdleAsync();
    }

    private async Task RunLoopsAsync(Lane lane, HostStart start)
    {
        await start.WaitAsync(lane.Handler.Queue, _stopping.Token).EndedAsync();
        await Task.WhenAll(Enumerable.Range(0, lane.Handler.Options.Concurrency).Select(_ => LoopAsync(lane)));
    }

    private async Task LoopAsync(Lane lane)
    {
        Activity.Current = null;
        await Task.Yield(); // so that a handler that blocks does not keep the other loops from starting

        // A settlement is awaited after the next receive, so that the two share a request.
        var settling = Settling.None;
        while (await ReceiveAsync(lane) is { } lease)
        {
            await settling.Completion;
            settling = await lane.Runner.RunAsync(lease);
        }

        await settling.Completion;
    }

    // Returns null when the worker stops.
    private async Task<JobLease?> ReceiveAsync(Lane lane)
    {
        while (!_stopping.IsCancellationRequested)
        {
            try
            {
                return await _receiver.ReceiveAsync(lane.Consumer, TimeSpan.MaxValue, _stopping.Token);
            }
            catch (Exception problem)
            {
                if (!_stopping.IsCancellationRequested && !Interlocked.Exchange(ref _hasLoggedOutage, true))
                {
                    _logger.CannotReceive(Queue.Name, problem);
                }

                await Task.Delay(ErrorPause, Queue.Time, _stopping.Token).EndedAsync();
            }
        }

        return null;
    }

    private void OnSynced(SyncReply reply)
    {
        Volatile.Write(ref _hasLoggedOutage, false);
        _metrics?.Synced(reply);
        foreach (var (id, error) in reply.DeadLettered)
        {
            _logger.DeadLettered(id, Queue.Name, error);
        }
    }

    // A handler, its position among the receiver's consumers, and its loops.
    private sealed record Lane(JobHandler Handler, int Consumer, JobRunner Runner)
    {
        public Task Loops { get; set; } = Task.CompletedTask;
    }
}
