using Toystore.Core;

namespace Toystore.Node.Collections;

/// <summary>
/// The collections that this node has in memory. Beyond the bound, those are evicted that were used longest ago. The last one stays
/// whatever its size, and so does one that is being loaded. Safe to call from any thread.
/// </summary>
/// <param name="bytesMax">The bound of the memory.</param>
internal sealed class CollectionCache(long bytesMax)
{
    // Guards the three fields below.
    private readonly Lock _lock = new();
    private readonly Dictionary<Key, LinkedListNode<Entry>> _byKey = [];
    private readonly LinkedList<Entry> _byUse = [];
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
            _byKey[cached.Key] = _byUse.AddLast(new Entry(cached, 0));
        }

        NoteUse(cached);
    }

    /// <summary>Notes that a collection was used, and may have grown. One that was evicted stays so: it has missed arrivals.</summary>
    public void NoteUse(CachedCollection cached)
    {
        lock (_lock)
        {
            if (_byKey.GetValueOrDefault(cached.Key) is not { } used || used.Value.Cached != cached)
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
                if (evicted.Loading.IsCompleted)
                {
                    Forget(evicted.Key);
                }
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

    private void Forget(Key key)
    {
        if (_byKey.Remove(key, out var node))
        {
            _byUse.Remove(node);
            _bytes -= node.Value.Bytes;
        }
    }

    private readonly record struct Entry(CachedCollection Cached, long Bytes);
}
