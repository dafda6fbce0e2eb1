using Toystore.Core;
using Toystore.Node.Watching;

namespace Toystore.Server.Resp;

/// <summary>
/// Invalidates the caches of the clients at this node (<c>CLIENT TRACKING</c>). As in Redis, clients track names, and a change in any
/// database invalidates its name. The numbered rules are those of docs/protocols/tracking.md.
/// </summary>
internal sealed partial class Tracker(Func<Feed?> feed) : OnDemandListener(feed)
{
    /// <summary>The name of <see cref="NamesMax"/> in <c>CONFIG</c>.</summary>
    public const string Setting = "tracking-table-max-keys";

    private const long BytesMax = 128 << 20;
    private const int EntryBytes = 150;

    private readonly Lock _lock = new(); // guards the fields below, and every Tracking; the feed's lock is taken first
    private readonly HashSet<Tracking> _all = [];
    private readonly Dictionary<Key, List<Tracking>> _readers = [];
    private readonly PrefixTable<Tracking> _broadcasts = new();
    private readonly RecentChanges _changes = new();
    private readonly List<Tracking> _found = [];
    private long _bytes;
    private int _count;
    private int _evictFrom; // a position in _readers

    /// <summary>The number of connections with tracking.</summary>
    public int Count => Volatile.Read(ref _count);

    /// <summary>The number of names beyond which some are invalidated to make space; 0 for no limit.</summary>
    public long NamesMax
    {
        get;
        set
        {
            lock (_lock)
            {
                field = value;
                Trim();
            }
        }
    } = 1_000_000;

    /// <inheritdoc/>
    protected override bool IsNeeded => Count > 0;

    /// <summary>Counts the tracked names, the pairs of a name and its reader, and the prefixes of broadcasts.</summary>
    public (int Names, int Items, int Prefixes) Totals()
    {
        lock (_lock)
        {
            var prefixes = _all.SelectMany(static each => each.Options.Prefixes).DistinctBy(TrackingOptions.TextOf);
            return (_readers.Count, _all.Sum(static each => each.Names.Count), prefixes.Count());
        }
    }

    /// <summary>Turns tracking on, or changes its options. Writes that have ended before are not told.</summary>
    public async Task BeginAsync(RespSession session, TrackingOptions options, RespSession? target)
    {
        await CatchUpAsync(onlyLocal: false);
        await WithFeedAsync(() =>
        {
            lock (_lock)
            {
                var tracking = session.Tracking ?? new Tracking(session);
                RemovePrefixes(tracking);
                tracking.Options = options;
                tracking.Target = target;
                foreach (var prefix in options.Prefixes)
                {
                    _broadcasts.Add(prefix, tracking);
                }

                session.Tracking = tracking;
                _all.Add(tracking);
                _count = _all.Count;
            }
        });
    }

    /// <summary>Turns tracking off, if it is on.</summary>
    public void End(RespSession session)
    {
        lock (_lock)
        {
            if (session.Tracking is { } tracking)
            {
                UnregisterAll(tracking);
                RemovePrefixes(tracking);
                session.Tracking = null;
                _all.Remove(tracking);
                _count = _all.Count;
            }
        }
    }

    /// <inheritdoc/>
    public override void Take(WatchEvent.OfKey change)
    {
        var digest = change is WatchEvent.Expired ? null : Feed?.Keys.ReportedDigestOf(change.Key);
        lock (_lock)
        {
            Report(change.Key, digest);
        }
    }

    /// <inheritdoc/>
    public override void TakeUnconfirmed(Key key)
    {
        lock (_lock)
        {
            Report(key, digest: null);
        }
    }

    /// <inheritdoc/>
    public override void Follow(FeedStream stream)
    {
        lock (_lock)
        {
            _changes.NoteGap();
            FlushAll(except: null);
        }
    }

    private static Key NameOf(Key key) => Key.From(Databases.NameOf(key));

    // The key may lie in a whole message of another node, which a waiting push must not keep in memory.
    private static Key CopyOf(Key key) => Key.From(key.Span.ToArray());

    // Returns the clients that have to be told of a key. The list is valid until the next call.
    private List<Tracking> ClientsOf(Key key)
    {
        var name = NameOf(key);
        _found.Clear();
        _broadcasts.Find(name.Span, _found);
        if (_readers.TryGetValue(name, out var readers))
        {
            _found.AddRange(readers);
        }

        _found.RemoveAll(tracking => !tracking.MayKnow(key));
        return _found;
    }

    private void Report(Key key, ulong? digest)
    {
        _changes.NoteReport(key, digest);
        foreach (var tracking in ClientsOf(key))
        {
            var write = tracking.Writes.Find(each => each.MayWrite.Contains(key))
                ?? tracking.Writes.Find(static each => each.WritesOtherKeys);
            if (write is null)
            {
                Invalidate(tracking, [CopyOf(NameOf(key))]);
            }
            else
            {
                write.Hold(CopyOf(key), digest);
            }
        }
    }

    private void Invalidate(Tracking tracking, IReadOnlyList<Key> names)
    {
        foreach (var name in names)
        {
            Unregister(tracking, name);
        }

        tracking.Send(names);
    }

    private void FlushAll(Tracking? except)
    {
        foreach (var tracking in _all.Where(each => each != except))
        {
            Flush(tracking);
        }
    }

    private void Flush(Tracking tracking)
    {
        UnregisterAll(tracking);
        tracking.SendFlush();
    }

    private void Register(Tracking tracking, Key key)
    {
        tracking.DatabasesRead.Add(Databases.Of(key.Span));
        if (tracking.Names.Contains(NameOf(key)))
        {
            return;
        }

        var name = CopyOf(NameOf(key));
        if (!_readers.TryGetValue(name, out var readers))
        {
            _readers[name] = readers = new(1);
        }

        readers.Add(tracking);
        tracking.Names.Add(name);
        _bytes += EntryBytes + name.Length;
    }

    private void Unregister(Tracking tracking, Key name)
    {
        if (!tracking.Names.Remove(name))
        {
            return;
        }

        _bytes -= EntryBytes + name.Length;
        var readers = _readers[name];
        readers.Remove(tracking);
        if (readers.Count == 0)
        {
            _readers.Remove(name);
        }
    }

    private void UnregisterAll(Tracking tracking) => tracking.Names.ToList().ForEach(name => Unregister(tracking, name));

    private void RemovePrefixes(Tracking tracking)
    {
        foreach (var prefix in tracking.Options.Prefixes)
        {
            _broadcasts.Remove(prefix, tracking);
        }
    }

    // Keeps the table within its limits. A hundredth more is evicted than needed, so that not every read has to search for a name.
    private void Trim()
    {
        while (_bytes > BytesMax)
        {
            Flush(_all.MaxBy(static each => each.Names.Count)!);
        }

        if (NamesMax == 0 || _readers.Count <= NamesMax)
        {
            return;
        }

        // The place varies, because new names fill the gaps of the evicted ones, and would always be the next to go.
        var kept = (int)(NamesMax - (NamesMax / 100));
        foreach (var (name, readers) in _readers.Skip(_evictFrom % kept).Take(_readers.Count - kept).ToList())
        {
            _evictFrom = (_evictFrom + 1) % kept;
            readers.ToList().ForEach(tracking => Invalidate(tracking, [name]));
        }
    }
}
