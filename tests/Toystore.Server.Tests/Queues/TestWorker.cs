using System.Diagnostics;
using System.Threading.Channels;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Toystore.Queues;

namespace Toystore.Tests.Queues;

/// <summary>A host with a worker for the queue <c>q</c>. Each job runs until the test gives it a result, or it is cancelled.</summary>
internal sealed class TestWorker(IHost host) : IAsyncDisposable
{
    public IServiceProvider Services => host.Services;

    public WorkQueue<string> Queue { get; } = host.Services.GetRequiredService<IToystore>().GetWorkQueue<string>("q");

    public IEnumerable<int> Events =>
        from record in Services.GetFakeLogCollector().GetSnapshot()
        where record.Category == ToystoreQueues.TelemetryName
        select record.Id.Id;

    /// <summary>The number of handlers that have started, and that <see cref="NextAsync"/> has not returned.</summary>
    public int Unclaimed => Services.GetRequiredService<Channel<Handler>>().Reader.Count;

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    public static async Task<TestWorker> StartAsync(IToystore store, Action<WorkerOptions>? configure = null)
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddFakeLogging().AddSingleton(store).AddSingleton(Channel.CreateUnbounded<Handler>());
        builder.Services.AddToystoreWorker<string, Handler>("q", configure);
        var host = builder.Build();
        await host.StartAsync(Cancel);
        return new TestWorker(host);
    }

    /// <summary>Returns the next handler that has started.</summary>
    public Task<Handler> NextAsync() =>
        Services.GetRequiredService<Channel<Handler>>().Reader.ReadAsync(Cancel).AsTask().WaitAsync(TimeSpan.FromMinutes(1), Cancel);

    public Task StopAsync() => host.StopAsync(Cancel);

    public ValueTask DisposeAsync() => ((IAsyncDisposable)host).DisposeAsync();

    internal sealed class Handler(Channel<Handler> started) : IJobHandler<string>, IDisposable
    {
        public TaskCompletionSource Result { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public Job<string>? Job { get; private set; }

        public CancellationToken Token { get; private set; }

        public Activity? Span { get; } = Activity.Current;

        public bool IsDisposed { get; private set; }

        public Task HandleAsync(Job<string> job, CancellationToken cancellationToken)
        {
            Job = job;
            Token = cancellationToken;
            started.Writer.TryWrite(this);
            return Result.Task.WaitAsync(cancellationToken);
        }

        public void Dispose() => IsDisposed = true;
    }
}
