using Toystore.Core;
using Toystore.Core.Access;
using Toystore.Core.Healing;
using Toystore.Storage;

namespace Toystore.Server.Access;

/// <summary>
/// Lists the keys that a caller may read. A page reveals nothing about hidden keys: it is filled completely unless the keys run out, and
/// its cursor is the last key shown. An opaque cursor would not be enough, since empty pages would let a client discover hidden keys letter
/// by letter.
/// </summary>
internal sealed class ReadableKeys(IToystore store, Permit permit, TimeProvider time, TimeSpan timeout, CancellationToken cancellationToken)
{
    private const int PageMin = 100;
    private static readonly TimeSpan TimeoutUsual = TimeSpan.FromSeconds(10);
    private static readonly Comparer<Key> InStoreOrder = Comparer<Key>.Create(StoreOrder.Compare);

    private static readonly ListOutcome OutOfTime = new ListOutcome.Unavailable(
        "No key that this user may read was found in time. Use a longer prefix or a longer timeout."
    )
    {
        IsTransient = true,
    };

    private readonly long _began = time.GetTimestamp();

    /// <summary>Lists a page of the keys that a caller may read.</summary>
    public static async ValueTask<ListOutcome> ListAsync(
        IToystore store,
        Caller caller,
        ListOptions options,
        CancellationToken cancellationToken
    )
    {
        if (caller.Permit is not { } permit)
        {
            return new ListOutcome.Page([], null);
        }

        if (permit.ReadsAll)
        {
            return await store.ListAsync(options, cancellationToken);
        }

        if (options.Counts && await CountAsync(store, permit, cancellationToken) is { } counts)
        {
            return new ListOutcome.Page([], null) { Counts = counts };
        }

        var readable = new ReadableKeys(store, permit, caller.Access.Time, options.Timeout ?? TimeoutUsual, cancellationToken);
        return await readable.ListAsync(options with { Counts = false });
    }

    /// <summary>
    /// Returns the numbers of readable keys from the counts that owners keep for each database. Null if only a scan could tell: for a user
    /// with a key pattern, or while owners still read their disks after a start.
    /// </summary>
    public static async ValueTask<KeyCounts?> CountAsync(IToystore store, Permit? permit, CancellationToken cancellationToken)
    {
        if (permit is null || permit.ShownInPart != DatabaseSet.None)
        {
            return null;
        }

        var outcome = await store.ListAsync(new ListOptions { Counts = true, Limit = 1 }, cancellationToken);
        return outcome is ListOutcome.Page { Counts: { } all } ? all with { ByDatabase = [.. all.ByDatabase.Select(Shown)] } : null;

        DatabaseCount Shown(DatabaseCount count, int database) => permit.ShownWhole.Has(database) ? count : new(database, 0, 0, 0);
    }

    // Lists the prefix of each key pattern, and merges the pages up to the last key that all of them cover. With a delimiter the requested
    // prefix is kept, because folders depend on it.
    private async ValueTask<ListOutcome> ListAsync(ListOptions options)
    {
        var prefixes = permit.ShownWithin(options.Prefix);
        if (prefixes.Count > 0 && !options.Delimiter.IsEmpty)
        {
            prefixes = [options.Prefix.ToArray()];
        }

        var order = options.Order == ListOrder.Name ? Comparer<Key>.Default : InStoreOrder;
        var shown = new List<(Key Key, bool IsFolder)>();
        for (var asked = options; prefixes.Count > 0; )
        {
            var pages = new List<ListOutcome.Page>();
            foreach (var prefix in prefixes)
            {
                var outcome = await store.ListAsync(asked with { Prefix = prefix }, cancellationToken);
                if (outcome is not ListOutcome.Page page)
                {
                    return outcome;
                }

                pages.Add(page);
            }

            var reached = pages.Select(static page => page.Next).OfType<Key>().Order(order).Cast<Key?>().FirstOrDefault();
            var entries = pages
                .SelectMany(static page =>
                    page.Keys.Select(static key => (key, false)).Concat(page.Prefixes.Select(static key => (key, true)))
                )
                .Where(entry => reached is not { } last || order.Compare(entry.key, last) <= 0)
                .OrderBy(static entry => entry.key, order);
            foreach (var (key, isFolder) in entries)
            {
                var inside = isFolder
                    ? await ListAsync(
                        new ListOptions
                        {
                            Prefix = key.Memory,
                            Order = ListOrder.Name,
                            Limit = 1,
                            R = options.R,
                        }
                    )
                    : null;
                if (inside is not (null or ListOutcome.Page))
                {
                    return inside;
                }

                if (isFolder ? inside is ListOutcome.Page { Keys.Count: > 0 } : permit.Shows(key.Span))
                {
                    shown.Add((key, isFolder));
                }

                if (shown.Count == options.Limit || (shown.Count > 0 && time.GetElapsedTime(_began) > timeout / 2))
                {
                    return PageOf(shown, shown[^1].Key);
                }
            }

            if (reached is null)
            {
                break;
            }

            if (time.GetElapsedTime(_began) > timeout / (shown.Count > 0 ? 2 : 1))
            {
                return shown.Count > 0 ? PageOf(shown, shown[^1].Key) : OutOfTime;
            }

            asked = asked with { After = reached, Limit = Math.Clamp(4 * asked.Limit, PageMin, ListOptions.LimitMax) };
        }

        return PageOf(shown, null);
    }

    private static ListOutcome.Page PageOf(List<(Key Key, bool IsFolder)> shown, Key? next) =>
        new([.. shown.Where(static entry => !entry.IsFolder).Select(static entry => entry.Key)], next)
        {
            Prefixes = [.. shown.Where(static entry => entry.IsFolder).Select(static entry => entry.Key)],
        };
}
