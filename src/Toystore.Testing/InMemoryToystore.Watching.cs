using System.Runtime.CompilerServices;
using Toystore.Core;
using Toystore.Core.Versions;

namespace Toystore;

/// <content>Watches. Tombstones are never purged here, so every cursor can be resumed.</content>
public sealed partial class InMemoryToystore
{
    private static readonly TimeSpan WatchSleepMax = TimeSpan.FromDays(1);

    private readonly List<Watcher> _watchers = []; // guarded by the lock

    /// <inheritdoc/>
    public async IAsyncEnumerable<WatchEvent> WatchAsync(
        ReadOnlyMemory<byte> prefix,
        WatchOptions? options = null,
        [EnumeratorCancellation] CancellationToken cancellationToken = default
    )
    {
        RequireAvailable();
        options ??= new WatchOptions();
        var since = WatchRules.Check(Cluster, prefix.Span, options.Cursor);
        var resets = since is null && (options.IncludesPresentKeys || options.Cursor is not null);
        var watcher = BeginWatch(prefix, since, resets);
        try
        {
            if (resets)
            {
                yield return new WatchEvent.Reset(WatchRules.CursorOf(Cluster, prefix.Span, null));
            }

            while (true)
            {
                var (events, written) = TakeEvents(watcher, options.IncludesValues);
                foreach (var change in events)
                {
                    yield return change;
                }

                using var sleep = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
                var left = watcher.Expiries.Values.DefaultIfEmpty(DateTimeOffset.MaxValue).Min() - _time.GetUtcNow();
                await Task.WhenAny(
                    written,
                    Task.Delay(TimeSpan.FromTicks(Math.Clamp(left.Ticks, 0, WatchSleepMax.Ticks)), _time, sleep.Token)
                );
                sleep.Cancel();
                cancellationToken.ThrowIfCancellationRequested();
            }
        }
        finally
        {
            lock (_lock)
            {
                _watchers.Remove(watcher);
            }
        }
    }

    private Watcher BeginWatch(ReadOnlyMemory<byte> prefix, HybridTime? since, bool resets)
    {
        lock (_lock)
        {
            var watcher = new Watcher(prefix);
            foreach (var (key, container) in _containers.Where(each => WatchRules.Covers(prefix.Span, each.Key.Span)))
            {
                var state = WatchRules.EventOf(key, container, policy, Now);
                watcher.Follow(state);
                var isMissed = container.Context.Highest.Time > since || (state is WatchEvent.Expired && since is not null);
                _ = (isMissed || (resets && state is WatchEvent.Written)) && watcher.Changed.Add(key);
            }

            _watchers.Add(watcher);
            return watcher;
        }
    }

    private (List<WatchEvent> Events, Task Written) TakeEvents(Watcher watcher, bool includesValues)
    {
        lock (_lock)
        {
            var events = new List<WatchEvent>();
            var now = Now;
            foreach (
                var key in watcher
                    .Changed.Union(watcher.Expiries.Where(each => UnixTime.From(each.Value) <= now).Select(static each => each.Key))
                    .ToList()
            )
            {
                var state = WatchRules.EventOf(key, _containers[key], policy, now);
                watcher.Follow(state);
                events.Add(
                    state is WatchEvent.Written { IsCollection: false } written && includesValues
                        ? written with
                        {
                            Values = Presentation.Values(_containers[key], policy, now),
                        }
                        : state
                );
            }

            watcher.Changed.Clear();
            watcher.Written = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            events.Add(new WatchEvent.Progress(WatchRules.CursorOf(Cluster, watcher.Prefix.Span, _clock.Mint(now).Time)));
            return (events, watcher.Written.Task);
        }
    }

    // Requires the lock.
    private Container Keep(Key key, Container container)
    {
        foreach (var watcher in _watchers.Where(each => WatchRules.Covers(each.Prefix.Span, key.Span)))
        {
            watcher.Changed.Add(key);
            watcher.Written?.TrySetResult();
        }

        _written?.SetResult();
        _written = null;
        return _containers[key] = container;
    }

    private sealed class Watcher(ReadOnlyMemory<byte> prefix)
    {
        public ReadOnlyMemory<byte> Prefix => prefix;

        public HashSet<Key> Changed { get; } = [];

        public Dictionary<Key, DateTimeOffset> Expiries { get; } = [];

        public TaskCompletionSource? Written { get; set; }

        public void Follow(WatchEvent.OfKey state)
        {
            Expiries.Remove(state.Key);
            if (state is WatchEvent.Written { ExpiresAt: { } end })
            {
                Expiries[state.Key] = end;
            }
        }
    }
}
