using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Toystore;

/// <summary>A store that knows which client, node or store in memory is behind it.</summary>
internal interface IHasOrigin
{
    /// <summary>The origin; null behind an application's own implementation of <see cref="IToystore"/>.</summary>
    StoreOrigin? Origin { get; }

    /// <summary>Returns the origin of a store; null if it does not say.</summary>
    static StoreOrigin? Of(IToystore store) => (store as IHasOrigin)?.Origin;

    /// <summary>Returns the logger for warnings about the use of a store: the application's, or else one for standard error.</summary>
    static ILogger LoggerOf(IToystore store) => Of(store)?.Logger ?? StandardErrorLogger.Instance;

    private sealed class StandardErrorLogger : ILogger
    {
        public static readonly StandardErrorLogger Instance = new();

        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => true;

        public void Log<TState>(
            LogLevel logLevel,
            EventId eventId,
            TState state,
            Exception? exception,
            Func<TState, Exception?, string> formatter
        ) => Console.Error.WriteLine($"Toystore: {formatter(state, exception)}. {exception?.Message}".TrimEnd());
    }
}

/// <summary>The cluster and the logger that a client, a node or a store in memory shares with all its wrappers.</summary>
/// <param name="askForCluster">Returns the id of the cluster; null if it will not say.</param>
internal sealed class StoreOrigin(Func<CancellationToken, ValueTask<string?>> askForCluster)
{
    private Task<string?>? _cluster;

    /// <summary>True for a node in this process, which serves only once its host has started it.</summary>
    public bool IsEmbedded { get; init; }

    /// <summary>The application's logger; null unless the store was registered with its services.</summary>
    public ILogger? Logger { get; set; }

    /// <summary>Takes the logger of an application, unless there is one already.</summary>
    public void LogTo(IServiceProvider? services) => Logger ??= services?.GetService<ILoggerFactory>()?.CreateLogger(nameof(Toystore));

    /// <summary>True if another origin is known to belong to another cluster. Asks each of them once, unless they differ.</summary>
    /// <exception cref="ToystoreException">One of them cannot reach its cluster.</exception>
    public async ValueTask<bool> DiffersFromAsync(StoreOrigin other, CancellationToken cancellationToken)
    {
        // A cluster may have been replaced since one of the two asked.
        return await DifferAsync(asksAgain: false) && await DifferAsync(asksAgain: true);

        async ValueTask<bool> DifferAsync(bool asksAgain)
        {
            var own = await ClusterAsync(asksAgain, cancellationToken);
            var theirs = await other.ClusterAsync(asksAgain, cancellationToken);
            return own is not null && theirs is not null && own != theirs;
        }
    }

    private Task<string?> ClusterAsync(bool asksAgain, CancellationToken cancellationToken) =>
        _cluster is { IsCompletedSuccessfully: true } known && !asksAgain ? known : _cluster = askForCluster(cancellationToken).AsTask();
}
