using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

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
    public async Task WaitAsync(QueueCommands queue, CancellationToken stopping)
    {
        if (_lifetime is null || queue.StartsEarly)
        {
            return;
        }

        var started = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        using var registration = _lifetime.ApplicationStarted.Register(started.SetResult);
        try
        {
            await started.Task.WaitAsync(ReportedAfter, queue.Time, stopping);
        }
        catch (TimeoutException)
        {
            if (!started.Task.IsCompleted)
            {
                QueueTraces.LoggerOf(services).WaitsForStart(queue.Name);
            }

            await started.Task.WaitAsync(stopping);
        }
    }
}
