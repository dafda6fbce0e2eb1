using Toystore.Core;
using Toystore.Storage;

namespace Toystore.Node.Copies;

/// <summary>
/// Caches the lengths of about a thousand recently read records of 1 MiB or more. The next read of such a key can then wait for its turn,
/// and gets the time that it needs. Any other key counts as small.
/// </summary>
internal sealed class LargeRecords
{
    private const int BytesMin = 1 << 20;
    private const ulong HashBits = 0xFFFF_FFFF_0000_0000;

    private readonly ulong[] _seen = new ulong[1024]; // index: lower half of a key's hash; entry: upper half, and length
    private volatile bool _hasAny;

    /// <summary>Returns the length of a key's record, in bytes; 0 if the record is small or its length is unknown.</summary>
    public int BytesOf(Key key)
    {
        if (!_hasAny)
        {
            return 0;
        }

        var hash = StoreOrder.HashOf(key).Value;
        var seen = Volatile.Read(ref _seen[hash % (ulong)_seen.Length]);
        return ((seen ^ hash) & HashBits) == 0 ? (int)(uint)seen : 0;
    }

    /// <summary>Remembers the length of a record that was read.</summary>
    public void Note(Key key, int bytes)
    {
        if (bytes < BytesMin && BytesOf(key) == 0)
        {
            return;
        }

        var hash = StoreOrder.HashOf(key).Value;
        Volatile.Write(ref _seen[hash % (ulong)_seen.Length], bytes < BytesMin ? 0 : (hash & HashBits) | (uint)bytes);
        _hasAny = true;
    }
}
