using Toystore.Core;

namespace Toystore.Node.Watching;

/// <summary>
/// Keys in the order in which they fall due. Beyond its capacity the queue drops the latest ones, and remembers where they begin, so that
/// they can be loaded again in time. Safe to call from any thread.
/// </summary>
internal sealed class ExpiryQueue(int capacity = 100_000)
{
    private static readonly TimeSpan LoadAhead = TimeSpan.FromSeconds(5);

    private readonly Lock _lock = new(); // guards all fields
    private readonly SortedSet<(UnixTime Due, Key Key)> _inOrder = [];
    private readonly Dictionary<Key, UnixTime> _dues = [];
    private (UnixTime Due, Key Key)? _firstDropped; // with its key, since more keys than the queue holds may share one moment

    /// <summary>Adds a key. If it is in the queue already, the earlier time stays, since either may come from the later copy.</summary>
    public void Add(Key key, UnixTime due)
    {
        lock (_lock)
        {
            if (_dues.TryGetValue(key, out var known))
            {
                if (known <= due)
                {
                    return;
                }

                _inOrder.Remove((known, key));
            }

            var copy = Key.From(key.Span.ToArray());
            _dues[copy] = due;
            _inOrder.Add((due, copy));
            if (_inOrder.Count > capacity)
            {
                var last = Remove(_inOrder.Max);
                if (_firstDropped is not { } first || first.CompareTo(last) >= 0)
                {
                    _firstDropped = last;
                }
            }
        }
    }

    /// <summary>True if a key that was due at this time is still in the queue, or may have been dropped.</summary>
    public bool MayBeWaiting(Key key, UnixTime due)
    {
        lock (_lock)
        {
            return (_dues.TryGetValue(key, out var known) && known <= due) || _firstDropped?.Due <= due;
        }
    }

    /// <summary>Takes up to <paramref name="countMax"/> keys that are due.</summary>
    public List<Key> TakeDue(UnixTime now, int countMax)
    {
        var keys = new List<Key>();
        lock (_lock)
        {
            while (keys.Count < countMax && _inOrder.Count > 0 && _inOrder.Min.Due <= now)
            {
                keys.Add(Remove(_inOrder.Min).Key);
            }
        }

        return keys;
    }

    /// <summary>Returns the first dropped entry if it is time to load it and the later ones again; otherwise null.</summary>
    public (UnixTime Due, Key Key)? TakeDropped(UnixTime now)
    {
        lock (_lock)
        {
            // With only later entries in it, a full queue has room for the dropped ones too.
            if (
                _firstDropped is not { } first
                || first.Due >= now + LoadAhead
                || (_inOrder.Count >= capacity / 2 && _inOrder.Min.CompareTo(first) < 0)
            )
            {
                return null;
            }

            _firstDropped = null;
            return first;
        }
    }

    /// <summary>Forgets all keys.</summary>
    public void Clear()
    {
        lock (_lock)
        {
            _inOrder.Clear();
            _dues.Clear();
            _firstDropped = null;
        }
    }

    private (UnixTime Due, Key Key) Remove((UnixTime Due, Key Key) entry)
    {
        _inOrder.Remove(entry);
        _dues.Remove(entry.Key);
        return entry;
    }
}
