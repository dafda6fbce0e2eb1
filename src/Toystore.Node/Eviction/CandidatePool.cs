using Toystore.Core;
using Toystore.Core.Healing;
using Toystore.Core.Placement;

namespace Toystore.Node.Eviction;

/// <summary>
/// The keys of one cache that this node may evict, ordered by last use. If they do not all fit, the pool keeps the oldest ones that writes
/// and scans have shown it. Not thread-safe.
/// </summary>
/// <param name="bytesMax">The most memory that the pool takes.</param>
internal sealed class CandidatePool(long bytesMax)
{
    private const int EntryBytes = 200;

    private readonly Dictionary<KeyId, Candidate> _byId = [];
    private readonly SortedSet<Candidate> _byUse = new(
        Comparer<Candidate>.Create(
            static (one, other) => (one.Used.Milliseconds, one.Id.Value).CompareTo((other.Used.Milliseconds, other.Id.Value))
        )
    );
    private SlotSet _assigned = SlotSet.All();
    private long _bytes;
    private bool _lacksUnassigned;
    private bool _hasDroppedInScan;

    /// <summary>True if keys of the assigned slots may be missing, so that only a scan finds them.</summary>
    public bool IsPartial { get; private set; }

    /// <summary>Sets the slots in which this node evicts. Keys of its other slots are taken only while the pool is half empty.</summary>
    public void Assign(SlotSet slots)
    {
        if (slots != _assigned && _lacksUnassigned)
        {
            NoteDropped();
        }

        _assigned = slots;
    }

    /// <summary>Notes that a scan has shown all keys, and that the next one begins.</summary>
    public void EndScan()
    {
        IsPartial = _hasDroppedInScan;
        _hasDroppedInScan = false;
    }

    /// <summary>Notes the record of a live key.</summary>
    public void Set(KeyId id, in CacheRecord record, UnixTime used)
    {
        var before = Remove(id);
        if (_bytes > bytesMax / 2 && !_assigned.Contains(id.Slot))
        {
            _lacksUnassigned = true;
            return;
        }

        var key = before?.Key ?? Key.From(record.Key.Span.ToArray());
        var candidate = new Candidate(id, key, record.Bytes, record.ExpiresAt) { Used = before?.Used > used ? before.Used : used };
        _byId.Add(id, candidate);
        _byUse.Add(candidate);
        _bytes += EntryBytes + key.Length;
        while (_bytes > bytesMax)
        {
            Remove(_byUse.Max!.Id);
            NoteDropped();
        }
    }

    /// <summary>True if a candidate is in the pool, and its key has not changed since.</summary>
    public bool Has(Candidate candidate) => _byId.GetValueOrDefault(candidate.Id) == candidate;

    /// <summary>Removes a key. Returns its candidate; null if it has none.</summary>
    public Candidate? Remove(KeyId id)
    {
        if (_byId.Remove(id, out var candidate))
        {
            _byUse.Remove(candidate);
            _bytes -= EntryBytes + candidate.Key.Length;
        }

        return candidate;
    }

    /// <summary>Removes the keys that a function chooses by slot and expiry.</summary>
    public void RemoveWhere(Func<Slot, UnixTime, bool> isGone)
    {
        foreach (var (id, candidate) in _byId)
        {
            if (isGone(id.Slot, candidate.ExpiresAt))
            {
                Remove(id);
            }
        }
    }

    /// <summary>Gives a candidate of the pool a later time of use.</summary>
    public void Renew(Candidate candidate, UnixTime used)
    {
        _byUse.Remove(candidate);
        candidate.Used = used;
        _byUse.Add(candidate);
    }

    /// <summary>Returns the least recently used keys of some slots, until they have so many bytes or are so many.</summary>
    public List<Candidate> Oldest(SlotSet slots, long bytes, int countMax, RecentReads reads)
    {
        // A partial pool offers only the older half of its keys. The others may be much younger than keys that it has not seen.
        var factor = IsPartial ? 2 : 1;
        var oldest = new List<Candidate>();
        var read = new List<Candidate>();
        var bytesLeft = bytes * factor;
        foreach (var candidate in _byUse.Where(candidate => slots.Contains(candidate.Id.Slot)))
        {
            if (bytesLeft <= 0 || oldest.Count == countMax * factor)
            {
                break;
            }

            if (reads.LastOf(candidate.Id) > candidate.Used)
            {
                read.Add(candidate);
                continue;
            }

            oldest.Add(candidate);
            bytesLeft -= candidate.Bytes;
        }

        // Reads are applied to the order only here, lazily. A key that was read may still be older than the last key found, and is then
        // included.
        var hasSeenAll = bytesLeft > 0 && oldest.Count < countMax * factor;
        var until = hasSeenAll || oldest.Count == 0 ? ShownKeys.Never : oldest[^1].Used;
        read.ForEach(candidate => Renew(candidate, reads.LastOf(candidate.Id)));
        oldest.AddRange(read.Where(candidate => candidate.Used < until));
        oldest.Sort(_byUse.Comparer);
        return oldest[..Math.Min(countMax, hasSeenAll ? oldest.Count / factor : oldest.Count)];
    }

    private void NoteDropped()
    {
        IsPartial = true;
        _hasDroppedInScan = true;
    }
}

/// <summary>One version of a key that may be evicted.</summary>
internal sealed class Candidate(KeyId id, Key key, long bytes, UnixTime expiresAt)
{
    public KeyId Id => id;

    public Key Key => key;

    /// <summary>The length of the key and its own record.</summary>
    public long Bytes => bytes;

    public UnixTime ExpiresAt => expiresAt;

    /// <summary>The time of the last write or known read. Only the pool sets it.</summary>
    public UnixTime Used { get; set; }

    /// <summary>The number of evictions of it that have failed.</summary>
    public int Failures { get; set; }
}
