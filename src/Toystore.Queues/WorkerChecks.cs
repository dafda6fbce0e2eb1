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
        if (ShutdownTimeoutOfHost() is not { } hostTimeout)
        {
            return;
        }

        var timeouts = _handlers.Select(static handler => (handler.Queue.Name, handler.Options.ShutdownTimeout)).Distinct();
        foreach (var (queue, timeout) in timeouts)
        {
            if (timeout > hostTimeout && timeout != new WorkerOptions().ShutdownTimeout)
            {
                Logger.HostStopsSooner(queue, timeout, hostTimeout);
            }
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
