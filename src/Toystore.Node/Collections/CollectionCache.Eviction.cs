using System.IO.Hashing;
using Toystore.Core;

namespace Toystore.Node.Collections;

/// <content>
/// The choice of what to evict. If ten collections are used in turn and eight fit, the least recently used one is always the next that is
/// needed, so every command would load one. Instead, up to seven eighths of the cache are <em>stable</em>, and the other collections are on
/// <em>probation</em> and are evicted first. Seven of the ten then stay, and three take turns.
/// <para>
/// A collection becomes stable if there is room, or if it was used, evicted and needed again while a stable one was not used at all. So a
/// new working set gets in with its second load. The idea is that of LIRS (Jiang and Zhang, 2002). The clock for all this is the number of
/// bytes evicted so far.
/// </para>
/// </content>
internal sealed partial class CollectionCache
{
    private const int IdleTurnoversMax = 16; // a stable collection goes first if the capacity was evicted so many times since its last use
    private const int ShareBytesPerTrace = 4096;

    // In both lists, the next collection to evict comes first.
    private readonly LinkedList<Entry> _stable = [];
    private readonly LinkedList<Entry> _probation = [];
    private EvictionTrace[]? _traces; // by the hash of the key; a later trace overwrites an earlier one
    private long _stableBytes;
    private long _evictedBytes;

    private long StableBytesMax => _capacity - (_capacity / 8);

    // Moves an entry to the end of a list, and counts its memory anew.
    private void Place(LinkedListNode<Entry> node, bool isStable)
    {
        Unlink(node);
        node.Value = node.Value with { Bytes = node.Value.Cached.Memory, UsedAt = _evictedBytes };
        Link(node, isStable);
    }

    private void Link(LinkedListNode<Entry> node, bool isStable)
    {
        (isStable ? _stable : _probation).AddLast(node);
        _stableBytes += isStable ? node.Value.Bytes : 0;
        _bytes += node.Value.Bytes;
    }

    private void Unlink(LinkedListNode<Entry> node)
    {
        _stableBytes -= node.List == _stable ? node.Value.Bytes : 0;
        _bytes -= node.Value.Bytes;
        node.List?.Remove(node);
    }

    private void Trim()
    {
        while (_stableBytes > StableBytesMax && _stable.First is { } oldest)
        {
            Unlink(oldest);
            Link(oldest, isStable: false);
        }

        EvictFrom(_stable, usedBefore: _evictedBytes - (IdleTurnoversMax * _capacity));
        EvictFrom(_probation, usedBefore: long.MaxValue);
        EvictFrom(_stable, usedBefore: long.MaxValue);
    }

    private void EvictFrom(LinkedList<Entry> entries, long usedBefore)
    {
        for (var next = entries.First; _bytes > _capacity && next?.Value.UsedAt < usedBefore; )
        {
            var (cached, bytes, usedAt, _) = next.Value;
            next = next.Next;
            if (cached != _lastUsed && cached.Loading.IsCompleted && !IsGrowing(cached))
            {
                var hash = XxHash3.HashToUInt64(cached.Key.Span);
                TraceOf(hash) = new EvictionTrace(hash, bytes, usedAt);
                _evictedBytes += bytes;
                Forget(cached.Key);
            }
        }
    }

    // Returns what is remembered of a key's eviction, and forgets it; null if nothing is.
    private EvictionTrace? TakeTrace(Key key)
    {
        var hash = XxHash3.HashToUInt64(key.Span);
        if (_traces is null || TraceOf(hash).Hash != hash)
        {
            return null;
        }

        var trace = TraceOf(hash);
        TraceOf(hash) = default;
        return trace;
    }

    private ref EvictionTrace TraceOf(ulong hash)
    {
        _traces ??= new EvictionTrace[Math.Clamp(_share / ShareBytesPerTrace, 1 << 10, 1 << 20)];
        return ref _traces[hash % (ulong)_traces.Length];
    }

    /// <summary>A collection in the cache.</summary>
    /// <param name="Cached">The collection.</param>
    /// <param name="Bytes">The memory that was last counted for it.</param>
    /// <param name="UsedAt">The bytes that had been evicted at its last use.</param>
    /// <param name="EarlierBytes">Its memory when it was last evicted; 0 if that is not known.</param>
    internal readonly record struct Entry(CachedCollection Cached, long Bytes, long UsedAt, long EarlierBytes);

    private readonly record struct EvictionTrace(ulong Hash, long Bytes, long UsedAt);
}
