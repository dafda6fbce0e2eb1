using Toystore.Core;
using Toystore.Node.Runtime;

namespace Toystore.Node.Collections;

/// <summary>
/// The collections that this node has in memory. Beyond its capacity, it evicts some. The one that was used last stays whatever its size,
/// and so does one that is being loaded or awaits its first use. While there is too little memory for all loads, only the earliest one
/// continues. Safe to call from any thread.
/// </summary>
/// <param name="share">The memory that the cache has in any case, in bytes.</param>
/// <param name="heap">The heap from which it borrows more (<see cref="CacheCapacity"/>); null if it borrows nothing.</param>
/// <param name="reloads">The count of the collections that had to be loaded again.</param>
/// <param name="time">The clock.</param>
internal sealed partial class CollectionCache(long share, IHeap? heap, CollectionReloads reloads, TimeProvider time) : IBackgroundJob
{
    private static readonly TimeSpan BetweenMeasurements = TimeSpan.FromMilliseconds(20);

    // Guards all fields.
    private readonly Lock _lock = new();
    private readonly Dictionary<Key, LinkedListNode<Entry>> _byKey = [];
    private readonly List<(CachedCollection Cached, TaskCompletionSource Ended)> _growing = []; // large loads, the earliest first
    private readonly CacheCapacity? _borrowing = heap is null ? null : new(share, heap, time);
    private readonly long _share = share;
    private readonly TimeProvider _time = time;
    private CachedCollection? _lastUsed;
    private ITimer? _timer;
    private bool _isMeasurementDue;
    private long _capacity = share;
    private long _bytes;

    /// <inheritdoc cref="HiddenElements"/>
    public HiddenElements Hidden { get; } = new();

    /// <summary>An estimate of the memory in use, in bytes.</summary>
    public long Bytes
    {
        get
        {
            lock (_lock)
            {
                return _bytes;
            }
        }
    }

    /// <inheritdoc/>
    public void Start()
    {
        lock (_lock)
        {
            _timer = _borrowing is null ? null : _time.CreateTimer(_ => FitToHeap(), null, TimeSpan.Zero, Timeout.InfiniteTimeSpan);
        }
    }

    /// <summary>Stops measuring the heap.</summary>
    public void Stop()
    {
        lock (_lock)
        {
            _timer?.Dispose();
            _timer = null;
        }
    }

    /// <inheritdoc/>
    public ValueTask DisposeAsync()
    {
        Stop();
        return default;
    }

    /// <summary>Measures the heap, evicts what no longer fits, and returns the capacity in bytes.</summary>
    public long FitToHeap()
    {
        lock (_lock)
        {
            _capacity = _borrowing?.Measure(_bytes, _evictedBytes) ?? _share;

            // Borrowed memory has to be given back even while no collection is used.
            _isMeasurementDue = _bytes > _share && _timer?.Change(BetweenMeasurements, Timeout.InfiniteTimeSpan) == true;
            Trim();
            return _capacity;
        }
    }

    /// <inheritdoc cref="CacheCapacity.TryMakeRoom"/>
    public bool TryMakeRoom() => _borrowing?.TryMakeRoom() == true;

    /// <summary>Returns a collection; null if it is not here.</summary>
    public CachedCollection? Find(Key key)
    {
        lock (_lock)
        {
            return _byKey.GetValueOrDefault(key)?.Value.Cached;
        }
    }

    /// <summary>Adds a collection, in the place of any other of its key.</summary>
    public void Add(CachedCollection cached)
    {
        EvictionTrace? trace;
        lock (_lock)
        {
            Forget(cached.Key);
            trace = TakeTrace(cached.Key);
            _byKey[cached.Key] = cached.Entry = new(new Entry(cached, 0, 0, trace?.Bytes ?? 0));
            Use(cached, promotes: trace?.UsedAt > _stable.First?.Value.UsedAt);
        }

        if (trace is { } evicted && !cached.IsLoaded)
        {
            reloads.Note(evicted.Bytes, Volatile.Read(ref _capacity));
        }
    }

    /// <summary>
    /// Notes that a collection was used, and may have grown. An evicted collection is not added again, since it may have missed changes.
    /// </summary>
    public void NoteUse(CachedCollection cached)
    {
        lock (_lock)
        {
            Use(cached, promotes: _stableBytes + cached.Memory <= StableBytesMax);
        }
    }

    /// <summary>
    /// Notes that a load has added to a collection, and completes when it may add more. <see cref="NoteLoaded"/> has to follow in the end.
    /// </summary>
    public async ValueTask UntilRoomAsync(CachedCollection cached)
    {
        while (cached.Memory > LocalElements.PageBytes && LoadBefore(cached) is { } earlier)
        {
            await earlier;
        }
    }

    /// <summary>True if later loads may have to wait for <see cref="NoteLoaded"/> of a collection.</summary>
    public bool IsGrowing(CachedCollection cached)
    {
        lock (_lock)
        {
            return _growing.Count > 0 && IndexOf(cached) >= 0;
        }
    }

    /// <summary>Notes that a loaded collection has been used, so that it may be evicted and others need not wait for it.</summary>
    public void NoteLoaded(CachedCollection cached)
    {
        lock (_lock)
        {
            if (IndexOf(cached) is >= 0 and var index)
            {
                _growing[index].Ended.SetResult();
                _growing.RemoveAt(index);
            }
        }
    }

    /// <summary>Evicts the collection of a key, if it is here.</summary>
    public void Remove(Key key)
    {
        lock (_lock)
        {
            Forget(key);
        }
    }

    /// <summary>Evicts the collections that have passed their <see cref="CachedCollection.ExpiresAt"/>.</summary>
    public void RemoveExpired(UnixTime now)
    {
        lock (_lock)
        {
            foreach (var (key, _) in _byKey.Where(each => each.Value.Value.Cached.ExpiresAt <= now).ToList())
            {
                Forget(key);
            }
        }
    }

    /// <summary>Notes that the record of an element has changed on this node's disk, and not by a command that ran here.</summary>
    public void NoteArrival(Key record)
    {
        if (ElementKeys.TryGetCollection(record, out var key) && Find(key)?.NoteArrival(Key.From(record.Span.ToArray())) == false)
        {
            Remove(key);
        }
    }

    private void Use(CachedCollection cached, bool promotes)
    {
        if (cached.Entry is not { } node)
        {
            return;
        }

        _lastUsed = cached;
        cached.ExpiresAt = null;
        Place(node, isStable: promotes || node.List == _stable);
        if (_bytes > _share && !_isMeasurementDue)
        {
            FitToHeap();
        }
        else
        {
            Trim();
        }
    }

    // Returns the end of the load that this one has to wait for; null if there is room, or if it is the earliest.
    private Task? LoadBefore(CachedCollection cached)
    {
        lock (_lock)
        {
            Use(cached, promotes: false);
            if (IndexOf(cached) < 0)
            {
                _growing.Add((cached, new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously)));
            }

            // Many loads at once must not push out the stable collections.
            var wanted = _stableBytes + _growing.Take(IndexOf(cached) + 1).Sum(load => BytesWantedBy(load.Cached.Entry));
            return Math.Max(_bytes, wanted) > _capacity && _growing[0].Cached != cached ? _growing[0].Ended.Task : null;
        }
    }

    // Returns the memory that a load is expected to take beside what is stable already.
    private long BytesWantedBy(LinkedListNode<Entry>? load) =>
        load is null ? 0 : Math.Max(load.Value.Bytes, load.Value.EarlierBytes) - (load.List == _stable ? load.Value.Bytes : 0);

    private int IndexOf(CachedCollection cached) => _growing.FindIndex(load => load.Cached == cached);

    private void Forget(Key key)
    {
        if (_byKey.Remove(key, out var node))
        {
            Unlink(node);
            node.Value.Cached.Entry = null;
            if (_lastUsed == node.Value.Cached)
            {
                _lastUsed = null;
            }
        }
    }
}
