using Microsoft.Extensions.Hosting;

namespace Toystore.Node;

/// <summary>
/// Starts an application's node with its host, or when it is first needed before that, and stops it with the host. The node starts before
/// any other service, and stops after all of them, in whatever order they were registered. Some hosts, such as WebHostBuilder's, call only
/// <see cref="StartAsync"/> and <see cref="StopAsync"/>: there the node starts and stops in its turn.
/// </summary>
internal sealed class HostedNode(ToystoreNode node, IServiceProvider services) : IHostedLifecycleService, IAsyncDisposable
{
    private static readonly Task ByHost = Task.CompletedTask;

    private Task? _start; // null until the node is needed; then an early start, or ByHost once the host is in charge
    private bool _hasPhases;

    /// <summary>Closes the ports for clients, just before the node stops; null if it has none.</summary>
    public Func<CancellationToken, Task>? ClosePorts { get; set; }

    /// <summary>Starts the node ahead of its host, and waits for that. Does nothing once the host has begun to start.</summary>
    /// <exception cref="Exception">Whatever keeps the node from starting. The host's start then throws it too.</exception>
    public Task StartEarlyAsync(CancellationToken cancellationToken)
    {
        if (Volatile.Read(ref _start) is null)
        {
            var start = new TaskCompletionSource<Task>();
            if (Interlocked.CompareExchange(ref _start, start.Task.Unwrap(), null) is null)
            {
                start.SetResult(BeginAsync(CancellationToken.None)); // one caller that gives up must not end the start for all
            }
        }

        return _start!.WaitAsync(cancellationToken);
    }

    /// <inheritdoc/>
    public Task StartingAsync(CancellationToken cancellationToken)
    {
        _hasPhases = true;
        return TakeOverAsync(cancellationToken);
    }

    /// <inheritdoc/>
    public Task StartAsync(CancellationToken cancellationToken) => _hasPhases ? Task.CompletedTask : TakeOverAsync(cancellationToken);

    /// <inheritdoc/>
    public Task StartedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    /// <inheritdoc/>
    public Task StoppingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    /// <inheritdoc/>
    public Task StopAsync(CancellationToken cancellationToken) => _hasPhases ? Task.CompletedTask : StoppedAsync(cancellationToken);

    /// <inheritdoc/>
    public async Task StoppedAsync(CancellationToken cancellationToken)
    {
        await DisposeAsync();
        try
        {
            await (ClosePorts?.Invoke(cancellationToken) ?? Task.CompletedTask);
        }
        finally
        {
            await node.StopAsync(cancellationToken);
        }
    }

    /// <summary>Prevents early starts, and waits for one that is under way, which would otherwise outlive the application.</summary>
    public async ValueTask DisposeAsync() => await Task.WhenAny(Interlocked.Exchange(ref _start, ByHost) ?? ByHost);

    private async Task TakeOverAsync(CancellationToken cancellationToken)
    {
        if (Interlocked.CompareExchange(ref _start, ByHost, null) is { } early)
        {
            await early.WaitAsync(cancellationToken);
            _start = ByHost;
        }

        await BeginAsync(cancellationToken);
    }

    private async Task BeginAsync(CancellationToken cancellationToken)
    {
        if (node.IsStarted)
        {
            return;
        }

        try
        {
            await node.StartAsync(cancellationToken);
        }
        catch (Exception problem) when (StartProblem.Of(problem, services) is { } named)
        {
            throw named;
        }
    }
}
