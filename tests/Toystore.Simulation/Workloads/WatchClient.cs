using System.Text;
using Toystore.Core;
using Toystore.Simulation.Chances;
using Toystore.Simulation.Worlds;

namespace Toystore.Simulation.Workloads;

/// <summary>
/// A watcher that keeps a copy of all keys through every fault: it resumes at another node when its own dies, and now and then goes away
/// for a while. In the end its copy has to equal the store. One kind takes the values from its events. The other reads each key after its
/// event, so that an event which comes too early leaves it with an old value.
/// </summary>
internal sealed class WatchClient(World world, string name, bool includesValues)
{
    private static readonly TimeSpan Step = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan CatchUpMax = TimeSpan.FromSeconds(60);
    private static readonly ReadOptions Strictly = new() { Sloppy = false, Timeout = TimeSpan.FromSeconds(1) };

    private readonly Chance _chance = world.For(name);
    private readonly Dictionary<Key, IReadOnlyList<Value>?> _copy = []; // null for a collection
    private readonly Dictionary<Key, int> _toldBy = []; // the node that reported each key last
    private readonly HashSet<Key> _unread = [];
    private readonly Dictionary<Key, DateTimeOffset> _expiredAt = []; // by the reporting clock; the default after other events
    private readonly HashSet<(Key, string)> _replaced = []; // on this connection
    private readonly Dictionary<Key, long> _reads = []; // the serial of the latest event of each key; only reads that began after it count
    private readonly long _savesUntil = world.Loop.Now + world.For($"{name} saves").Between(Step, world.Shape.Duration).Ticks;
    private WatchClient? _saved; // an earlier copy with its cursor, which resumes in the end, when deletes have been purged
    private long _serial;
    private WatchCursor? _cursor;
    private bool _staysConnected;
    private bool _isOver;

    private bool Saves { get; init; } = true;

    /// <summary>Watches until <see cref="EndAsync"/> has ended.</summary>
    public async Task RunAsync()
    {
        // Half of the watchers never leave of their own accord, and the others stay away for up to ten times the margin of floors.
        _staysConnected = _chance.Hits(0.5);
        while (!_isOver)
        {
            var until = world.Loop.Now + _chance.Between(Step, world.Shape.Duration).Ticks;
            var node = _chance.Next(world.Nodes.Count);
            var hasLeft = await world.AskAsync(node, store => WatchAsync(store, world.Nodes[node], until), whenGone: false);
            var away =
                hasLeft && !_staysConnected ? _chance.Between(TimeSpan.Zero, _chance.Pick([Step, 10 * world.Shape.Healing.Margin])) : Step;
            for (var back = world.Loop.Now + away.Ticks; world.Loop.Now < back && (away == Step || !_staysConnected); )
            {
                await world.Loop.PassAsync(Step);
            }
        }
    }

    /// <summary>Waits until the copy equals the store, once all faults have ended, and reports it if it never does.</summary>
    public async Task EndAsync(IEnumerable<Key> keys)
    {
        _staysConnected = true;
        var difference = default(string);
        for (var until = world.Loop.Now + CatchUpMax.Ticks; world.Loop.Now < until; await world.Loop.PassAsync(10 * Step))
        {
            var node = world.Nodes.FindIndex(static each => each is { IsUp: true, Engine: not null });
            difference = await world.AskAsync(
                node,
                store => DifferenceAsync(store, world.Nodes[node], [.. keys.Union(_copy.Keys)]),
                "its node is gone"
            );
            if (difference is null)
            {
                break;
            }
        }

        _isOver = true;
        if (difference is not null)
        {
            world.Violations.Add(FailureKind.Convergence, nameof(WatchClient), $"The copy of {name} differs from the store: {difference}.");
        }
        else if (_saved is not null)
        {
            await Task.WhenAll(_saved.RunAsync(), _saved.EndAsync(keys));
        }
    }

    /// <summary>Checks an event from a node, and applies it to the copy.</summary>
    public void Take(WatchEvent change, int node)
    {
        world.Trace.Note(name, $"{WatchJson.NameOf(change)} {(change as WatchEvent.OfKey)?.Key}");
        _cursor = WatchJson.CursorOf(change) ?? _cursor;
        switch (change)
        {
            case WatchEvent.Progress when includesValues && Saves && world.Loop.Now < _savesUntil:
                _saved = new WatchClient(world, $"{name} saved", includesValues) { Saves = false, _cursor = _cursor };
                _copy.ToList().ForEach(each => _saved._copy.Add(each.Key, each.Value));
                _toldBy.ToList().ForEach(each => _saved._toldBy.Add(each.Key, each.Value));
                break;
            case WatchEvent.Reset:
                _copy.Clear();
                _unread.Clear();
                break;
            case WatchEvent.OfKey { Key: var key } when !includesValues:
                _unread.Add(key);
                _reads[key] = ++_serial;
                _expiredAt[key] = change is WatchEvent.Expired ? world.Nodes[node].Clock.GetUtcNow() : default;
                break;
            case WatchEvent.OfKey { Key: var key }:
                var values = change is WatchEvent.Written written ? (written.IsCollection ? null : written.Values) : [];
                CheckOrder(key, values ?? [], node);
                _toldBy[key] = node;
                _copy[key] = values;
                break;
            default:
                break;
        }
    }

    private static string TextOf(Value value) => Encoding.Latin1.GetString(value.Bytes.Span[..Math.Min(value.Bytes.Length, 40)]);

    private static string TextOf(IReadOnlyList<Value>? values, DateTimeOffset now) =>
        values is null
            ? "a collection"
            : $"[{string.Join(", ", values.Where(value => !(value.ExpiresAt <= now)).Select(TextOf).Order(StringComparer.Ordinal))}]";

    private static bool TryTake(ReadOutcome outcome, out IReadOnlyList<Value>? values)
    {
        values = outcome is ReadOutcome.Invalid ? null : (outcome as ReadOutcome.Found)?.Values ?? [];
        return outcome
            is { MayBeStale: false }
                and (ReadOutcome.Found or ReadOutcome.NotFound or ReadOutcome.Invalid { IsCollection: true });
    }

    // Returns true if the watcher has left, and false if its node has ended the watch.
    private async ValueTask<bool> WatchAsync(IToystore store, SimulatedNode node, long until)
    {
        using var leaving = new CancellationTokenSource();
        var tending = TendAsync(store, node, until, leaving);
        var options = new WatchOptions
        {
            Cursor = _cursor,
            IncludesPresentKeys = true,
            IncludesValues = includesValues,
        };
        _replaced.Clear();
        try
        {
            // A prefix that is text would wait for this node instead of trying another.
            await foreach (var change in store.WatchAsync(ReadOnlyMemory<byte>.Empty, options, leaving.Token))
            {
                Take(change, node.Index);
                if (!includesValues)
                {
                    await ReadAsync(store);
                }
            }
        }
        catch (Exception end) when (end is OperationCanceledException or ToystoreException { IsTransient: true })
        {
            // It goes on at another node.
        }

        var hasLeft = leaving.IsCancellationRequested;
        leaving.Cancel();
        await tending;
        return hasLeft;
    }

    private async Task TendAsync(IToystore store, SimulatedNode node, long until, CancellationTokenSource leaving)
    {
        while (!leaving.IsCancellationRequested && !_isOver && (_staysConnected || world.Loop.Now < until))
        {
            await Task.Delay(Step, node.Clock);
            await ReadAsync(store);
        }

        leaving.Cancel();
    }

    // A value that expires may come back with a clock that was set back.
    private void CheckOrder(Key key, IReadOnlyList<Value> values, int node)
    {
        var names = values.Select(TextOf).ToList();
        if (names.Find(each => _replaced.Contains((key, each)) && IsUnique(key, each)) is { } back)
        {
            world.Violations.Add(FailureKind.Resurrection, nameof(WatchClient), $"{name} was told {back} of {key} after a later state.");
        }

        // The watcher may have resumed in a region that has yet to get the last writes of a local key.
        var groups = world.Oracles.History.Groups;
        if (groups.Of(key, _toldBy.GetValueOrDefault(key, node)) != groups.Of(key, node))
        {
            return;
        }

        var earlier = (_copy.GetValueOrDefault(key) ?? []).Where(static value => value.ExpiresAt is null).Select(TextOf);
        _replaced.UnionWith(earlier.Except(names).Select(each => (key, each)));
    }

    // Each attempt is a write of its own with the same value, and commands write the same texts again and again.
    private bool IsUnique(Key key, string text) =>
        world.Oracles.History.Keys.Any(history =>
            history.Key == key
            && history.Writes.Exists(write => write.Attempts == 1 && text.StartsWith($"{write.Name}|", StringComparison.Ordinal))
        );

    private async Task ReadAsync(IToystore store)
    {
        foreach (var key in _unread.ToList())
        {
            var serial = _reads[key];
            var isAnyClockBehind = world.Nodes.Exists(node => node.Clock.GetUtcNow() < _expiredAt[key]);
            if (TryTake(await store.GetAsync(key, Strictly), out var values) && _reads[key] == serial && _unread.Remove(key))
            {
                _copy[key] = values;

                // An owner whose clock is behind still shows an expired key. A string comes with its expiry, but a collection does not.
                if (values is null && isAnyClockBehind)
                {
                    _unread.Add(key);
                }
            }
        }
    }

    private async ValueTask<string?> DifferenceAsync(IToystore store, SimulatedNode node, List<Key> keys)
    {
        foreach (var key in keys)
        {
            var now = node.Clock.GetUtcNow();
            if (!TryTake(await store.GetAsync(key, Strictly), out var values))
            {
                continue;
            }

            var stored = TextOf(values, now);
            var kept = TextOf(_copy.GetValueOrDefault(key, []), now);
            if (stored != kept)
            {
                return $"{key} is {kept}, and should be {stored}";
            }
        }

        return null;
    }
}
