using System.Globalization;
using Keyspace = System.Collections.Immutable.ImmutableSortedDictionary<string, Toystore.Simulation.Linearizability.KeyState>;

namespace Toystore.Simulation.Linearizability;

/// <summary>
/// One Redis server that runs one request at a time. It shares no code with the product, so that it does not share its bugs. It knows only
/// the commands of <see cref="RequestGenerator"/>, and throws at any other.
/// <para>A <c>WATCH</c> is kept among the keys, under the name of its pipeline. Only a write that changes the key must trigger it.</para>
/// </summary>
internal sealed class RedisModel
{
    private const string Watch = "watch";

    private static readonly KeyState Triggered = new("triggered");
    private static readonly Answer WrongType = Answer.Error("WRONGTYPE");
    private static readonly Answer Error = Answer.Error("ERR");

    private readonly Call _call;
    private Keyspace _keys;

    private RedisModel(Keyspace keys, Call call)
    {
        _keys = keys;
        _call = call;
    }

    public static Keyspace Empty { get; } = Keyspace.Empty.WithComparers(StringComparer.Ordinal);

    private string WatchName => string.Create(CultureInfo.InvariantCulture, $"{_call.Connection} at {_call.Sent.TotalMilliseconds}");

    /// <summary>
    /// Returns the possible results of a call that takes effect by the time <paramref name="latest"/>. There are several if one of its keys
    /// may or may not have expired.
    /// </summary>
    public static IEnumerable<(Answer Answer, Keyspace Keys)> Run(Keyspace keys, Call call, TimeSpan latest)
    {
        List<Keyspace> starts = [keys];
        foreach (var key in call.Request.Keys)
        {
            if (keys.GetValueOrDefault(key)?.Expiry is { } expiry && expiry.Earliest <= latest)
            {
                var expired = starts.ConvertAll(start => start.Remove(key));
                starts = expiry.Latest < call.Sent ? expired : [.. starts, .. expired];
            }
        }

        foreach (var start in starts)
        {
            foreach (var request in VariantsOf(call.Request))
            {
                var model = new RedisModel(start, call);
                model.TriggerWatches(before: keys);
                var answer = model.Run(request);
                model.TriggerWatches(before: start);
                yield return (answer, model._keys);
            }
        }
    }

    // A pop that has waited takes from the list that was filled first, which need not be the first that it names.
    private static Request[] VariantsOf(Request request) =>
        request is { Form: RequestForm.Command, Commands: [{ Words: ["BLPOP", var first, var second, var timeout] }] }
            ? [request, Request.Parse($"BLPOP {second} {first} {timeout}")]
            : [request];

    private static long Number(string text) => long.Parse(text, CultureInfo.InvariantCulture);

    private static string Sum(string? number, string amount) =>
        (Number(number ?? "0") + Number(amount)).ToString(CultureInfo.InvariantCulture);

    private static Answer Pairs(IEnumerable<KeyValuePair<string, string>> members) =>
        Answer.Array(members.SelectMany(static member => new[] { Answer.Bulk(member.Key), Answer.Bulk(member.Value) }));

    private static IEnumerable<KeyValuePair<string, string>> ByScore(KeyState set) =>
        set.Members.OrderBy(static member => Number(member.Value));

    private Answer Run(Request request)
    {
        if (request.Watched is not null)
        {
            var watch = Find(WatchName);
            Delete(WatchName);
            if (watch == Triggered)
            {
                return Answer.Nil;
            }
        }

        var answers = request.Commands.Select(command => Run(command.Words)).ToList();
        return request.Form switch
        {
            RequestForm.Command => answers[0],
            RequestForm.Store => Answer.Ok,
            _ => Answer.Array(answers),
        };
    }

    private Answer BeginWatch(string key)
    {
        _keys = _keys.SetItem(WatchName, new KeyState(Watch) { Value = key });
        return Answer.Ok;
    }

    private void TriggerWatches(Keyspace before)
    {
        foreach (var (name, state) in _keys)
        {
            if (state is { Type: Watch, Value: { } key } && Contents(before.GetValueOrDefault(key)) != Contents(Find(key)))
            {
                _keys = _keys.SetItem(name, Triggered);
            }
        }

        // Redis ignores consumer groups here. Two expiries may be the same moment, although their windows differ.
        static (string?, bool) Contents(KeyState? key) =>
            key is null ? default : ((key with { Delivered = null, Expiry = null }).ToString(), key.Expiry is null);
    }

    private Answer Run(string[] words) =>
        words switch
        {
            ["WATCH", var key] => BeginWatch(key),
            ["DEL", .. var keys] => Answer.Integer(keys.Count(Delete)),
            ["EXISTS", .. var keys] => Answer.Integer(keys.Count(_keys.ContainsKey)),
            ["TYPE", var key] => new Answer(Find(key)?.Type ?? "none"),
            ["EXPIRE", var key, var seconds] => Expire(key, ExpiryWindow.Of(_call, TimeSpan.FromSeconds(Number(seconds)))),
            ["PEXPIRE", var key, var milliseconds] => Expire(key, After(milliseconds)),
            ["PERSIST", var key] => Find(key)?.Expiry is null ? Answer.Flag(false) : Expire(key, expiry: null),
            ["RENAME", var from, var to] => Rename(from, to),
            ["SET", var key, var value] => Set(key, value),
            ["SET", var key, var value, "PX", var milliseconds] => Set(key, value, After(milliseconds)),
            ["SET", var key, var value, "NX"] => Find(key) is null ? Set(key, value) : Answer.Nil,
            ["SET", var key, var value, "XX"] => Find(key) is null ? Answer.Nil : Set(key, value),
            ["MGET", .. var keys] => Answer.Array(keys.Select(key => Answer.Bulk(Find(key)?.Value))),
            ["MSET", .. var pairs] => SetAll(pairs, Answer.Ok),
            ["MSETNX", .. var pairs] when pairs.Chunk(2).Any(pair => _keys.ContainsKey(pair[0])) => Answer.Flag(false),
            ["MSETNX", .. var pairs] => SetAll(pairs, Answer.Flag(true)),
            ["SMOVE", var from, var to, var member] => MoveMember(from, to, member),
            ["RPOPLPUSH", var from, var to] => MoveItem(from, to),
            ["BLPOP", .. var keys, _] => PopFirst(keys),
            ["XADD" or "XLEN" or "XRANGE" or "XGROUP" or "XREADGROUP", ..] => RunOn("stream", words, OnStream),
            ["GET" or "GETSET" or "GETDEL" or "INCR" or "APPEND", ..] => RunOn("string", words, OnString),
            ["HSET" or "HSETNX" or "HDEL" or "HINCRBY" or "HGET" or "HGETALL", ..] => RunOn("hash", words, OnMembers),
            ["SADD" or "SREM" or "SISMEMBER" or "SMEMBERS" or "SCARD", ..] => RunOn("set", words, OnMembers),
            ["ZADD" or "ZREM" or "ZINCRBY" or "ZPOPMIN" or "ZRANGE", ..] => RunOn("zset", words, OnMembers),
            ["LPUSH" or "RPUSH" or "LPOP" or "RPOP" or "LRANGE" or "LLEN", ..] => RunOn("list", words, OnList),
            _ => throw NotModelled(words),
        };

    private Answer RunOn(string type, string[] words, Func<KeyState, string[], (Answer, KeyState)> run)
    {
        var key = new RedisCommand(words).Keys.Single();
        if (HasOtherType(key, type))
        {
            return WrongType;
        }

        var (answer, after) = run(Find(key) ?? new KeyState(type), words);
        _keys = after.IsEmpty ? _keys.Remove(key) : _keys.SetItem(key, after);
        return answer;
    }

    private static (Answer, KeyState) OnString(KeyState key, string[] words) =>
        words switch
        {
            ["GET", _] => (Answer.Bulk(key.Value), key),
            ["GETSET", _, var value] => (Answer.Bulk(key.Value), key with { Value = value, Expiry = null }),
            ["GETDEL", _] => (Answer.Bulk(key.Value), key with { Value = null }),
            ["APPEND", _, var tail] => (Answer.Integer((key.Value + tail).Length), key with { Value = key.Value + tail }),
            ["INCR", _] when !long.TryParse(key.Value ?? "0", CultureInfo.InvariantCulture, out _) => (Error, key),
            ["INCR", _] => (new Answer(Sum(key.Value, "1")), key with { Value = Sum(key.Value, "1") }),
            _ => throw NotModelled(words),
        };

    private static (Answer, KeyState) OnMembers(KeyState key, string[] words)
    {
        var members = key.Members;
        return words switch
        {
            ["HSETNX", _, var field, _] when members.ContainsKey(field) => (Answer.Flag(false), key),
            ["HSET" or "HSETNX", _, var field, var value] => Add(field, value),
            ["SADD", _, var member] => Add(member, ""),
            ["ZADD", _, var score, var member] => Add(member, score),
            ["HDEL" or "SREM" or "ZREM", _, var member] => (Answer.Flag(members.ContainsKey(member)), Without(member)),
            ["HINCRBY", _, var field, var amount] => Increase(field, amount, static sum => new Answer(sum)),
            ["ZINCRBY", _, var amount, var member] => Increase(member, amount, Answer.Bulk),
            ["ZPOPMIN", _] => (Pairs(ByScore(key).Take(1)), members.IsEmpty ? key : Without(ByScore(key).First().Key)),
            ["HGET", _, var field] => (Answer.Bulk(members.GetValueOrDefault(field)), key),
            ["HGETALL", _] => (Pairs(members), key),
            ["SISMEMBER", _, var member] => (Answer.Flag(members.ContainsKey(member)), key),
            ["SMEMBERS", _] => (Answer.Array(members.Keys.Select(Answer.Bulk)), key),
            ["SCARD", _] => (Answer.Integer(members.Count), key),
            ["ZRANGE", _, "0", "-1", "WITHSCORES"] => (Pairs(ByScore(key)), key),
            _ => throw NotModelled(words),
        };

        KeyState With(string member, string value) => key with { Members = members.SetItem(member, value) };

        KeyState Without(string member) => key with { Members = members.Remove(member) };

        (Answer, KeyState) Add(string member, string value) => (Answer.Flag(!members.ContainsKey(member)), With(member, value));

        (Answer, KeyState) Increase(string member, string amount, Func<string, Answer> answer)
        {
            var sum = Sum(members.GetValueOrDefault(member), amount);
            return (answer(sum), With(member, sum));
        }
    }

    private static (Answer, KeyState) OnList(KeyState key, string[] words) =>
        words switch
        {
            ["LPUSH", _, var item] => (Answer.Integer(key.Items.Count + 1), key with { Items = key.Items.Insert(0, item) }),
            ["RPUSH", _, var item] => (Answer.Integer(key.Items.Count + 1), key with { Items = key.Items.Add(item) }),
            ["LPOP" or "RPOP", _] when key.IsEmpty => (Answer.Nil, key),
            ["LPOP", _] => (Answer.Bulk(key.Items[0]), key with { Items = key.Items.RemoveAt(0) }),
            ["RPOP", _] => (Answer.Bulk(key.Items[^1]), key with { Items = key.Items.RemoveAt(key.Items.Count - 1) }),
            ["LRANGE", _, "0", "-1"] => (Answer.Array(key.Items.Select(Answer.Bulk)), key),
            ["LLEN", _] => (Answer.Integer(key.Items.Count), key),
            _ => throw NotModelled(words),
        };

    private static (Answer, KeyState) OnStream(KeyState key, string[] words)
    {
        return words switch
        {
            ["XADD", _, "*", "f", var value] => (Answer.EntryId, key with { Items = key.Items.Add(value) }),
            ["XLEN", _] => (Answer.Integer(key.Items.Count), key),
            ["XRANGE", _, "-", "+"] => (Entries(key.Items), key),
            ["XGROUP", "CREATE", ..] when key.Delivered is not null => (Answer.Error("BUSYGROUP"), key),
            ["XGROUP", "CREATE", _, "g", "0", "MKSTREAM"] => (Answer.Ok, key with { Delivered = 0 }),
            ["XREADGROUP", ..] when key.Delivered is null => (Answer.Error("NOGROUP"), key),
            ["XREADGROUP", ..] when key.Delivered == key.Items.Count => (Answer.Nil, key),
            ["XREADGROUP", "GROUP", "g", _, "STREAMS", var name, ">"] => (
                Answer.Array([Answer.Array([Answer.Bulk(name), Entries(key.Items.Skip(key.Delivered ?? 0))])]),
                key with
                {
                    Delivered = key.Items.Count,
                }
            ),
            _ => throw NotModelled(words),
        };

        static Answer Entries(IEnumerable<string> values) =>
            Answer.Array(values.Select(static value => Answer.Array([Answer.EntryId, Pairs([new("f", value)])])));
    }

    private static NotSupportedException NotModelled(string[] words) => new($"The model does not know {string.Join(' ', words)}.");

    private KeyState? Find(string key) => _keys.GetValueOrDefault(key);

    private bool HasOtherType(string key, string type) => Find(key) is { } found && found.Type != type;

    private ExpiryWindow After(string milliseconds) => ExpiryWindow.Of(_call, TimeSpan.FromMilliseconds(Number(milliseconds)));

    private bool Delete(string key)
    {
        var existed = _keys.ContainsKey(key);
        _keys = _keys.Remove(key);
        return existed;
    }

    private Answer Set(string key, string value, ExpiryWindow? expiry = null)
    {
        _keys = _keys.SetItem(key, new KeyState("string") { Value = value, Expiry = expiry });
        return Answer.Ok;
    }

    private Answer SetAll(string[] pairs, Answer answer)
    {
        foreach (var pair in pairs.Chunk(2))
        {
            Set(pair[0], pair[1]);
        }

        return answer;
    }

    private Answer Expire(string key, ExpiryWindow? expiry)
    {
        if (Find(key) is not { } found)
        {
            return Answer.Flag(false);
        }

        _keys = _keys.SetItem(key, found with { Expiry = expiry });
        return Answer.Flag(true);
    }

    private Answer Rename(string from, string to)
    {
        if (Find(from) is not { } found)
        {
            return Error;
        }

        _keys = _keys.Remove(from).SetItem(to, found);
        return Answer.Ok;
    }

    private Answer MoveMember(string from, string to, string member)
    {
        if (Find(from) is not { } source)
        {
            return Answer.Flag(false);
        }

        if (HasOtherType(from, "set") || HasOtherType(to, "set"))
        {
            return WrongType;
        }

        var isMember = source.Members.ContainsKey(member);
        if (isMember && from != to)
        {
            Run(["SREM", from, member]);
            Run(["SADD", to, member]);
        }

        return Answer.Flag(isMember);
    }

    // A pop that has waited takes effect when it finds an item. One that times out must have found all its lists empty at some moment.
    private Answer PopFirst(string[] keys) =>
        Array.Find(keys, _keys.ContainsKey) is not { } key ? Answer.Nil
        : HasOtherType(key, "list") ? WrongType
        : Answer.Array([Answer.Bulk(key), Run(["LPOP", key])]);

    private Answer MoveItem(string from, string to)
    {
        if (Find(from) is not { } source)
        {
            return Answer.Nil;
        }

        if (HasOtherType(from, "list") || HasOtherType(to, "list"))
        {
            return WrongType;
        }

        // The push comes first, so that a list of one item keeps its expiry when it is rotated.
        Run(["LPUSH", to, source.Items[^1]]);
        return Run(["RPOP", from]);
    }
}
