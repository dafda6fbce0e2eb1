using System.Runtime.CompilerServices;
using Toystore.Core;
using Toystore.Tasks;
using static Toystore.Commands.StoreCommand;

namespace Toystore.Commands;

/// <summary>
/// Commands for strings. Those that only write, or only read, go to any owner. Those that make a new value from the current one go to one
/// owner.
/// </summary>
internal static class StringCommands
{
    private static readonly Update.Add AddOne = new(1);

    public static IEnumerable<StoreCommand> All =>
        [
            ReadsAnywhere("get", 2, GetAsync),
            ReadsAnywhere("strlen", 2, LengthAsync),
            ReadsAnywhere("getrange", 4, RangeAsync),
            ReadsAnywhere("substr", 4, RangeAsync),
            ReadsEach("mget", GetManyAsync),
            WritesAnywhere("set", -3, SetStringCommand.RunAsync) with
            {
                MayGrow = true,
                IsPlain = SetStringCommand.IsPlain,
                NeedsLeader = SetStringCommand.Compares,
                IsAtomic = static request => !SetStringCommand.IsPlain(request),
            },
            WritesAnywhere("setnx", 3, SetIfAbsentAsync).Announces("set").Grows(),
            WritesPlainly("setex", 4, SetExpiringAsync).Announces("set").Grows(),
            WritesPlainly("psetex", 4, SetExpiringAsync).Announces("set").Grows(),
            WritesAnywhere("getset", 3, SwapAsync).Announces("set").Grows(),
            WritesAnywhere("getdel", 2, TakeAsync).Announces("del"),
            WritesAnywhere("getex", -2, GetAndExpireAsync).Announces(EventRule.Expiry),
            WritesAnywhere("append", 3, AppendAsync).Grows(),
            WritesAnywhere("setrange", 4, OverwriteAsync) with
            {
                MayGrow = true,
                PadsTo = static request => request.TryInteger(2, out var offset) ? offset : 0,
            },
            WritesPlainly("mset", -3, SetManyAsync) with
            {
                Events = EventRule.Named("set"),
                MayGrow = true,
                KeyLast = -1,
                KeyStep = 2,
                TreatsKeysApart = true,
            },
            WritesAnywhere("msetnx", -3, SetManyIfAbsentAsync) with
            {
                Events = EventRule.Named("set"),
                MayGrow = true,
                IsAtomicAcrossSlots = true,
                KeyLast = -1,
                KeyStep = 2,
            },
            WritesAnywhere("incr", 2, (keys, request) => AddAsync(keys, request, 1)).Announces("incrby").Grows(),
            WritesAnywhere("decr", 2, (keys, request) => AddAsync(keys, request, -1)).Announces("incrby").Grows(),
            WritesAnywhere("incrby", 3, (keys, request) =>
                    request.TryInteger(2, out var by) ? AddAsync(keys, request, by) : Now(Errors.NotAnInteger)
                )
                .Grows(),
            WritesAnywhere("decrby", 3, (keys, request) => !request.TryInteger(2, out var by) ? Now(Errors.NotAnInteger)
                    : by == long.MinValue ? Now(new Reply.Error("ERR decrement would overflow"))
                    : AddAsync(keys, request, -by))
                .Announces("incrby")
                .Grows(),
            WritesAnywhere("incrbyfloat", 3, AddFractionAsync).Grows(),
        ];

    private static ValueTask<Reply> Now(Reply reply) => new(reply);

    private static Reply Shown(Value? value) => value is { } there ? new Reply.Bulk(there.Bytes) : Reply.Null.Instance;

    // The store may keep a value after the request is gone.
    private static Value Taken(Words request, int index, DateTimeOffset? expires = null) => new(request.Take(index), null, expires);

    [AsyncMethodBuilder(typeof(PooledBuilder<>))]
    private static async ValueTask<Reply> GetAsync(IKeys keys, Words request)
    {
        if (!request.TryKey(1, out var key))
        {
            return request[1].Length == 0 ? Reply.Null.Instance : Errors.BadKey;
        }

        var (value, problem) = await keys.GetAsync(key, request.HasReplyRoom);
        return problem ?? Shown(value);
    }

    private static async ValueTask<Reply> LengthAsync(IKeys keys, Words request)
    {
        if (!request.TryKey(1, out var key))
        {
            return Errors.BadKey;
        }

        var (value, problem) = await keys.GetAsync(key);
        return problem ?? new Reply.Integer(value?.Bytes.Length ?? 0);
    }

    private static async ValueTask<Reply> RangeAsync(IKeys keys, Words request)
    {
        if (!request.TryInteger(2, out var first) || !request.TryInteger(3, out var last))
        {
            return Errors.NotAnInteger;
        }

        if (!request.TryKey(1, out var key))
        {
            return Errors.BadKey;
        }

        var (value, problem) = await keys.GetAsync(key);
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

    private static ValueTask<Reply> GetManyAsync(IKeys keys, Words request) => new OrderedReads(request.Count - 1, async i =>
        {
            var reply = await GetOneAsync(keys, request, i + 1);
            return reply == Errors.WrongType ? Reply.Null.Instance : reply;
        }).ReplyAsync();

    private static async ValueTask<Reply> GetOneAsync(IKeys keys, Words request, int index)
    {
        if (!request.TryKey(index, out var key))
        {
            return Reply.Null.Instance;
        }

        var (value, problem) = await keys.GetAsync(key);
        return problem ?? Shown(value);
    }

    private static async ValueTask<Reply> SetIfAbsentAsync(IKeys keys, Words request)
    {
        if (!request.TryKey(1, out var key))
        {
            return Errors.BadKey;
        }

        var (result, problem) = await keys.UpdateAsync(key, new Update.Swap(Taken(request, 2)), new Precondition.Absent());
        return problem ?? Reply.Of(result is not null);
    }

    private static async ValueTask<Reply> SetExpiringAsync(IKeys keys, Words request)
    {
        if (Expiry.MomentOfSetEx(request, keys.Now, out var problem) is not { } moment)
        {
            return problem!;
        }

        return request.TryKey(1, out var key) ? await keys.SetAsync(key, Taken(request, 3, moment)) ?? Reply.Ok : Errors.BadKey;
    }

    private static ValueTask<Reply> SwapAsync(IKeys keys, Words request) =>
        UpdateAsync(keys, request, new Update.Swap(Taken(request, 2)), ValueOf);

    private static ValueTask<Reply> TakeAsync(IKeys keys, Words request) => UpdateAsync(keys, request, new Update.Swap(null), ValueOf);

    private static async ValueTask<Reply> GetAndExpireAsync(IKeys keys, Words request)
    {
        if (request.Count == 2)
        {
            return await GetAsync(keys, request);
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
        var moment = isMoment ? Expiry.Moment(request, 2, keys.Now, "getex", out wrong) : null;
        if (wrong is not null)
        {
            return await GetAsync(keys, request) is var found and not Reply.Bulk ? found : wrong;
        }

        var (result, problem) = await keys.UpdateAsync(key, new Update.Expire(moment));
        return problem ?? Shown(result!.Value);
    }

    private static ValueTask<Reply> AppendAsync(IKeys keys, Words request) =>
        UpdateAsync(keys, request, new Update.Append(request[2].ToArray()), static result => new Reply.Integer(result.Length));

    private static async ValueTask<Reply> OverwriteAsync(IKeys keys, Words request)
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

        if (request[3].Length > 0 && offset > keys.ValueBytesMax - request[3].Length)
        {
            return Errors.TooLong;
        }

        var (result, problem) = await keys.UpdateAsync(
            key,
            new Update.Overwrite((int)Math.Min(offset, int.MaxValue), request[3].ToArray())
        );
        return problem ?? new Reply.Integer(result!.Length);
    }

    private static async ValueTask<Reply> SetManyAsync(IKeys keys, Words request)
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
        return Errors.OfSeveral(
            await keys.EachAsync(writes.Length, async i => await keys.SetAsync(writes[i].Key, writes[i].Value) ?? Reply.Ok)
        ) ?? Reply.Ok;
    }

    // Only a leader makes this atomic. Elsewhere, another client may write one of the keys between the reads and the writes.
    private static async ValueTask<Reply> SetManyIfAbsentAsync(IKeys keys, Words request)
    {
        if (request.Count % 2 == 0)
        {
            return Errors.Arity("msetnx");
        }

        for (var index = 1; index < request.Count; index += 2)
        {
            if (await GetOneAsync(keys, request, index) is var found and not Reply.Null)
            {
                return found is Reply.Error && found != Errors.WrongType ? found : Reply.Zero;
            }
        }

        return await SetManyAsync(keys, request) is Reply.Error problem ? problem : Reply.One;
    }

    private static ValueTask<Reply> AddAsync(IKeys keys, Words request, long amount) =>
        UpdateAsync(keys, request, amount == 1 ? AddOne : new Update.Add(amount), SumOf);

    private static Reply SumOf(UpdateResult result) =>
        Arguments.TryInteger(result.Value!.Value.Bytes.Span, out var sum) ? new Reply.Integer(sum) : Errors.NotAnInteger;

    private static ValueTask<Reply> AddFractionAsync(IKeys keys, Words request) =>
        request.TryFraction(2, out var amount)
            ? UpdateAsync(keys, request, new Update.AddFraction(amount), ValueOf)
            : Now(request.Text(2).TrimStart('+', '-').ToUpperInvariant() is "INF" or "INFINITY" ? Errors.NotFinite : Errors.NotAFloat);

    // Applies an update without a condition to the request's key.
    private static async ValueTask<Reply> UpdateAsync(IKeys keys, Words request, Update update, Func<UpdateResult, Reply> replyOf)
    {
        if (!request.TryKey(1, out var key))
        {
            return Errors.BadKey;
        }

        var (result, problem) = await keys.UpdateAsync(key, update);
        return problem ?? replyOf(result!);
    }

    private static Reply ValueOf(UpdateResult result) => Shown(result.Value);
}
