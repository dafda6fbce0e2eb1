using System.Collections.Concurrent;
using System.Text;
using Toystore.Cli.Serve;
using Toystore.Core;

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

    /// <summary>The prefix as UTF-8.</summary>
    public byte[] PrefixBytes => Encoding.UTF8.GetBytes(Prefix);

    /// <summary>The number of requests under way at a time, at least 1.</summary>
    public int Parallel { get; init; } = 16;

    /// <summary>The time for which a failed file or key is retried.</summary>
    public TimeSpan RetryFor { get; init; } = TimeSpan.FromSeconds(60);

    /// <summary>Returns the key that a name has in the cluster; null if that would be empty or too long.</summary>
    public Key? KeyOf(int database, ReadOnlyMemory<byte> name) =>
        Databases.TryCreateKey(database, (byte[])[.. PrefixBytes, .. name.Span], out var key) ? key : default(Key?);

    /// <summary>Returns the name of a key outside the cluster: without its database and the prefix.</summary>
    public ReadOnlyMemory<byte> NameOf(Key key) => Databases.NameOf(key)[PrefixBytes.Length..];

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
