using System.Security.Cryptography;
using Toystore.Core;
using Toystore.Core.Bytes;
using Toystore.Core.Healing;
using Toystore.Core.Placement;
using Toystore.Node.Commands;
using Toystore.Server.Access;

namespace Toystore.Server.Resp;

/// <summary>Commands that go through all keys of the cluster, a page at a time. They show what their caller may read.</summary>
/// <param name="store">The store whose keys are listed.</param>
/// <param name="gone">Returns the error of a node that has left the cluster, or was removed; null for any other.</param>
internal sealed class KeyspaceCommands(IToystore store, Func<Reply?>? gone = null)
{
    private const int CountUsual = 10;
    private const int DeletesAtOnce = 64;

    // Pages begin small, because a page goes on with the keys of the next slots, which are not wanted.
    private const int SlotPageMin = 64;

    public IEnumerable<Command> All =>
        [
            Alone("scan", -2, ScanAsync),
            Alone("keys", 2, KeysAsync),
            Alone("randomkey", 1, RandomAsync),
            Alone("dbsize", 1, async (session, _) => await CountAsync(session) is { } size ? new Reply.Integer(size) : Unavailable),
            Alone("flushall", -1, FlushAsync) with
            {
                Writes = true,
            },
            Alone("flushdb", -1, FlushAsync) with
            {
                Writes = true,
            },
        ];

    /// <summary>The error for a listing that has failed.</summary>
    public Reply Unavailable =>
        gone?.Invoke() ?? new Reply.Error("CLUSTERDOWN For some slots too few owners answered in time. Try again when more nodes are up.");

    /// <summary>Returns the number of keys in the cluster; null if too few nodes answer.</summary>
    public async ValueTask<long?> CountAsync(RespSession session)
    {
        var count = 0L;
        var options = new ListOptions
        {
            Policy = ConflictPolicy.LastWriteWins,
            Counts = true,
            Limit = ListOptions.LimitMax,
        };
        while (await ListAsync(session, options) is ListOutcome.Page page)
        {
            // Owners that are still reading their disks after a start cannot count. The keys of all pages are counted then.
            count += page.Count ?? page.Keys.Count;
            if (page.Next is not { } last)
            {
                return count;
            }

            options = options with { After = last, Counts = false };
        }

        return null;
    }

    /// <summary>Returns keys of one slot, at most <paramref name="most"/>; null if too few nodes answer.</summary>
    public async ValueTask<IReadOnlyList<Key>?> InSlotAsync(RespSession session, Slot slot, int most)
    {
        var found = new List<Key>();
        var options = new ListOptions
        {
            Policy = ConflictPolicy.LastWriteWins,
            From = (slot, default),
            Limit = Math.Clamp(most, 1, SlotPageMin),
        };
        while (found.Count < most)
        {
            if (await ListAsync(session, options) is not ListOutcome.Page page)
            {
                return null;
            }

            found.AddRange(page.Keys.TakeWhile(key => Slot.Of(key) == slot));
            if (page.Next is not { } last || Slot.Of(last) != slot)
            {
                break;
            }

            options = options with { After = last, Limit = Math.Min(4 * options.Limit, ListOptions.LimitMax) };
        }

        return found.Count > most ? found[..most] : found;
    }

    private static Command Alone(string name, int arity, CommandAction run) => new(name, arity, run) { IsAlone = true };

    private ValueTask<ListOutcome> ListAsync(RespSession session, ListOptions options) =>
        ReadableKeys.ListAsync(store, session.Caller, options, CancellationToken.None);

    private async ValueTask<Reply> ScanAsync(RespSession session, RespRequest request)
    {
        if (!ulong.TryParse(request[1].Span, out var cursor))
        {
            return new Reply.Error("ERR invalid cursor");
        }

        var (pattern, count, type) = (ReadOnlyMemory<byte>.Empty, (long)CountUsual, default(string));
        for (var index = 2; index < request.Count; index += 2)
        {
            if (index + 1 == request.Count)
            {
                return Errors.Syntax;
            }

            if (request.Is(index, "MATCH"u8))
            {
                pattern = request[index + 1];
            }
            else if (request.Is(index, "TYPE"u8))
            {
                type = request.Text(index + 1).ToLowerInvariant();
            }
            else if (!request.Is(index, "COUNT"u8))
            {
                return Errors.Syntax;
            }
            else if (!request.TryInteger(index + 1, out count))
            {
                return Errors.NotAnInteger;
            }
            else if (count < 1)
            {
                return Errors.Syntax;
            }
        }

        if (cursor >> ScanCursor.Bits != 0)
        {
            return new Reply.Array([Reply.Of("0"), Reply.Array.Empty]); // the cursor is not one of Toystore's, so no keys follow
        }

        var outcome = await ListAsync(
            session,
            new ListOptions
            {
                Policy = ConflictPolicy.LastWriteWins,
                From = ScanCursor.Start(cursor),
                Limit = (int)Math.Min(count, ListOptions.LimitMax),
            }
        );
        if (outcome is not ListOutcome.Page page)
        {
            return Unavailable;
        }

        var keys = page.Keys.Where(key => pattern.IsEmpty || GlobPattern.Matches(pattern.Span, key.Span)).ToList();
        if (type is not null)
        {
            var types = await session.Keys.EachAsync(keys.Count, async i =>
                await session.Keys.LookAsync(keys[i]) is var (look, problem) && problem is not null
                    ? problem
                    : Reply.Of(look.Type.Name() == type)
            );
            if (types.FirstOrDefault(static reply => reply is Reply.Error) is { } failure)
            {
                return failure;
            }

            keys = [.. keys.Where((_, i) => types[i] == Reply.One)];
        }

        return new Reply.Array([
            Reply.Of((page.Next is { } last ? ScanCursor.After(last) : 0).ToString(System.Globalization.CultureInfo.InvariantCulture)),
            Shown(keys),
        ]);
    }

    private async ValueTask<Reply> KeysAsync(RespSession session, RespRequest request)
    {
        var pattern = request[1];
        var prefix = GlobPattern.PrefixOf(pattern.Span).ToArray();
        var found = new List<Key>();
        return prefix.Length > Key.BytesMax
            ? Reply.Array.Empty
            : await EachPageAsync(
                options => ListAsync(session, options),
                prefix,
                page =>
                {
                    found.AddRange(page.Where(key => GlobPattern.Matches(pattern.Span, key.Span)));
                    return Task.FromResult<Reply?>(null);
                },
                () => session.HasLeft
            ) ?? Shown(found);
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
            if (
                await ListAsync(
                    session,
                    new ListOptions
                    {
                        Policy = ConflictPolicy.LastWriteWins,
                        From = from,
                        Limit = 1,
                    }
                )
                is not ListOutcome.Page page
            )
            {
                return Unavailable;
            }

            if (page.Keys is [var key, ..])
            {
                return new Reply.Bulk(key.Memory);
            }

            isWhole = page.Next is null; // otherwise the time was up before a key was found
        }

        return isWhole ? Reply.Null.Instance : Unavailable;
    }

    private async ValueTask<Reply> FlushAsync(RespSession session, RespRequest request)
    {
        if (request.Count > 2 || (request.Count == 2 && !request.Is(1, "ASYNC"u8) && !request.Is(1, "SYNC"u8)))
        {
            return Errors.Syntax;
        }

        if (!await session.Caller.KeepAsync(session.Caller.Entry(request.Text(0).ToLowerInvariant(), "ordered")))
        {
            return new Reply.Error($"TRYAGAIN {NotAllowedException.UnloggedText}");
        }

        return await EachPageAsync(
            options => store.ListAsync(options),
            default,
            async page =>
            {
                Reply? problem = null;
                await Parallel.ForEachAsync(page, new ParallelOptions { MaxDegreeOfParallelism = DeletesAtOnce }, async (key, _) =>
                    problem = await session.Keys.SetAsync(key, null) ?? problem
                );
                return problem;
            }
        ) ?? Reply.Ok;
    }

    // Lists all pages, unless one has a problem, or the listing is given up before the next one.
    private async ValueTask<Reply?> EachPageAsync(
        Func<ListOptions, ValueTask<ListOutcome>> list,
        ReadOnlyMemory<byte> prefix,
        Func<IReadOnlyList<Key>, Task<Reply?>> use,
        Func<bool>? isGivenUp = null
    )
    {
        var options = new ListOptions
        {
            Policy = ConflictPolicy.LastWriteWins,
            Prefix = prefix,
            Limit = ListOptions.LimitMax,
        };
        while (true)
        {
            if (await list(options) is not ListOutcome.Page page)
            {
                return Unavailable;
            }

            if (await use(page.Keys) is { } problem)
            {
                return problem;
            }

            if (page.Next is not { } last)
            {
                return null;
            }

            if (isGivenUp?.Invoke() == true)
            {
                return new Reply.Error("ERR The client has closed its connection before all keys were found.");
            }

            options = options with { After = last };
        }
    }

    public static Reply Shown(IEnumerable<Key> keys) => new Reply.Array([.. keys.Select(key => new Reply.Bulk(key.Memory))]);
}
