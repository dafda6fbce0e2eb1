using Toystore.Core;
using Toystore.Core.Access;
using Toystore.Core.Bytes;
using Toystore.Core.Placement;

namespace Toystore.Commands;

/// <summary>
/// The keys that pass a filter in a range of <see cref="ScanCursor"/> positions, as one operation sees them. The range grows when the
/// operation reads to its end. The owners supply the stored keys. For a key that is open, the keyspace decides instead, so that the
/// operation sees its own writes and those of earlier operations in its keyspace.
/// </summary>
internal sealed class KeyListing
{
    private const int PageMin = 100;

    private static readonly Comparer<Entry> ByPosition = Comparer<Entry>.Create(
        static (one, other) =>
            one.Position != other.Position ? one.Position.CompareTo(other.Position) : Nullable.Compare(one.Key, other.Key)
    );

    private readonly SortedSet<Entry> _entries = new(ByPosition);
    private readonly NameMatcher _matcher = new();
    private readonly KeyFilter _filter;
    private readonly ScanCursor _start;
    private readonly ReplyLimit _memory;
    private ListOptions _page;

    public KeyListing(KeyFilter filter, ScanCursor start, ReplyLimit memory)
    {
        _filter = filter;
        _start = start;
        _memory = memory;
        End = filter.TryFindPrefix(out var prefix) ? start.Position : ulong.MaxValue;
        _page = new ListOptions
        {
            Prefix = prefix,
            From = start.KeyPosition,
            Policy = filter.HasHidden ? ConflictPolicy.Siblings : ConflictPolicy.LastWriteWins,
            Limit = PageMin,
        };
    }

    /// <summary>The position before which all keys are known. It never lies between two keys that share a cursor.</summary>
    public ulong End { get; private set; }

    /// <summary>True if no key follows the range.</summary>
    public bool IsComplete => End == ulong.MaxValue;

    /// <summary>The number of stored keys that have been matched against the pattern.</summary>
    public long Examined { get; private set; }

    /// <summary>The number of the present run's open keys that <see cref="AddOpen"/> has been given.</summary>
    public int OpenKeysSeen { get; set; }

    /// <summary>True if this is a listing for a filter, and has a position or ends there.</summary>
    public bool Serves(KeyFilter filter, ScanCursor cursor) =>
        _start.Position <= cursor.Position
        && cursor.Position <= End
        && (filter.Database, filter.HasHidden) == (_filter.Database, _filter.HasHidden)
        && filter.Pattern.Span.SequenceEqual(_filter.Pattern.Span);

    /// <summary>Enumerates the keys that exist now, from a cursor to <see cref="End"/>.</summary>
    public IEnumerable<Key> From(Keyspace keys, ScanCursor cursor)
    {
        foreach (var entry in _entries.GetViewBetween(new Entry(cursor.Position), new Entry(End)))
        {
            var key = entry.Key!.Value;
            keys.Spend(key.Length);
            var exists = keys.IfOpen(key) is { } open
                ? open.Content.Type != KeyType.None || (_filter.HasHidden && open.HasHiddenValue)
                : entry.IsStored;
            if (exists)
            {
                yield return key;
            }
        }
    }

    /// <summary>Adds a key that is open, whether or not it exists.</summary>
    public void AddOpen(Key key)
    {
        if (key.Span.StartsWith(_page.Prefix.Span) && _filter.Shows(key) && Matches(key))
        {
            _entries.Add(new Entry(ScanCursor.PositionOf(key), key));
        }
    }

    /// <summary>Examines at least <paramref name="count"/> more keys, or all that are left.</summary>
    /// <exception cref="CommandException">A page has failed, or the keys take too much memory.</exception>
    public async Task ExtendAsync(long count, Func<ListOptions, Task<ListOutcome.Page>> listAsync)
    {
        count = Math.Max(count, PageMin);
        while (true)
        {
            var limit = (int)Math.Clamp(count, _page.Limit, ListOptions.LimitMax);
            var page = await listAsync(_page with { Limit = limit });

            // The range ends at a key that the user may see, so that no cursor gives away a hidden one.
            foreach (var key in page.Keys.Where(_filter.Shows))
            {
                var position = ScanCursor.PositionOf(key);
                AddStored(key, position);
                count--;
                if (count <= 0 && ScanCursor.PageStartOf(position) > End)
                {
                    End = ScanCursor.PageStartOf(position);
                    _page = _page with { After = key };
                    return;
                }
            }

            if (page.Next is not { } last)
            {
                End = ulong.MaxValue;
                return;
            }

            _page = _page with { After = last, Limit = Math.Min(4 * limit, ListOptions.LimitMax) };
        }
    }

    private void AddStored(Key key, ulong position)
    {
        Examined++;
        if (Matches(key))
        {
            // The lock guards the limit, which the operation's listings share while they are extended together.
            lock (_memory)
            {
                _memory.Reserve(items: 2, key.Length);
            }

            // The key is copied, since it would keep its whole page in memory.
            var entry = new Entry(position, Key.From(key.Span.ToArray()), IsStored: true);
            _entries.Remove(entry);
            _entries.Add(entry);
        }
    }

    private bool Matches(Key key) => _matcher.Matches(_filter.Pattern.Span, Databases.NameOf(key.Span));

    // An entry without a key is a bound, which comes before all keys at its position.
    private readonly record struct Entry(ulong Position, Key? Key = null, bool IsStored = false);
}

/// <summary>The keys that a listing is about.</summary>
/// <param name="Database">Their database.</param>
/// <param name="Pattern">The pattern of their names.</param>
/// <param name="Permit">The rights of the user, who sees only readable keys; null to see all.</param>
internal sealed record KeyFilter(int Database, ReadOnlyMemory<byte> Pattern, Permit? Permit)
{
    /// <summary>The pattern that matches every name.</summary>
    public static readonly ReadOnlyMemory<byte> Any = "*"u8.ToArray();

    /// <summary>True to include the keys that only readers of siblings see (<see cref="OpenKey.HasHiddenValue"/>).</summary>
    public bool HasHidden { get; init; }

    /// <summary>True if a key is in the database, and the user may see it.</summary>
    public bool Shows(Key key) => Databases.Of(key.Span) == Database && Permit?.Shows(key.Span) != false;

    /// <summary>Finds a prefix of all keys that pass the filter. Returns false if none can.</summary>
    public bool TryFindPrefix(out ReadOnlyMemory<byte> prefix)
    {
        prefix = Databases.Join(Database, GlobPattern.PrefixOf(Pattern.Span).ToArray());
        var readable = Permit?.ShownWithin(prefix);
        if (readable is [var only])
        {
            prefix = only;
        }

        return readable is not []
            && prefix.Length <= Key.BytesMax
            && Databases.OfPrefix(prefix.Span) == Database
            && !ElementKeys.Has(prefix.Span);
    }
}
