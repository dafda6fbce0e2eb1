namespace Toystore;

/// <summary>The account for the memory that a node holds for one remote watcher.</summary>
internal interface IWatcherMemory
{
    /// <summary>Counts more bytes, or fewer if the number is negative. If all clients hold too much, one of them is disconnected.</summary>
    void Add(long bytes);

    /// <summary>Waits until a large value may be read. Dispose of the result once the watcher has taken the value.</summary>
    ValueTask<IDisposable> ReserveAsync(long bytes, CancellationToken cancellationToken);
}

/// <content>The options that only a server sets.</content>
public sealed partial record WatchOptions
{
    /// <summary>The account for the memory of the watch; null for a watcher in the node's own process.</summary>
    internal IWatcherMemory? Memory { get; init; }
}
