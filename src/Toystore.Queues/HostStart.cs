using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Toystore.Queues;

/// <summary>
/// Holds back the jobs of one hosted service until its application has started, so that one whose migration fails runs none. A host that
/// only calls <see cref="IHostedService.StartAsync"/> may never say that it has started, so nothing waits there.
/// </summary>
internal sealed class HostStart(IServiceProvider services)
{
    private static readonly TimeSpan ReportedAfter = TimeSpan.FromSeconds(10);

    private IHostApplicationLifetime? _lifetime; // null unless the host has called StartingAsync

    /// <summary>Notes that the host has called <see cref="IHostedLifecycleService.StartingAsync"/>.</summary>
    public void NoteStarting() => _lifetime = services.GetService<IHostApplicationLifetime>();

    /// <summary>Waits until the jobs of a queue may begin.</summary>
    /// <exception cref="OperationCanceledException">The host has stopped first.</exception>
    public Task WaitAsync(QueueCommands queue, CancellationToken stopping) =>
        queue.StartsEarly ? Task.CompletedTask : WaitAsync(logger => logger.WaitsForStart(queue.Name), queue.Time, stopping);

    /// <summary>Waits until the application has started, and calls <paramref name="report"/> if that takes long.</summary>
    /// <exception cref="OperationCanceledException">The host has stopped first.</exception>
    public async Task WaitAsync(Action<ILogger> report, TimeProvider time, CancellationToken stopping)
    {
        if (_lifetime is null)
        {
            return;
        }

        var started = new TaskCompletionSource();
        using var registration = _lifetime.ApplicationStarted.Register(started.SetResult);
        try
        {
            await started.Task.WaitAsync(ReportedAfter, time, stopping);
        }
        catch (TimeoutException)
        {
            if (!started.Task.IsCompleted)
            {
                report(QueueTraces.LoggerOf(services));
            }

            await started.Task.WaitAsync(stopping);
        }

        await Task.Yield(); // leaves the host's callback
    }
}
