using System.Runtime.CompilerServices;
using Toystore.Core;
using Toystore.Tasks;

namespace Toystore.Server.Resp;

/// <summary>
/// Commands for strings. Those that only write, or only read, go to any owner. Those that make a new value from the current one go to one
/// owner.
/// </summary>
internal sealed class StringCommands(StoreCalls store, int valueBytesMax)
{
    public IEnumerable<Command> All =>
        [
            Reads("get", 2, GetAsync),
            Reads("strlen", 2, LengthAsync),
            Reads("getrange", 4, RangeAsync),
            Reads("substr", 4, RangeAsync),
            Reads("mget", -2, GetManyAsync) with
            {
                KeyLast = -1,
            },
            Writes("set", -3, new SetCommand(store).RunAsync),
            Writes("setnx", 3, SetIfAbsentAsync),
            Writes("setex", 4, SetExpiringAsync),
            Writes("psetex", 4, SetExpiringAsync),
            Writes("getset", 3, SwapAsync),
            Writes("getdel", 2, TakeAsync),
            Writes("getex", -2, GetAndExpireAsync),
            Writes("append", 3, AppendAsync),
            Writes("setrange", 4, OverwriteAsync),
            Writes("mset", -3, SetManyAsync) with
            {
                KeyLast = -1,
                KeyStep = 2,
            },
            Writes("msetnx", -3, SetManyIfAbsentAsync) with
            {
                KeyLast = -1,
                KeyStep = 2,
            },
            Writes("incr", 2, (session, request) => AddAsync(session, request, 1)),
            Writes("decr", 2, (session, request) => AddAsync(session, request, -1)),
            Writes("incrby", 3, (session, request) =>
                request.TryInteger(2, out var by) ? AddAsync(session, request, by) : Now(Errors.NotAnInteger)
            ),
            Writes("decrby", 3, (session, request) => !request.TryInteger(2, out var by) ? Now(Errors.NotAnInteger)
                : by == long.MinValue ? Now(new Reply.Error("ERR decrement would overflow"))
                : AddAsync(session, request, -by)),
            Writes("incrbyfloat", 3, AddFractionAsync),
        ];

    private static Command Reads(string name, int arity, CommandAction run) => new(name, arity, run) { KeyFirst = 1, KeyLast = 1 };

    private static Command Writes(string name, int arity, CommandAction run) => Reads(name, arity, run) with { Writes = true };

    private static ValueTask<Reply> Now(Reply reply) => new(reply);

    private static Reply Shown(Value? value) => value is { } there ? new Reply.Bulk(there.Bytes) : Reply.Null.Instance;

    // The store may keep a value after the request is gone.
    private static Value Taken(RespRequest request, int index, DateTimeOffset? expires = null) => new(request.Take(index), null, expires);

    [AsyncMethodBuilder(typeof(PooledBuilder<>))]
    private async ValueTask<Reply> GetAsync(RespSession session, RespRequest request)
    {
        if (!request.TryKey(1, out var key))
        {
            return request[1].Length == 0 ? Reply.Null.Instance : Errors.BadKey;
        }

        var (value, problem) = await store.GetAsync(session, key, request.HasReplyRoom);
        return problem ?? Shown(value);
    }

    private async ValueTask<Reply> LengthAsync(RespSession session, RespRequest request)
    {
        if (!request.TryKey(1, out var key))
        {
            return Errors.BadKey;
        }

        var (value, problem) = await store.GetAsync(session, key);
        return problem ?? new Reply.Integer(value?.Bytes.Length ?? 0);
    }

    private async ValueTask<Reply> RangeAsync(RespSession session, RespRequest request)
    {
        if (!request.TryInteger(2, out var first) || !request.TryInteger(3, out var last))
        {
            return Errors.NotAnInteger;
        }

        if (!request.TryKey(1, out var key))
        {
            return Errors.BadKey;
        }

        var (value, problem) = await store.GetAsync(session, key);
        if (problem is not null)
        {
            return problem;
        }

        // Negative positions count from the end. If both are negative and in the wrong order, the range is empty.
        var bytes = value?.Bytes ?? default;
        if (first < 0 && last < 0 && first > last)
        {
            return new Reply.Bulk(default);
        }

        first = Math.Max(0, first < 0 ? first + bytes.Length : first);
        last = Math.Min(bytes.Length - 1, Math.Max(0, last < 0 ? last + bytes.Length : last));
        return new Reply.Bulk(first > last ? default : bytes[(int)first..((int)last + 1)]);
    }

    private ValueTask<Reply> GetManyAsync(RespSession session, RespRequest request) =>
        new OrderedReads(request.Count - 1, i => GetOneAsync(session, request, i + 1)).ReplyAsync();

    private async ValueTask<Reply> GetOneAsync(RespSession session, RespRequest request, int index)
    {
        if (!request.TryKey(index, out var key))
        {
            return Reply.Null.Instance;
        }

        var (value, problem) = await store.GetAsync(session, key);
        return problem ?? Shown(value);
    }

    private async ValueTask<Reply> SetIfAbsentAsync(RespSession session, RespRequest request)
    {
        if (!request.TryKey(1, out var key))
        {
            return Errors.BadKey;
        }

        var (result, problem) = await store.UpdateAsync(session, key, new Update.Swap(Taken(request, 2)), new Precondition.Absent());
        return problem ?? Reply.Of(result is not null);
    }

    private async ValueTask<Reply> SetExpiringAsync(RespSession session, RespRequest request)
    {
        if (Expiry.MomentOfSetEx(request, store.Now, out var problem) is not { } moment)
        {
            return problem!;
        }

        return request.TryKey(1, out var key) ? await store.SetAsync(session, key, Taken(request, 3, moment)) ?? Reply.Ok : Errors.BadKey;
    }

    private async ValueTask<Reply> SwapAsync(RespSession session, RespRequest request)
    {
        if (!request.TryKey(1, out var key))
        {
            return Errors.BadKey;
        }

        var (result, problem) = await store.UpdateAsync(session, key, new Update.Swap(Taken(request, 2)));
        return problem ?? Shown(result!.Value);
    }

    private async ValueTask<Reply> TakeAsync(RespSession session, RespRequest request)
    {
        if (!request.TryKey(1, out var key))
        {
            return Errors.BadKey;
        }

        var (result, problem) = await store.UpdateAsync(session, key, new Update.Swap(null));
        return problem ?? Shown(result!.Value);
    }

    private async ValueTask<Reply> GetAndExpireAsync(RespSession session, RespRequest request)
    {
        if (request.Count == 2)
        {
            return await GetAsync(session, request);
        }

        var isMoment = request.Count == 4 && Expiry.IsWord(request, 2);
        if (!isMoment && (request.Count != 3 || !request.Is(2, "PERSIST"u8)))
        {
            return Errors.Syntax;
        }

        if (!request.TryKey(1, out var key))
        {
            return Errors.BadKey;
        }

        var wrong = default(Reply);
        var moment = isMoment ? Expiry.Moment(request, 2, store.Now, "getex", out wrong) : null;
        if (wrong is not null)
        {
            return await GetAsync(session, request) is var found and not Reply.Bulk ? found : wrong;
        }

        var (result, problem) = await store.UpdateAsync(session, key, new Update.Expire(moment));
        return problem ?? Shown(result!.Value);
    }

    private async ValueTask<Reply> AppendAsync(RespSession session, RespRequest request)
    {
        if (!request.TryKey(1, out var key))
        {
            return Errors.BadKey;
        }

        var (result, problem) = await store.UpdateAsync(session, key, new Update.Append(request[2].ToArray()));
        return problem ?? new Reply.Integer(result!.Length);
    }

    private async ValueTask<Reply> OverwriteAsync(RespSession session, RespRequest request)
    {
        if (!request.TryInteger(2, out var offset))
        {
            return Errors.NotAnInteger;
        }

        if (offset < 0)
        {
            return Errors.OffsetOutOfRange;
        }

        if (!request.TryKey(1, out var key))
        {
            return Errors.BadKey;
        }

        if (request[3].Length > 0 && offset > valueBytesMax - request[3].Length)
        {
            return Errors.TooLong;
        }

        var (result, problem) = await store.UpdateAsync(
            session,
            key,
            new Update.Overwrite((int)Math.Min(offset, int.MaxValue), request[3].ToArray())
        );
        return problem ?? new Reply.Integer(result!.Length);
    }

    private async ValueTask<Reply> SetManyAsync(RespSession session, RespRequest request)
    {
        if (request.Count % 2 == 0)
        {
            return Errors.Arity("mset");
        }

        // If a key is given several values, the last one stays.
        var values = new Dictionary<Key, Value>();
        for (var index = 1; index < request.Count; index += 2)
        {
            if (!request.TryKey(index, out var key))
            {
                return Errors.BadKey;
            }

            values[key] = Taken(request, index + 1);
        }

        var writes = values.ToArray();
        return StoreCalls.ProblemOf(
            await StoreCalls.EachAsync(writes.Length, async i => await store.SetAsync(session, writes[i].Key, writes[i].Value) ?? Reply.Ok)
        ) ?? Reply.Ok;
    }

    // Not atomic: another client may write one of the keys between the reads and the writes.
    private async ValueTask<Reply> SetManyIfAbsentAsync(RespSession session, RespRequest request)
    {
        if (request.Count % 2 == 0)
        {
            return Errors.Arity("msetnx");
        }

        for (var index = 1; index < request.Count; index += 2)
        {
            if (await GetOneAsync(session, request, index) is var found and not Reply.Null)
            {
                return found is Reply.Error ? found : Reply.Zero;
            }
        }

        return await SetManyAsync(session, request) is Reply.Error problem ? problem : Reply.One;
    }

    private async ValueTask<Reply> AddAsync(RespSession session, RespRequest request, long amount)
    {
        if (!request.TryKey(1, out var key))
        {
            return Errors.BadKey;
        }

        var (result, problem) = await store.UpdateAsync(session, key, new Update.Add(amount));
        return problem
            ?? (Arguments.TryInteger(result!.Value!.Value.Bytes.Span, out var sum) ? new Reply.Integer(sum) : Errors.NotAnInteger);
    }

    private async ValueTask<Reply> AddFractionAsync(RespSession session, RespRequest request)
    {
        if (!request.TryFraction(2, out var amount))
        {
            return request.Text(2).TrimStart('+', '-').ToUpperInvariant() is "INF" or "INFINITY" ? Errors.NotFinite : Errors.NotAFloat;
        }

        if (!request.TryKey(1, out var key))
        {
            return Errors.BadKey;
        }

        var (result, problem) = await store.UpdateAsync(session, key, new Update.AddFraction(amount));
        return problem ?? Shown(result!.Value);
    }
}
