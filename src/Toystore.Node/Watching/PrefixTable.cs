using System.IO.Hashing;

namespace Toystore.Node.Watching;

/// <summary>
/// Finds the entries whose prefix a key has, with one lookup for each length that prefixes have. So a thousand prefixes cost about as much
/// as one. Not thread-safe.
/// </summary>
internal sealed class PrefixTable<T>
    where T : class
{
    private readonly Dictionary<ulong, List<(ReadOnlyMemory<byte> Prefix, T Entry)>> _byHash = [];
    private readonly Dictionary<int, int> _lengths = []; // the number of entries for each

    /// <summary>Adds an entry.</summary>
    public void Add(ReadOnlyMemory<byte> prefix, T entry)
    {
        var hash = XxHash3.HashToUInt64(prefix.Span);
        (_byHash.GetValueOrDefault(hash) ?? (_byHash[hash] = [])).Add((prefix, entry));
        _lengths[prefix.Length] = _lengths.GetValueOrDefault(prefix.Length) + 1;
    }

    /// <summary>Removes an entry that was added with this prefix.</summary>
    public void Remove(ReadOnlyMemory<byte> prefix, T entry)
    {
        var hash = XxHash3.HashToUInt64(prefix.Span);
        _byHash[hash].RemoveAll(each => each.Entry == entry);
        if (_byHash[hash].Count == 0)
        {
            _byHash.Remove(hash);
        }

        _lengths[prefix.Length]--;
        if (_lengths[prefix.Length] == 0)
        {
            _lengths.Remove(prefix.Length);
        }
    }

    /// <summary>
    /// Returns true if a key has the prefix of any entry, and adds all such entries to <paramref name="found"/>, if given.
    /// </summary>
    public bool Find(ReadOnlySpan<byte> key, List<T>? found = null)
    {
        var isFound = false;
        foreach (var length in _lengths.Keys)
        {
            if (length <= key.Length && _byHash.TryGetValue(XxHash3.HashToUInt64(key[..length]), out var entries))
            {
                foreach (var (prefix, entry) in entries)
                {
                    if (prefix.Length == length && key.StartsWith(prefix.Span))
                    {
                        found?.Add(entry);
                        isFound = true;
                    }
                }
            }
        }

        return isFound;
    }
}
