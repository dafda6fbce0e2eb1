using System.Threading.Channels;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Toystore.Queues;

namespace Toystore.Tests.Queues;

/// <summary>A host with handlers of several types for the queue <c>q</c>. They record the ids of their jobs.</summary>
internal sealed class QueueHost : IDisposable
{
    private readonly HostApplicationBuilder _builder = Host.CreateEmptyApplicationBuilder(null);
    private readonly Channel<string> _begun = Channel.CreateUnbounded<string>();
    private IHost? _host;

    public QueueHost(IToystore store) => _builder.Services.AddFakeLogging().AddSingleton(store);

    public IServiceCollection Services => _builder.Services;

    /// <summary>The services of the host, once it has started.</summary>
    public IServiceProvider Provider => _host!.Services;

    /// <summary>The application's store, once the host has started.</summary>
    public IToystore Store => _host!.Services.GetRequiredService<IToystore>();

    /// <summary>The number of jobs that have begun, and that <see cref="NextAsync"/> has not returned.</summary>
    public int Unclaimed => _begun.Reader.Count;

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    public QueueHost On<T>(Func<CancellationToken, Task>? run = null, Action<WorkerOptions>? configure = null)
    {
        Services.AddScoped(_ => new Handler<T>(_begun, run)).AddToystoreWorker<T, Handler<T>>("q", configure);
        return this;
    }

    public async Task<QueueHost> StartAsync()
    {
        _host = _builder.Build();
        await _host.StartAsync(Cancel);
        return this;
    }

    public Task StopAsync() => _host!.StopAsync(Cancel);

    /// <summary>Returns the id of the next job that has begun.</summary>
    public Task<string> NextAsync() => _begun.Reader.ReadAsync(Cancel).AsTask().WaitAsync(TimeSpan.FromMinutes(1), Cancel);

    public List<string> MessagesOf(int eventId) =>
        [.. _host!.Services.GetFakeLogCollector().GetSnapshot().Where(record => record.Id == eventId).Select(static each => each.Message)];

    public void Dispose() => _host?.Dispose();

    private sealed class Handler<T>(Channel<string> begun, Func<CancellationToken, Task>? run) : IJobHandler<T>
    {
        public Task HandleAsync(Job<T> job, CancellationToken cancellationToken)
        {
            begun.Writer.TryWrite(job.Id);
            return run?.Invoke(cancellationToken) ?? Task.CompletedTask;
        }
    }
}
