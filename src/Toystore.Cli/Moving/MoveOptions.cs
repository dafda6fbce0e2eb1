using System.Collections.Concurrent;
using Toystore.Cli.Serve;

namespace Toystore.Cli.Moving;

/// <summary>The options that imports and exports share.</summary>
internal sealed record MoveOptions
{
    /// <summary>The full path of the directory; empty if the keys come from elsewhere, or go there.</summary>
    public string Directory { get; init; } = "";

    /// <summary>The prefix of all keys.</summary>
    /// <exception cref="UsageException">The prefix had bytes that are not UTF-8.</exception>
    public string Prefix
    {
        get;
        init => field = TextFile.Require(value, "--prefix", "For keys with other bytes, use get and put with --encoded.");
    } = "";

    /// <summary>The number of requests under way at a time, at least 1.</summary>
    public int Parallel { get; init; } = 16;

    /// <summary>The time for which a failed file or key is retried.</summary>
    public TimeSpan RetryFor { get; init; } = TimeSpan.FromSeconds(60);

    /// <summary>Moves the items in their order, <see cref="Parallel"/> at a time.</summary>
    public Task ForEachAsync<T>(IEnumerable<T> items, Func<T, Task> move, CancellationToken cancellationToken)
    {
        var waiting = new ConcurrentQueue<T>(items);
        return Task.WhenAll(Enumerable.Range(0, Parallel).Select(_ => WorkAsync()));

        async Task WorkAsync()
        {
            while (waiting.TryDequeue(out var item))
            {
                cancellationToken.ThrowIfCancellationRequested();
                await move(item);
            }
        }
    }
}
