using System.Runtime.CompilerServices;
using Toystore.Core.Versions;
using Toystore.Node.Cluster;
using Toystore.Node.Runtime;

namespace Toystore.Node.Watching;

/// <content>Turns the queues of a watcher's watches into its events.</content>
internal sealed partial class Watch
{
    /// <summary>Runs a watch. <paramref name="store"/>: the store from which values are read.</summary>
    /// <exception cref="ToystoreException">The prefix or the cursor is invalid, or the node stops.</exception>
    public static async IAsyncEnumerable<WatchEvent> RunAsync(
        Feed feed,
        IToystore store,
        ReadOnlyMemory<byte> prefix,
        WatchOptions options,
        [EnumeratorCancellation] CancellationToken cancellationToken
    )
    {
        var since = WatchRules.Check(feed.ClusterId, prefix.Span, options.Cursor);
        var values = options.IncludesValues ? feed.ValuesFrom(store, options.Memory) : null;
        var wake = new Signal();
        using var cancelled = cancellationToken.Register(wake.Set);
        prefix = prefix.ToArray();

        // When the local prefixes change, the watcher gets new watches, as if it had come back with its last cursor.
        for (var needsPast = options.IncludesPresentKeys || options.Cursor is not null; ; needsPast = true)
        {
            var (watches, prefixChanges) = Create(feed, prefix, wake, options.Memory);
            try
            {
                if (Array.Exists(watches, static watch => watch.View != OwnerView.Local))
                {
                    await feed.TryFlushAsync();
                }

                foreach (var watch in watches)
                {
                    await feed.AddAsync(watch).WaitAsync(cancellationToken);
                }

                Array.ForEach(watches, watch => watch.Begin(since, resets: since is null && needsPast));
                for (var lastCursor = default(HybridTime?); ; await wake.WaitAsync())
                {
                    cancellationToken.ThrowIfCancellationRequested();
                    var (isReset, changes, cursor) = TakeQueues(feed, watches, takesChanges: values?.IsFull != true);
                    if (feed.Owners.PrefixChanges != prefixChanges)
                    {
                        break;
                    }

                    if (isReset)
                    {
                        since = lastCursor = null;
                        yield return new WatchEvent.Reset(WatchRules.CursorOf(feed.ClusterId, prefix.Span, null));
                    }

                    await foreach (var change in values?.ReadAsync(changes, cancellationToken) ?? changes.ToAsyncEnumerable())
                    {
                        yield return change;
                    }

                    Array.ForEach(watches, static watch => watch.NoteDelivered());
                    if (cursor is not null && cursor != lastCursor && values?.IsBehind != true)
                    {
                        since = lastCursor = cursor;
                        yield return new WatchEvent.Progress(WatchRules.CursorOf(feed.ClusterId, prefix.Span, cursor));
                    }
                }
            }
            finally
            {
                Array.ForEach(watches, feed.Remove);
                Array.ForEach(watches, static watch => watch.End());
            }
        }
    }

    private static (Watch[] Watches, int PrefixChanges) Create(Feed feed, ReadOnlyMemory<byte> prefix, Signal wake, IWatcherMemory? memory)
    {
        var owners = feed.Owners;
        var watches = Array.ConvertAll(owners.Cluster.ViewsOf(prefix.Span), group => new Watch(feed, prefix, group.View, wake, memory));
        Array.ForEach(watches, watch => watch._watchesOfWatcher = watches);
        return (watches, owners.PrefixChanges);
    }

    // Both queues are taken under one lock, since a reset applies to both. The cursor is the lower one.
    private static (bool IsReset, IReadOnlyCollection<WatchEvent.OfKey> Changes, HybridTime? Cursor) TakeQueues(
        Feed feed,
        Watch[] watches,
        bool takesChanges
    )
    {
        lock (feed.Lock)
        {
            var first = watches[0].TakeQueue(takesChanges);
            if (watches.Length == 1)
            {
                return first;
            }

            var second = watches[1].TakeQueue(takesChanges);
            var cursor = first.Cursor is null || first.Cursor < second.Cursor ? first.Cursor : second.Cursor;
            return (first.IsReset, [.. first.Changes, .. second.Changes], cursor);
        }
    }
}
