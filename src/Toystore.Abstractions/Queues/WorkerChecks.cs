using System.Diagnostics.CodeAnalysis;
using Microsoft.Extensions.Options;

namespace Toystore.Queues;

/// <summary>Warns of mistakes with the workers of a host, which would otherwise only show as jobs that run late, or not at all.</summary>
internal sealed class WorkerChecks(IEnumerable<JobHandler> registered, IServiceProvider services) : QueueService(services)
{
    private const string UsesHostOptions = "A host that has these options keeps their type, and uses IOptions of it itself.";

    private static readonly TimeSpan FirstListCheck = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan ListCheckInterval = TimeSpan.FromMinutes(1);

    private readonly List<JobHandler> _handlers = [.. registered];
    private readonly IServiceProvider _services = services;

    /// <inheritdoc/>
    protected override TimeProvider Time => _handlers[0].Queue.Time;

    /// <inheritdoc/>
    protected override void Inspect()
    {
        var hostTimeout = ShutdownTimeoutOfHost();
        var warnings = _handlers.SelectMany(handler => WarningsOf(handler.Options, hostTimeout).Select(text => (handler.Queue.Name, text)));
        foreach (var (queue, warning) in warnings.Distinct())
        {
            Logger.DoubtfulOption(queue, warning);
        }

        var byType = _handlers.GroupBy(static handler => (handler.Queue.Identity, Type: handler.Type.Shown));
        foreach (var same in byType.Where(static same => same.Count() > 1))
        {
            Logger.SeveralHandlers(same.Key.Type, same.First().Queue.Name, string.Join(", ", same.Select(static handler => handler.Name)));
        }
    }

    /// <inheritdoc/>
    protected override Task RunAsync(CancellationToken stopping) =>
        Task.WhenAll(
            _handlers
                .Select(static handler => handler.Queue)
                .DistinctBy(static queue => queue.Identity)
                .Select(queue => WatchListAsync(queue, stopping))
        );

    // .NET's configuration reads a bare number as days.
    private static IEnumerable<string> WarningsOf(WorkerOptions options, TimeSpan? hostTimeout)
    {
        (string Name, TimeSpan Time, int DaysMin)[] times =
        [
            (nameof(options.RetryDelay), options.RetryDelay, 1),
            (nameof(options.Lease), options.Lease, 1),
            (nameof(options.Timeout), options.Timeout ?? TimeSpan.Zero, 1),
            (nameof(options.ShutdownTimeout), options.ShutdownTimeout, 1),
            (nameof(options.MaxRetryDelay), options.MaxRetryDelay, 8),
            (nameof(options.DeduplicationWindow), options.DeduplicationWindow, 32),
        ];
        foreach (
            var (name, time, _) in times.Where(static each => each.Time.Ticks % TimeSpan.TicksPerDay == 0 && each.Time.Days >= each.DaysMin)
        )
        {
            yield return $"{name} is {time.Days} {(time.Days == 1 ? "day" : "days")}. {WorkQueueOptions.BareNumbers}";
        }

        if (options.ShutdownTimeout > hostTimeout && options.ShutdownTimeout != new WorkerOptions().ShutdownTimeout)
        {
            yield return $"ShutdownTimeout is {options.ShutdownTimeout}, but the host cancels jobs after {hostTimeout}. Raise HostOptions.ShutdownTimeout too";
        }
    }

    // The type is in the package of the host, which a library should not bring.
    [UnconditionalSuppressMessage("AOT", "IL3050", Justification = UsesHostOptions)]
    [UnconditionalSuppressMessage("Trimming", "IL2055", Justification = UsesHostOptions)]
    [UnconditionalSuppressMessage("Trimming", "IL2071", Justification = UsesHostOptions)]
    private TimeSpan? ShutdownTimeoutOfHost()
    {
        var type = Type.GetType("Microsoft.Extensions.Hosting.HostOptions, Microsoft.Extensions.Hosting");
        var options = type is null ? null : (_services.GetService(typeof(IOptions<>).MakeGenericType(type)) as IOptions<object>)?.Value;
        var timeout = options is null ? null : type?.GetProperty("ShutdownTimeout")?.GetValue(options) as TimeSpan?;
        return timeout == Timeout.InfiniteTimeSpan ? null : timeout;
    }

    // GetQueue has the name that people look for, but makes a list, which no worker reads.
    private async Task WatchListAsync(QueueCommands queue, CancellationToken stopping)
    {
        Untraced.Begin();
        for (var pause = FirstListCheck; ; pause = ListCheckInterval)
        {
            var outcome = await queue.Store.ExecuteAsync(KeyCommand.Of("LLEN", queue.Name), stopping);
            if (outcome is CommandOutcome.Number(> 0 and var items))
            {
                Logger.ListHasItems(queue.Name, items);
            }

            if (outcome is CommandOutcome.Number(> 0) or CommandOutcome.Invalid)
            {
                return; // the key holds something else, or the user may not read it
            }

            await Task.Delay(pause, queue.Time, stopping);
        }
    }
}
