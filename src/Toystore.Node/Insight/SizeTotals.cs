using System.Globalization;
using System.Runtime.InteropServices;
using Toystore.Core;

namespace Toystore.Node.Insight;

/// <summary>
/// Adds up keys by prefix, type and database, and keeps the largest. Beyond 10,000 prefixes it forgets the smaller half. Not thread-safe.
/// </summary>
internal sealed class SizeTotals
{
    /// <summary>The number of prefixes that are tracked.</summary>
    public const int PrefixesMax = 10_000;

    private readonly PriorityQueue<BigKey, long> _largest = new();
    private readonly Groups _prefixes = new();
    private readonly Groups _types = new();
    private readonly Groups _databases = new();
    private readonly Groups _evictable = new();
    private bool _prefixesAreExact = true;

    /// <summary>Counts a key. Its prefix ends with the first <c>:</c> or <c>/</c> after <paramref name="skip"/> bytes.</summary>
    public void Add(ReadOnlySpan<byte> key, string type, long bytes, int skip, bool isEvictable)
    {
        var database = Databases.Of(key);
        var name = Databases.NameOf(key);
        var end = skip + name[skip..Math.Min(name.Length, InsightLimits.PrefixBytesMax)].IndexOfAny(":/"u8) + 1;
        _prefixes.Add(Printable.Escaped(name[..end]), 1, bytes);
        _types.Add(type, 1, bytes);
        var number = database.ToString(CultureInfo.InvariantCulture);
        _databases.Add(number, 1, bytes);
        if (isEvictable)
        {
            _evictable.Add(number, 1, bytes);
        }

        if (_largest.Count < InsightLimits.RowsMax || bytes > _largest.Peek().Bytes)
        {
            Keep(new BigKey(database, Printable.Escaped(name), type, bytes));
        }
    }

    /// <summary>Counts the keys of a page.</summary>
    public void Add(BigReport page)
    {
        _prefixes.Add(page.Prefixes);
        _types.Add(page.Types);
        _databases.Add(page.Databases);
        _evictable.Add(page.Evictable);
        foreach (var key in page.Largest)
        {
            Keep(key);
        }

        if (_prefixes.Count > PrefixesMax)
        {
            _prefixes.KeepLargest(PrefixesMax / 2);
            _prefixesAreExact = false;
        }
    }

    /// <summary>Returns the totals, with at most <paramref name="rows"/> keys and prefixes.</summary>
    public BigReport ToReport(int slotsScanned, int rows)
    {
        var types = _types.Largest(_types.Count);
        var largest = _largest.UnorderedItems.Select(static each => each.Element).OrderByDescending(static key => key.Bytes);
        return new BigReport(
            Done: false,
            slotsScanned,
            SlotsMissed: 0,
            types.Sum(static type => type.Keys),
            types.Sum(static type => type.Bytes),
            [.. largest.ThenBy(static key => key.Key, StringComparer.Ordinal).Take(rows)],
            _prefixes.Largest(rows),
            types,
            _databases.Largest(_databases.Count),
            _prefixesAreExact,
            Missing: []
        )
        {
            Evictable = _evictable.Largest(_evictable.Count),
        };
    }

    private void Keep(BigKey key)
    {
        _largest.Enqueue(key, key.Bytes);
        if (_largest.Count > InsightLimits.RowsMax)
        {
            _largest.Dequeue();
        }
    }

    private sealed class Groups
    {
        private readonly Dictionary<string, (long Keys, long Bytes)> _byName = [];

        public int Count => _byName.Count;

        public void Add(string name, long keys, long bytes)
        {
            ref var total = ref CollectionsMarshal.GetValueRefOrAddDefault(_byName, name, out _);
            total.Keys += keys;
            total.Bytes += bytes;
        }

        public void Add(IEnumerable<SizeGroup> groups)
        {
            foreach (var group in groups)
            {
                Add(group.Name, group.Keys, group.Bytes);
            }
        }

        public SizeGroup[] Largest(int count) =>
            [
                .. _byName
                    .OrderByDescending(static each => each.Value.Bytes)
                    .Take(count)
                    .Select(static each => new SizeGroup(each.Key, each.Value.Keys, each.Value.Bytes)),
            ];

        public void KeepLargest(int count)
        {
            var kept = Largest(count);
            _byName.Clear();
            Add(kept);
        }
    }
}
