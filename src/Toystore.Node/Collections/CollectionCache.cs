using Toystore.Core;

namespace Toystore.Node.Collections;

/// <summary>
/// The collections that this node has in memory. Beyond the bound, those are evicted that were used longest ago. The last one stays
/// whatever its size, and so does one that is being loaded or awaits its first use. While loads alone exceed the bound, only the earliest
/// of them goes on. Safe to call from any thread.
/// </summary>
/// <param name="bytesMax">The bound of the memory.</param>
internal sealed class CollectionCache(long bytesMax)
{
    // Guards the four fields below.
    private readonly Lock _lock = new();
    private readonly Dictionary<Key, LinkedListNode<Entry>> _byKey = [];
    private readonly LinkedList<Entry> _byUse = [];
    private readonly List<(CachedCollection Cached, TaskCompletionSource Ended)> _growing = []; // large loads, the earliest first
    private long _bytes;

    /// <summary>An estimate of the memory in use, in bytes.</summary>
    public long Bytes => Volatile.Read(ref _bytes);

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
        lock (_lock)
        {
            Forget(cached.Key);
            _byKey[cached.Key] = cached.Entry = _byUse.AddLast(new Entry(cached, 0));
        }

        NoteUse(cached);
    }

    /// <summary>Notes that a collection was used, and may have grown. One that was evicted stays so: it has missed arrivals.</summary>
    public void NoteUse(CachedCollection cached)
    {
        lock (_lock)
        {
            if (cached.Entry is not { } used)
            {
                return;
            }

            _bytes -= used.Value.Bytes;
            used.Value = new Entry(cached, cached.Memory);
            _bytes += used.Value.Bytes;
            _byUse.Remove(used);
            _byUse.AddLast(used);
            for (var oldest = _byUse.First!; _bytes > bytesMax && oldest != used; )
            {
                (var evicted, oldest) = (oldest.Value.Cached, oldest.Next!);
                if (evicted.Loading.IsCompleted && !IsGrowing(evicted))
                {
                    Forget(evicted.Key);
                }
            }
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

    /// <summary>Notes that the record of an element has changed on this node's disk, and not by a command that ran here.</summary>
    public void NoteArrival(Key record)
    {
        if (ElementKeys.TryGetCollection(record, out var key) && Find(key)?.NoteArrival(Key.From(record.Span.ToArray())) == false)
        {
            Remove(key);
        }
    }

    // Returns the end of the load that this one has to wait for; null if there is room, or if it is the earliest.
    private Task? LoadBefore(CachedCollection cached)
    {
        NoteUse(cached);
        lock (_lock)
        {
            if (IndexOf(cached) < 0)
            {
                _growing.Add((cached, new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously)));
            }

            return _bytes > bytesMax && _growing[0].Cached != cached ? _growing[0].Ended.Task : null;
        }
    }

    private int IndexOf(CachedCollection cached) => _growing.FindIndex(load => load.Cached == cached);

    private void Forget(Key key)
    {
        if (_byKey.Remove(key, out var node))
        {
            _byUse.Remove(node);
            node.Value.Cached.Entry = null;
            _bytes -= node.Value.Bytes;
        }
    }

    /// <summary>A collection, with the memory that was last counted for it.</summary>
    internal readonly record struct Entry(CachedCollection Cached, long Bytes);
}
