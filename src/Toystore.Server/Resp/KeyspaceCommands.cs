using System.Security.Cryptography;
using Toystore.Commands;
using Toystore.Core;
using Toystore.Core.Healing;
using Toystore.Core.Placement;
using Toystore.Node.Quorum;
using Toystore.Server.Access;

namespace Toystore.Server.Resp;

/// <summary>Commands that go through all keys of a database, a page at a time. They show what their caller may read.</summary>
/// <param name="store">The store whose keys are listed.</param>
/// <param name="gone">Returns the error of a node that has left the cluster, or was removed; null for any other.</param>
internal sealed class KeyspaceCommands(IToystore store, Func<Reply?>? gone = null)
{
    private const int DeletesAtOnce = 256;

    // Pages begin small, because a page goes on with the keys of the next slots, which are not wanted.
    private const int SlotPageMin = 64;

    private static readonly Reply Left = new Reply.Error("ERR The client has closed its connection before all keys were found.");

    /// <summary>The memory of one reply, in bytes (see <see cref="ReplyLimit"/>).</summary>
    public long ReplyBytesMax { get; init; } = ReplyLimit.BytesMaxOfProcess;

    public IEnumerable<Command> All =>
        [
            Alone("scan", -2, ScanAsync),
            Alone("keys", 2, KeysAsync),
            Alone("randomkey", 1, RandomAsync),
            Alone("dbsize", 1, SizeAsync),
            Alone("flushall", -1, FlushAsync) with
            {
                Writes = true,
            },
            Alone("flushdb", -1, FlushAsync) with
            {
                Writes = true,
            },
        ];

    /// <summary>Returns the numbers of keys in all databases; null if too few nodes answer, or the client has left.</summary>
    public async ValueTask<KeyCounts?> CountAllAsync(RespSession session)
    {
        var counts = new List<DatabaseCount>();
        for (var database = 0; database < Databases.Count; database++)
        {
            var (keys, all, problem) = await CountAsync(session, database);
            if (all is not null || problem is not null)
            {
                return all;
            }

            counts.Add(new DatabaseCount(database, keys, 0, 0));
        }

        return new KeyCounts(counts, HasExpiries: false);
    }

    /// <summary>Returns the number of keys in one slot, or an error.</summary>
    public async ValueTask<Reply> CountInSlotAsync(RespSession session, Slot slot)
    {
        var count = 0L;
        return await ReadPagesAsync(session, Listing(session.Database, SlotPageMin) with { From = (slot, default) }, page =>
        {
            count += page.Keys.Count(key => Slot.Of(key) == slot);
            return page.Next is { } last && Slot.Of(last) == slot;
        }) ?? Reply.Of(count);
    }

    /// <summary>Returns keys of one slot, at most <paramref name="most"/>, or an error.</summary>
    /// <exception cref="CommandException">The keys are too many for one reply.</exception>
    public async ValueTask<Reply> InSlotAsync(RespSession session, Slot slot, long most)
    {
        var found = new List<Reply>();
        var limit = new ReplyLimit(ReplyBytesMax);
        return await ReadPagesAsync(
            session,
            Listing(session.Database, Math.Clamp(most, 1, SlotPageMin)) with
            {
                From = (slot, default),
            },
            page =>
            {
                found.AddRange(
                    Shown(page.Keys.TakeWhile(key => Slot.Of(key) == slot).Take(int.CreateSaturating(most - found.Count)), limit)
                );
                return found.Count < most && page.Next is { } last && Slot.Of(last) == slot;
            }
        ) ?? new Reply.Array(found);
    }

    private static ListOptions Listing(int database, long limit) =>
        new()
        {
            Prefix = Databases.PrefixOf(database),
            Policy = ConflictPolicy.LastWriteWins,
            Limit = (int)Math.Min(limit, ListOptions.LimitMax),
        };

    private static Command Alone(string name, int arity, CommandAction run) => new(name, arity, run) { IsAlone = true };

    private ValueTask<ListOutcome> ListAsync(RespSession session, ListOptions options) =>
        ReadableKeys.ListAsync(store, session.Caller, options, CancellationToken.None);

    private async ValueTask<Reply> SizeAsync(RespSession session, RespRequest request)
    {
        var (keys, _, problem) = await CountAsync(session, request.Database);
        return problem ?? Reply.Of(keys);
    }

    private async ValueTask<Reply> ScanAsync(RespSession session, RespRequest request)
    {
        var (cursor, pattern, count, type) = ScanOptions.Read(request);
        if (cursor.IsBeyondEnd)
        {
            return default(ScanCursor).ReplyWith(Reply.Array.Empty);
        }

        // One more key is listed than is returned. Its cursor is the next one, and all keys that share it are left for the next page.
        var listed = new List<Key>();
        var next = default(ScanCursor);
        var first = Listing(request.Database, Math.Min(count, ListOptions.LimitMax) + 1) with { From = cursor.KeyPosition };
        var failed = await ReadPagesAsync(session, first, page =>
        {
            listed.AddRange(page.Keys);
            next = page.Next is { } last ? ScanCursor.Of(last) : default;
            return next == cursor;
        });
        if (failed is not null)
        {
            return failed;
        }

        var matcher = new NameMatcher();
        var keys = listed.FindAll(key =>
            (next == default || ScanCursor.Of(key) != next) && matcher.Matches(pattern.Span, Databases.NameOf(key.Span))
        );
        if (type is not null)
        {
            var types = await session.Keys.EachAsync(keys.Count, async i =>
            {
                var (look, problem) = await session.Keys.LookAsync(keys[i]);
                return problem ?? Reply.Of(look.Type.Name() == type);
            });
            if (types.FirstOrDefault(static reply => reply is Reply.Error) is { } failure)
            {
                return failure;
            }

            keys = [.. keys.Where((_, i) => types[i] == Reply.One)];
        }

        return next.ReplyWith(Reply.Of(keys.Select(static key => new Reply.Bulk(Databases.NameOf(key)))));
    }

    private async ValueTask<Reply> KeysAsync(RespSession session, RespRequest request)
    {
        var pattern = request[1];
        if (!new KeyFilter(request.Database, pattern, Permit: null).TryFindPrefix(out var prefix))
        {
            return Reply.Array.Empty;
        }

        var found = new List<Reply>();
        var limit = new ReplyLimit(ReplyBytesMax);
        var first = Listing(request.Database, ListOptions.LimitMax) with { Prefix = prefix };
        return await ReadPagesAsync(session, first, page =>
        {
            var matcher = new NameMatcher();
            found.AddRange(Shown(page.Keys.Where(key => matcher.Matches(pattern.Span, Databases.NameOf(key.Span))), limit));
            return true;
        }) ?? new Reply.Array(found);
    }

    // Starts at a random position. A key after a large gap is therefore drawn more often than others.
    private async ValueTask<Reply> RandomAsync(RespSession session, RespRequest request)
    {
        var start = (
            new Slot((ushort)RandomNumberGenerator.GetInt32(Slot.Count)),
            new KeyHash(BitConverter.ToUInt64(RandomNumberGenerator.GetBytes(sizeof(ulong))))
        );
        var isWhole = true;
        foreach (var from in new[] { start, default })
        {
            var listed = await ListAsync(session, Listing(request.Database, 1) with { From = from });
            if (listed is not ListOutcome.Page page)
            {
                return ErrorOf(listed);
            }

            if (page.Keys is [var key, ..])
            {
                return new Reply.Bulk(Databases.NameOf(key));
            }

            isWhole = page.Next is null; // otherwise the time was up before a key was found
        }

        return isWhole ? Reply.Null.Instance : Errors.Of(ErrorCause.Transient, "No key was found in time. Try again.");
    }

    private async ValueTask<Reply> FlushAsync(RespSession session, RespRequest request)
    {
        var databases = ListingCommands.FlushedBy(request);
        if (!await session.Caller.KeepAsync(session.Caller.Entry(request.Text(0).ToLowerInvariant(), "ordered")))
        {
            return Errors.Of(ErrorCause.Busy, NotAllowedException.UnloggedText);
        }

        foreach (var database in databases)
        {
            if (await DeleteAllAsync(session, database) is { } problem)
            {
                return problem;
            }
        }

        return Reply.Ok;
    }

    // The deletes go on if the client leaves, as any other write does. Returns the error that has ended them; null if all are done.
    private async Task<Reply?> DeleteAllAsync(RespSession session, int database)
    {
        // The listing includes the keys whose value has lost to a concurrent delete, which only readers of siblings see.
        var options = Listing(database, ListOptions.LimitMax) with { Policy = ConflictPolicy.Siblings };
        ListOutcome listed;
        while ((listed = await store.ListAsync(options)) is ListOutcome.Page page)
        {
            // Deletes that begin together on one thread join one batch.
            foreach (var some in Enumerable.Range(0, page.Keys.Count).Chunk(DeletesAtOnce))
            {
                var problems = await Task.WhenAll(some.Select(index => DeleteListedAsync(session, page, index)));
                if (Array.Find(problems, static problem => problem is not null) is { } failure)
                {
                    return failure;
                }

                await Task.Yield(); // this thread may serve sockets too
            }

            if (page.Next is not { } last)
            {
                return null;
            }

            options = options with { After = last };
        }

        return ErrorOf(listed);
    }

    // A plain delete covers only the siblings of a string that its coordinator has. A read repairs a copy that lacks some.
    private static async Task<Reply?> DeleteListedAsync(RespSession session, ListOutcome.Page page, int index)
    {
        if (page.Keys is ListedKeys keys && keys.Listed[index].Container is { Siblings.Length: > 1, HasOnlyStrings: true })
        {
            await session.Keys.GetForWriteAsync(page.Keys[index]);
        }

        return await session.Keys.SetAsync(page.Keys[index], null);
    }

    // Returns the keys of one database, and the counts of all if the owners have them at hand. Those that are still reading their disks
    // after a start have not, and the keys of all pages are counted then.
    private async ValueTask<(long Keys, KeyCounts? All, Reply? Problem)> CountAsync(RespSession session, int database)
    {
        var keys = 0L;
        var all = default(KeyCounts);
        var problem = await ReadPagesAsync(session, Listing(database, ListOptions.LimitMax) with { Counts = true }, page =>
        {
            keys += page.Counts?.ByDatabase[database].Keys ?? page.Keys.Count;
            all = page.Counts;
            return true;
        });
        return (keys, all, problem);
    }

    // Lists pages of growing size, as long as `wantsMore` says so and the client is there. Returns an error if that ends early.
    private async ValueTask<Reply?> ReadPagesAsync(RespSession session, ListOptions options, Func<ListOutcome.Page, bool> wantsMore)
    {
        ListOutcome listed;
        while ((listed = await ListAsync(session, options)) is ListOutcome.Page page)
        {
            if (!wantsMore(page) || page.Next is not { } last)
            {
                return null;
            }

            if (session.HasLeft)
            {
                return Left;
            }

            options = options with { After = last, Counts = false, Limit = Math.Min(4 * options.Limit, ListOptions.LimitMax) };
        }

        return ErrorOf(listed);
    }

    private Reply ErrorOf(ListOutcome failure) => gone?.Invoke() ?? Errors.Of(failure);

    // Copies the keys, since each would keep its whole page in memory.
    private static IEnumerable<Reply> Shown(IEnumerable<Key> keys, ReplyLimit limit) =>
        keys.Select(key => limit.Admit(new Reply.Bulk(Databases.NameOf(key.Span).ToArray())));
}
