using Toystore.Core;
using Toystore.Core.Bytes;
using Toystore.Core.Healing;
using Toystore.Core.Placement;

namespace Toystore.Node.Eviction;

/// <summary>The live bytes of one cache at this node, by slot, estimated from a bounded sample of its records. Not thread-safe.</summary>
/// <remarks>
/// This is threshold sampling. A record that reaches the threshold counts as it is. A smaller one is chosen by its hash, with the
/// probability size / threshold, and counts as the threshold: at 1,000 bytes, every tenth record of 100 bytes counts as 1,000. The
/// threshold doubles whenever the sample is full, so a small cache is counted exactly. Elements count only under a live head.
/// </remarks>
/// <param name="recordsMax">The most records in the sample.</param>
internal sealed class SizeSample(int recordsMax)
{
    private readonly Dictionary<KeyId, Entry> _entries = [];
    private readonly long[] _bytes = new long[Slot.Count];
    private long _threshold = 1;

    /// <summary>The number of records in the sample.</summary>
    public int Count { get; private set; }

    /// <summary>True if the cache has shrunk so far that it has to be sampled again.</summary>
    public bool IsTooCoarse => _threshold > 1 && Count < recordsMax / 16;

    /// <summary>Returns the bytes in some slots.</summary>
    public long BytesIn(SlotSet slots)
    {
        var bytes = 0L;
        foreach (var slot in slots.Slots())
        {
            bytes += _bytes[slot.Index];
        }

        return bytes;
    }

    /// <summary>Returns the bytes in the element records of a key.</summary>
    public long ElementBytesOf(KeyId key) => _entries.GetValueOrDefault(key)?.ElementWeight ?? 0;

    /// <summary>Notes the record of a live key.</summary>
    public void SetKey(KeyId key, in CacheRecord record)
    {
        var weight = WeightOf(key, record.Bytes);
        if ((Remove(key) ?? (weight > 0 ? new Entry() : null)) is not { } entry)
        {
            return;
        }

        entry.Bytes = record.Bytes;
        entry.Weight = weight;
        entry.ExpiresAt = record.ExpiresAt;
        entry.HasHead = record.HasHead;
        if (!record.HasHead)
        {
            entry.Elements = null;
            entry.ElementWeight = 0;
        }

        Add(key, entry);
        Thin();
    }

    /// <summary>Notes the record of an element, with 0 bytes if it is gone. Returns true if the key's record must be noted again.</summary>
    public bool SetElement(KeyId key, KeyId element, long bytes)
    {
        var weight = WeightOf(element, bytes);
        var known = Remove(key);
        if ((known ?? (weight > 0 ? new Entry() : null)) is not { } entry)
        {
            return false;
        }

        if (entry.Elements?.Remove(element, out var before) == true)
        {
            entry.ElementWeight -= WeightOf(element, before);
        }

        if (weight > 0)
        {
            (entry.Elements ??= [])[element] = bytes;
            entry.ElementWeight += weight;
        }

        Add(key, entry);
        Thin();
        return known is null && _threshold > 1; // the head may have been left out of the sample
    }

    /// <summary>Forgets a key with its elements.</summary>
    public void Forget(KeyId key) => Remove(key);

    /// <summary>Forgets the keys that a function chooses by slot and expiry.</summary>
    public void ForgetWhere(Func<Slot, UnixTime, bool> isGone)
    {
        foreach (var (key, entry) in _entries)
        {
            if (isGone(key.Slot, entry.ExpiresAt))
            {
                Remove(key);
            }
        }
    }

    // Returns the bytes that a record counts for; 0 if it is not in the sample. BigMul scales the hash to the range [0, threshold).
    private long WeightOf(KeyId record, long bytes) =>
        (long)Math.BigMul(SplitMix.Mix(record.Value), (ulong)_threshold, out _) < bytes ? Math.Max(bytes, _threshold) : 0;

    // An entry is removed before it changes and added afterwards, which keeps the sums right.
    private Entry? Remove(KeyId key)
    {
        if (_entries.Remove(key, out var entry))
        {
            _bytes[key.Slot.Index] -= entry.LiveWeight;
            Count -= entry.Records;
        }

        return entry;
    }

    private void Add(KeyId key, Entry entry)
    {
        if (entry.Records > 0)
        {
            _entries.Add(key, entry);
            _bytes[key.Slot.Index] += entry.LiveWeight;
            Count += entry.Records;
        }
    }

    private void Thin()
    {
        while (Count > recordsMax)
        {
            _threshold = Math.Max(64, 2 * _threshold);
            foreach (var (key, entry) in _entries.ToArray())
            {
                Remove(key);
                entry.Weight = WeightOf(key, entry.Bytes);
                entry.Elements = entry.Elements?.Where(each => WeightOf(each.Key, each.Value) > 0).ToDictionary();
                entry.ElementWeight = entry.Elements?.Sum(each => WeightOf(each.Key, each.Value)) ?? 0;
                Add(key, entry);
            }
        }
    }

    // A key whose own record is in the sample, or some of whose elements are.
    private sealed class Entry
    {
        public long Bytes;
        public long Weight; // 0 if the key's own record is not in the sample
        public UnixTime ExpiresAt = ShownKeys.Never;
        public bool HasHead;
        public Dictionary<KeyId, long>? Elements; // with their bytes
        public long ElementWeight;

        public long LiveWeight => Weight + (HasHead ? ElementWeight : 0);

        public int Records => (Weight > 0 ? 1 : 0) + (Elements?.Count ?? 0);
    }
}
