using System.Collections.Concurrent;
using Microsoft.Extensions.Logging;

namespace Toystore.Server.Resp;

/// <summary>
/// A limit on the memory that Redis clients and HTTP event streams hold at their own pace: requests that they have sent in part, open
/// transactions, subscriptions, and replies, messages and events that they have not read. Beyond the limit the client that holds most is
/// disconnected, as by <c>maxmemory-clients</c> of Redis. Safe to use from any thread.
/// </summary>
/// <param name="bytesMax">The limit, in bytes.</param>
/// <param name="logger">The log for clients that are disconnected.</param>
internal sealed class Backlogs(long bytesMax, ILogger logger)
{
    private readonly ConcurrentDictionary<Backlog, bool> _open = new();
    private readonly Lock _evicting = new(); // one thread at a time chooses the backlogs to evict
    private long _bytes;

    /// <summary>The memory that all clients hold, in bytes.</summary>
    public long Bytes => Volatile.Read(ref _bytes);

    /// <summary>Begins to count for a client. <paramref name="disconnect"/> has to release all that it holds.</summary>
    public Backlog Open(string address, Action disconnect, string protocol = "Redis")
    {
        var backlog = new Backlog(this, address, disconnect) { OneMax = bytesMax / 2, Protocol = protocol };
        _open[backlog] = true;
        return backlog;
    }

    private void Add(long bytes)
    {
        if (Interlocked.Add(ref _bytes, bytes) <= bytesMax || bytes <= 0)
        {
            return;
        }

        lock (_evicting)
        {
            while (Bytes > bytesMax && _open.Keys.MaxBy(static backlog => backlog.Bytes) is { Bytes: > 0 and var held } largest)
            {
                largest.Dispose();
                ThreadPool.UnsafeQueueUserWorkItem(_ => Evict(largest, held), null); // not here: the caller may hold the locks of listeners
            }
        }
    }

    private void Evict(Backlog backlog, long held)
    {
        Log.Evicted(logger, backlog.Protocol, backlog.Address, held >> 20, bytesMax >> 20);
        backlog.Disconnect();
    }

    /// <summary>The memory that one client holds. It counts until this is disposed of.</summary>
    internal sealed class Backlog(Backlogs all, string address, Action disconnect) : IDisposable
    {
        private const long Ended = long.MinValue / 2; // later changes leave the count far below zero

        private long _bytes;

        /// <summary>The address of the client.</summary>
        public string Address => address;

        /// <summary>The name of its protocol.</summary>
        public required string Protocol { get; init; }

        /// <summary>The action that closes its connection at once.</summary>
        public Action Disconnect => disconnect;

        /// <summary>The most that a single reply counts for, and that is read ahead, in bytes.</summary>
        public long OneMax { get; init; }

        /// <summary>The memory, in bytes; negative once it does not count any more.</summary>
        public long Bytes => Volatile.Read(ref _bytes);

        /// <summary>Counts more bytes, or fewer if the number is negative. That may disconnect any client.</summary>
        public void Add(long bytes)
        {
            if (bytes != 0 && Interlocked.Add(ref _bytes, bytes) > Ended / 2)
            {
                all.Add(bytes);
            }
        }

        /// <inheritdoc/>
        public void Dispose()
        {
            if (Interlocked.Exchange(ref _bytes, Ended) is var held and > Ended / 2)
            {
                all._open.TryRemove(this, out _);
                Interlocked.Add(ref all._bytes, -held);
            }
        }
    }
}
