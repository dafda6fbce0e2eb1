namespace Toystore.Core.Healing;

/// <summary>
/// Counts the keys of a slot that show a value at a given moment, where the last write wins. Keys that never expire are a single number;
/// the others are counted by the moment of their expiry, to 16 ms, in at most 8 bytes a key. Each database
/// but 0 has a count of its own inside. Safe to call from any thread.
/// </summary>
internal sealed class ShownKeys
{
    private const int TickBits = 4; // a tick is 2^4 ms
    private const int CountBits = 24;
    private const long Half = 1L << (CountBits - 1);
    private const long TickMax = (1L << (63 - CountBits)) - 1;

    // Guards the four fields below.
    private readonly Lock _lock = new();

    // Each entry is a moment and the number of keys that expire then, in one number, ascending: moment * 2^24 + count. A count may be
    // negative while a scan and the writes since are still being combined.
    private readonly List<long> _expiring = [];
    private int _count; // all keys, expired or not
    private int _unclear;
    private ShownKeys?[]? _others; // by database

    /// <summary>
    /// Adds keys that show a value until this moment (as in <see cref="TreeChange.Shows"/>), or removes them if the number is negative.
    /// </summary>
    public void Add(UnixTime until, int keys) => Add(until, keys, database: 0);

    /// <summary>Adds or removes keys of one of the <see cref="Databases"/>.</summary>
    public void Add(UnixTime until, int keys, int database)
    {
        if (until == default || keys == 0)
        {
            return;
        }

        lock (_lock)
        {
            if (database != 0)
            {
                ((_others ??= new ShownKeys?[Databases.Count])[database] ??= new ShownKeys()).Add(until, keys);
                return;
            }

            _count += keys;
            if (until == Never)
            {
                return;
            }

            var tick = (Math.Clamp(until.Milliseconds, 0, TickMax << TickBits) + (1 << TickBits) - 1) >> TickBits;
            var at = FirstFrom(tick);
            if (at == _expiring.Count || TickOf(_expiring[at]) != tick)
            {
                _expiring.Insert(at, (tick << CountBits) + keys);
            }
            else if (_expiring[at] + keys == tick << CountBits)
            {
                _expiring.RemoveAt(at);
            }
            else
            {
                _expiring[at] += keys;
            }
        }
    }

    /// <summary>
    /// Adds or removes keys that may show a value although their last write does not: they have several versions, or their former versions
    /// are unknown.
    /// </summary>
    public void AddUnclear(int keys)
    {
        lock (_lock)
        {
            _unclear += keys;
        }
    }

    /// <summary>True if a key may show a value now, under any conflict policy.</summary>
    public bool AnyAt(UnixTime now)
    {
        lock (_lock)
        {
            return _unclear != 0 || At(now) != 0 || _others?.Any(other => other?.AnyAt(now) == true) == true;
        }
    }

    /// <summary>
    /// Returns the number of keys in database 0 that show a value now. The cost grows with the number of past moments whose keys have not
    /// been purged.
    /// </summary>
    public int At(UnixTime now)
    {
        lock (_lock)
        {
            var count = _count;
            for (var i = 0; i < _expiring.Count && TickOf(_expiring[i]) <= now.Milliseconds >> TickBits; i++)
            {
                count -= (int)(_expiring[i] - (TickOf(_expiring[i]) << CountBits));
            }

            return count;
        }
    }

    /// <summary>Returns the number of keys in all databases that have expired.</summary>
    internal int ExpiredAt(UnixTime now)
    {
        lock (_lock)
        {
            var expired = _count - At(now);
            foreach (var other in _others ?? [])
            {
                expired += other?.ExpiredAt(now) ?? 0;
            }

            return expired;
        }
    }

    /// <summary>Returns the counts of the databases that have keys now. The cost grows with the number of moments.</summary>
    public List<DatabaseCount> ByDatabaseAt(UnixTime now)
    {
        lock (_lock)
        {
            var counts = new List<DatabaseCount>(1);
            for (var database = 0; database < (_others?.Length ?? 1); database++)
            {
                if ((database == 0 ? this : _others![database])?.CountAt(database, now) is { Keys: > 0 } count)
                {
                    counts.Add(count);
                }
            }

            return counts;
        }
    }

    /// <summary>The moment that stands for keys that never expire.</summary>
    public static UnixTime Never { get; } = new(long.MaxValue);

    private static long TickOf(long entry) => (entry + Half) >> CountBits;

    private DatabaseCount CountAt(int database, UnixTime now)
    {
        var expiring = 0L;
        var left = 0.0;
        for (var i = FirstFrom((now.Milliseconds >> TickBits) + 1); i < _expiring.Count; i++)
        {
            var tick = TickOf(_expiring[i]);
            var keys = _expiring[i] - (tick << CountBits);
            expiring += keys;
            left += (double)keys * ((tick << TickBits) - now.Milliseconds);
        }

        return new DatabaseCount(database, At(now), Math.Max(0, expiring), Math.Max(0, left));
    }

    private int FirstFrom(long tick)
    {
        var at = _expiring.BinarySearch((tick << CountBits) - Half);
        return at < 0 ? ~at : at;
    }
}
