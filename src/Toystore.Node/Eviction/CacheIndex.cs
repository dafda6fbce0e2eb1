using Toystore.Core;
using Toystore.Core.Healing;
using Toystore.Core.Placement;
using Toystore.Node.Cluster;

namespace Toystore.Node.Eviction;

/// <summary>This node's records of one cache: their size, and the keys to evict first. Safe to call from any thread.</summary>
internal sealed class CacheIndex(CacheMemory memory, RecentReads reads)
{
    private const int FailuresMax = 3;

    private static readonly TimeSpan ClockSkewMax = TimeSpan.FromSeconds(10);

    private readonly Lock _lock = new(); // guards all fields
    private readonly CandidatePool _pool = new(memory.PoolBytes);
    private readonly List<Key> _wantedHeads = []; // of collections that have entered the sample since the last read of the store
    private SizeSample _sample = new(memory.SampleRecords);
    private HashSet<KeyId>? _changedInRead; // null unless the store is being read
    private UnixTime _nextExpiry = ShownKeys.Never;
    private ClusterSnapshot? _tidiedUnder;

    /// <inheritdoc cref="CandidatePool.IsPartial"/>
    public bool IsPartial => _pool.IsPartial;

    /// <summary>Notes a write of a record that belongs to a client's key.</summary>
    public void NoteWritten(Key key, in CacheRecord record, UnixTime now)
    {
        var id = KeyId.Of(record.Key);
        lock (_lock)
        {
            _changedInRead?.Add(id);

            // A fresh write is dated by this node's clock. An old write, which a repair brings, keeps its own time.
            Note(key, id, now - record.Written < ClockSkewMax ? record with { Written = now } : record, now);
        }
    }

    /// <summary>Begins a read of the store. Returns the keys whose records it should include.</summary>
    public Key[] BeginRead()
    {
        lock (_lock)
        {
            _changedInRead = [];
            var keys = _wantedHeads.ToArray();
            _wantedHeads.Clear();
            return keys;
        }
    }

    /// <summary>Notes a record that the read has found, unless it has been written since the read began.</summary>
    public void NoteFound(Key key, in CacheRecord record, UnixTime now)
    {
        var id = KeyId.Of(record.Key);
        lock (_lock)
        {
            if (_changedInRead is { } changed && !changed.Contains(id))
            {
                Note(key, id, record, now);
            }
        }
    }

    /// <summary>Ends a read of the store, which may have been the last one of a scan.</summary>
    public void EndRead(bool endsScan)
    {
        lock (_lock)
        {
            _changedInRead = null;
            if (endsScan)
            {
                _pool.EndScan();
            }
        }
    }

    /// <inheritdoc cref="CandidatePool.Assign"/>
    public void Assign(SlotSet slots)
    {
        lock (_lock)
        {
            _pool.Assign(slots);
        }
    }

    /// <summary>Returns the size of some slots, with their oldest keys up to a number of bytes.</summary>
    public CachePortion ShareOf(SlotSet slots, long wantedBytes)
    {
        lock (_lock)
        {
            var oldest = _pool
                .Oldest(slots, wantedBytes, CachePortion.KeysMax, reads)
                .ConvertAll(each => new OldKey(each.Used, each.Bytes + _sample.ElementBytesOf(each.Id), each));
            var hasMore = oldest.Count == CachePortion.KeysMax || oldest.Sum(static each => each.Bytes) >= wantedBytes;
            return new CachePortion(_sample.BytesIn(slots), oldest, hasMore);
        }
    }

    /// <summary>Forgets a key that the leader has deleted or did not find. This node's copy may learn that much later.</summary>
    public void NoteGone(Candidate candidate)
    {
        lock (_lock)
        {
            if (_pool.Has(candidate))
            {
                Forget(candidate.Id);
            }
        }
    }

    /// <summary>Notes a failed eviction. A key that keeps failing goes to the back, so that it holds up no others.</summary>
    public void NoteFailed(Candidate candidate, UnixTime now)
    {
        lock (_lock)
        {
            candidate.Failures++;
            if (candidate.Failures >= FailuresMax && _pool.Has(candidate))
            {
                _pool.Renew(candidate, now);
            }
        }
    }

    /// <summary>Forgets the keys that have expired or moved away. Returns true if the store has to be scanned again.</summary>
    public bool Tidy(ClusterSnapshot cluster, UnixTime now)
    {
        lock (_lock)
        {
            if (now >= _nextExpiry || !ReferenceEquals(cluster, _tidiedUnder))
            {
                _tidiedUnder = cluster;
                _nextExpiry = ShownKeys.Never;
                _sample.ForgetWhere(IsGone);
                _pool.RemoveWhere(IsGone);
            }

            if (!_sample.IsTooCoarse)
            {
                return false;
            }

            _sample = new SizeSample(memory.SampleRecords);
            return true;
        }

        bool IsGone(Slot slot, UnixTime expiresAt)
        {
            NoteExpiry(expiresAt, now);
            return expiresAt <= now || !cluster.Whole.Owns(slot);
        }
    }

    private void Note(Key key, KeyId id, in CacheRecord record, UnixTime now)
    {
        if (ElementKeys.Has(record.Key.Span))
        {
            if (_sample.SetElement(KeyId.Of(key), id, record.Bytes) && _wantedHeads.Count < memory.SampleRecords)
            {
                _wantedHeads.Add(Key.From(key.Span.ToArray()));
            }
        }
        else if (record.Bytes == 0 || record.ExpiresAt <= now)
        {
            Forget(id);
        }
        else
        {
            // A write counts as a moment older than a read at the same time, and a clock that is ahead must not protect its writes.
            var written = Math.Min(record.Written.Milliseconds, now.Milliseconds) - 1;
            _sample.SetKey(id, record);
            _pool.Set(id, record, new UnixTime(Math.Max(written, reads.LastOf(id).Milliseconds)));
            NoteExpiry(record.ExpiresAt, now);
        }
    }

    private void NoteExpiry(UnixTime expiresAt, UnixTime now)
    {
        if (expiresAt > now && expiresAt < _nextExpiry)
        {
            _nextExpiry = expiresAt;
        }
    }

    private void Forget(KeyId id)
    {
        _sample.Forget(id);
        _pool.Remove(id);
    }
}

/// <summary>The bounds on a node's memory for each cache.</summary>
/// <param name="SampleRecords">See <see cref="SizeSample"/>. The default gives a standard error below 1%.</param>
/// <param name="PoolBytes">See <see cref="CandidatePool"/>.</param>
internal sealed record CacheMemory(int SampleRecords = 32 << 10, long PoolBytes = 12 << 20);
