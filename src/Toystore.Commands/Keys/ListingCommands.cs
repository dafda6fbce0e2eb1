using Toystore.Core;
using static Toystore.Commands.StoreCommand;

namespace Toystore.Commands;

/// <summary>
/// Commands on all keys of a database, inside scripts and transactions (see <see cref="KeyListing"/>). Outside of these, the client's node
/// runs them page by page, without a leader.
/// </summary>
internal static class ListingCommands
{
    private const int Growth = 8; // of a listing, so that a loop of SCANs runs again only a few times

    public static IEnumerable<StoreCommand> All =>
        (
            (StoreCommand[])
                [
                    Reads("keys", 2, static (keys, request) => NamesOf(keys, Whole(keys, FilterOf(keys, request, request[1])))),
                    Reads("scan", -2, Scan),
                    Reads("randomkey", 1, Draw),
                    Reads("dbsize", 1, Count),
                    Flushes("flushdb"),
                    Flushes("flushall"),
                ]
        ).Select(static command => command with { Users = CommandUsers.Scripts, ListsKeys = true, KeyFirst = 0, KeyLast = 0 });

    /// <summary>Returns the databases that a request for <c>FLUSHDB</c> or <c>FLUSHALL</c> empties.</summary>
    /// <exception cref="CommandException">The request has an unknown option.</exception>
    public static IEnumerable<int> FlushedBy(Words request)
    {
        if (request.Count > 2 || (request.Count == 2 && !request.Is(1, "ASYNC"u8) && !request.Is(1, "SYNC"u8)))
        {
            throw new CommandException(Errors.Syntax);
        }

        return request.Is(0, "FLUSHALL"u8) ? Enumerable.Range(0, Databases.Count) : [request.Database];
    }

    private static StoreCommand Flushes(string name) => Atomic(name, -1, Flush).Announces("del") with { IsAudited = true };

    private static Reply Scan(Keyspace keys, Words request)
    {
        var (cursor, pattern, count, type) = ScanOptions.Read(request);
        if (cursor.IsBeyondEnd)
        {
            return default(ScanCursor).ReplyWith(Reply.Array.Empty);
        }

        var (page, next) = PageAt(keys, FilterOf(keys, request, pattern), cursor, count);
        if (type is not null)
        {
            keys.Need([.. page]);
            page.RemoveAll(key => keys.TypeOf(key).Name() != type);
        }

        return next.ReplyWith(NamesOf(keys, page));
    }

    // Draws among the keys after a random position. The operation keeps that position, so that a loop of draws needs only one listing.
    private static Reply Draw(Keyspace keys, Words request)
    {
        const int Candidates = 1000;
        var filter = FilterOf(keys, request, KeyFilter.Any);
        var (page, next) = PageAt(keys, filter, default, Candidates);
        if (next != default && PageAt(keys, filter, new ScanCursor((uint)keys.Seed), Candidates).Keys is { Count: > 0 } later)
        {
            page = later;
        }

        while (page.Count == 0 && next != default)
        {
            (page, next) = PageAt(keys, filter, next, Candidates);
        }

        return page.Count == 0 ? Reply.Null.Instance : new Reply.Bulk(Databases.NameOf(page[keys.Draws.Below(page.Count)]));
    }

    private static Reply Count(Keyspace keys, Words request)
    {
        if (keys.Permit?.ShownWhole.Has(request.Database) == false || keys.Results.Counts() is not { } stored)
        {
            return Reply.Of(Whole(keys, FilterOf(keys, request, KeyFilter.Any)).Count());
        }

        keys.Spend(looks: keys.Keys.Count);
        var changed = keys.Keys.Where(key => key.Changes > 0 && Databases.Of(key.Key.Span) == request.Database).ToList();
        var added = changed.Count(static key => key.Content.Type != KeyType.None) - changed.Count(static key => key.HasExisted);
        return Reply.Of(Math.Max(0, stored.ByDatabase[request.Database].Keys + added));
    }

    private static Reply Flush(Keyspace keys, Words request)
    {
        var filters = FlushedBy(request).Select(static database => new KeyFilter(database, KeyFilter.Any, null) { HasHidden = true });
        Key[] all = [.. filters.SelectMany(filter => Whole(keys, filter))];
        keys.Need(all);
        foreach (var key in all)
        {
            keys.Delete(key);
        }

        return Reply.Ok;
    }

    private static KeyFilter FilterOf(Keyspace keys, Words request, ReadOnlyMemory<byte> pattern) =>
        new(request.Database, pattern, keys.Permit);

    private static IEnumerable<Key> Whole(Keyspace keys, KeyFilter filter)
    {
        var listing = keys.Results.ListingAt(keys, filter, default);
        if (!listing.IsComplete)
        {
            keys.GuessComplete(listing);
        }

        return listing.From(keys, default);
    }

    private static (List<Key> Keys, ScanCursor Next) PageAt(Keyspace keys, KeyFilter filter, ScanCursor cursor, long count)
    {
        count = Math.Min(count, int.MaxValue);
        var listing = keys.Results.ListingAt(keys, filter, cursor);
        if (!listing.IsComplete && (cursor.Position == listing.End || listing.Examined <= count))
        {
            throw keys.Results.Need(new Query.MoreKeys(listing, Math.Max(count + 1, Growth * listing.Examined)));
        }

        var page = new List<Key>();
        foreach (var key in listing.From(keys, cursor))
        {
            // All keys that share a cursor are on one page.
            if (page.Count >= count && ScanCursor.Of(key) != ScanCursor.Of(page[^1]))
            {
                return (page, ScanCursor.Of(key));
            }

            page.Add(key);
        }

        return (page, listing.IsComplete ? default : ScanCursor.At(listing.End));
    }

    private static Reply NamesOf(Keyspace keys, IEnumerable<Key> listed) =>
        Reply.Of(listed.Select(key => keys.ReplyLimit.Admit(new Reply.Bulk(Databases.NameOf(key)))));
}
