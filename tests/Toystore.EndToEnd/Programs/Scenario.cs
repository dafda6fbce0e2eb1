using StackExchange.Redis;

namespace Toystore.EndToEnd.Programs;

/// <summary>A program for Redis at work, usually as two servers that share nothing but the cluster.</summary>
internal abstract class Scenario(Setting setting) : IAsyncDisposable
{
    private readonly Stack<Func<ValueTask>> _stops = [];
    private int _servers;

    public string Name => $"{GetType().Name}, {setting.Name}";

    /// <summary>A name that no other scenario has, for keys and channels.</summary>
    protected string Prefix => $"{setting.Name}-{GetType().Name}";

    protected Retries Retries { get; } = new(setting.Outage);

    protected static CancellationToken Cancel => TestContext.Current.CancellationToken;

    /// <summary>The number of calls that have failed and were made again.</summary>
    public int Retried => Retries.Count;

    /// <summary>Starts the servers, while all nodes are up.</summary>
    public abstract Task StartAsync();

    /// <summary>Does and checks one piece of work. Rounds count from 0, and a node may die or come back at any moment of one.</summary>
    public abstract Task RoundAsync(int round);

    /// <summary>Checks that all that these rounds were promised is still there. All nodes are up again.</summary>
    public abstract Task CheckAsync(int rounds);

    public async ValueTask DisposeAsync()
    {
        while (_stops.TryPop(out var stop))
        {
            await stop();
        }
    }

    /// <summary>Runs calls that block on a thread of their own, so that the other programs keep the thread pool.</summary>
    protected static Task<T> BlockingAsync<T>(Func<T> calls) =>
        Task.Factory.StartNew(calls, Cancel, TaskCreationOptions.LongRunning, TaskScheduler.Default);

    /// <summary>Returns a connection string: the first begins with the node that will die, the second with another.</summary>
    protected string NextConfiguration() => setting.Configurations[_servers++ % setting.Configurations.Count];

    protected async Task<ConnectionMultiplexer> ConnectAsync(string? configuration = null) =>
        Keep(await ConnectionMultiplexer.ConnectAsync(configuration ?? NextConfiguration()));

    /// <summary>Disposes of this with the scenario, before all that was kept earlier.</summary>
    protected T Keep<T>(T part)
        where T : IAsyncDisposable
    {
        AtEnd(part.DisposeAsync);
        return part;
    }

    protected void AtEnd(Func<ValueTask> stop) => _stops.Push(stop);

    protected void AtEnd(Action stop) =>
        AtEnd(() =>
        {
            stop();
            return ValueTask.CompletedTask;
        });
}

/// <summary>One way of connecting to the cluster: a word for it, and the connection strings of two servers.</summary>
internal sealed record Setting(string Name, IReadOnlyList<string> Configurations, Outage Outage);
