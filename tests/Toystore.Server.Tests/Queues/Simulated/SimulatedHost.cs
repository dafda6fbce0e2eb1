using System.Diagnostics.CodeAnalysis;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Toystore.Simulation.Scheduling;

namespace Toystore.Tests.Queues.Simulated;

/// <summary>
/// One instance of the application, with the real workers and schedules. It calls its services as the generic host does, which would itself
/// leave the world's thread.
/// </summary>
[SuppressMessage("Design", "CA1001", Justification = "A host that crashes disposes of nothing.")]
internal sealed class SimulatedHost : IHostApplicationLifetime
{
    private readonly DeployWorld _world;
    private readonly Life _life;
    private readonly SimulatedLink _link;
    private readonly CancellationTokenSource _started = new();
    private readonly List<IHostedLifecycleService> _services;
    private readonly Dictionary<JobKind, (int Running, TimeSpan FreeSince)> _places = [];

    public SimulatedHost(DeployWorld world, AppVersion version, string name)
    {
        _world = world;
        _life = new Life(world.Loop, name);
        _link = new SimulatedLink(world, _life, world.Chance.Fork(name));
        Version = version;
        var services = new ServiceCollection()
            .AddSingleton<IToystore>(_link)
            .AddSingleton(this)
            .AddSingleton<IHostApplicationLifetime>(this);
        version.Register(services);
        _services = [.. services.BuildServiceProvider().GetServices<IHostedService>().Cast<IHostedLifecycleService>()];
    }

    public AppVersion Version { get; }

    public string Name => _life.Name;

    /// <summary>The time at which the application had started; null if it never has.</summary>
    public TimeSpan? StartedAt { get; private set; }

    /// <summary>The time at which it began to stop, or crashed.</summary>
    public TimeSpan? EndedAt { get; private set; }

    public bool HasCrashed { get; private set; }

    public bool IsServing => StartedAt is not null && EndedAt is null;

    public CancellationToken ApplicationStarted => _started.Token;

    public CancellationToken ApplicationStopping => default;

    public CancellationToken ApplicationStopped => default;

    /// <summary>Starts the services, and then runs a migration. If that fails, the application stops without having started.</summary>
    public Task StartAsync(bool fails) =>
        InLifeAsync(async () =>
        {
            await ForEachServiceAsync(static service => service.StartingAsync(CancellationToken.None));
            await ForEachServiceAsync(static service => service.StartAsync(CancellationToken.None));
            await PassAsync(_world.Chance.Between(TimeSpan.Zero, TimeSpan.FromSeconds(4)), CancellationToken.None);
            if (fails)
            {
                await StopServicesAsync();
                return;
            }

            StartedAt = _world.Now;
            EventLoop.Outside(_started.Cancel);
        });

    public Task StopAsync() => InLifeAsync(StopServicesAsync);

    public void Crash()
    {
        EndedAt = _world.Now;
        HasCrashed = true;
        _life.End();
    }

    /// <summary>Returns the time since which it could have begun a job of a kind; null if all of its places are taken.</summary>
    public TimeSpan? FreeSince(JobKind kind)
    {
        var (running, since) = _places.GetValueOrDefault(kind, (0, StartedAt ?? _world.Now));
        return running < AppVersion.ConcurrencyOf(kind) ? since : null;
    }

    public async Task HandleAsync(JobKind handled, string id, CancellationToken cancellationToken)
    {
        var run = _world.Oracle.NoteBegin(this, handled, id);
        CountRunning(handled, +1);
        try
        {
            var hangs = handled == JobKind.Report && _world.Chance.Hits(0.15);
            var longest = TimeSpan.FromSeconds(handled == JobKind.Report ? 8 : 1);
            await PassAsync(hangs ? TimeSpan.FromDays(1) : _world.Chance.Between(TimeSpan.Zero, longest), cancellationToken);
            var fails = run.Job.AlwaysFails || (handled != JobKind.Tick && _world.Chance.Hits(0.15));
            run.Outcome = fails ? RunOutcome.Failed : RunOutcome.Succeeded;
        }
        catch (OperationCanceledException)
        {
            var hasTimedOut = _world.Now - run.BeganAt >= AppVersion.ReportTimeout;
            run.Outcome = EndedAt is null || hasTimedOut ? RunOutcome.Failed : RunOutcome.Aborted;
            throw;
        }
        finally
        {
            run.EndedAt = _world.Now;
            CountRunning(handled, -1);
        }

        if (run.Outcome == RunOutcome.Failed)
        {
            throw new IOException("The job has failed.");
        }
    }

    public void StopApplication() => throw new NotSupportedException("A worker must not stop its host.");

    private void CountRunning(JobKind kind, int change) =>
        _places[kind] = (_places.GetValueOrDefault(kind).Running + change, FreeSince(kind) ?? _world.Now);

    private async Task StopServicesAsync()
    {
        EndedAt = _world.Now;
        using var timeout = new CancellationTokenSource(TimeSpan.FromSeconds(3), _link.Clock);
        await ForEachServiceAsync(service => service.StoppingAsync(timeout.Token));
        await ForEachServiceAsync(service => service.StopAsync(timeout.Token));
        _life.End();
    }

    private async Task ForEachServiceAsync(Func<IHostedLifecycleService, Task> call)
    {
        foreach (var service in _services)
        {
            await call(service);
        }
    }

    // A cancelled Task.Delay would continue in the thread pool.
    private async Task PassAsync(TimeSpan time, CancellationToken cancellationToken)
    {
        var passed = new TaskCompletionSource();
        using var timer = _link.Clock.CreateTimer(_ => passed.TrySetResult(), null, time, Timeout.InfiniteTimeSpan);
        await passed.Task.WaitAsync(cancellationToken);
    }

    private Task<bool> InLifeAsync(Func<Task> run) =>
        _life.RunAsync(
            async () =>
            {
                await run();
                return true;
            },
            whenGone: false
        );
}
