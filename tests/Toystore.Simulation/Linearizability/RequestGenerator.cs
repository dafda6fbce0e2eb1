using System.Globalization;

namespace Toystore.Simulation.Linearizability;

/// <summary>
/// Draws requests for a few keys. Most commands are from a random selection for one type, so that the same ones meet often, and few end as
/// <c>WRONGTYPE</c>. The rest are of any type.
/// </summary>
internal sealed class RequestGenerator
{
    // k is a key, j another key, m one of two members, v a unique number, and t a time to live.
    private static readonly Family AnyType = new(
        Atomic: ["RENAME k j"],
        Others: ["DEL k", "DEL k", "DEL k j", "EXISTS k", "EXISTS k j", "TYPE k", "EXPIRE k 100000000", "PEXPIRE k t", "PERSIST k"]
    );

    // The first two of each type's other commands create a key, and read all of it.
    private static readonly Family[] Types =
    [
        new(
            Atomic: ["INCR k", "APPEND k 7", "SET k v NX", "SET k v XX", "GETSET k v", "GETDEL k", "MSETNX k v j v"],
            Others: ["SET k v", "GET k", "SET k v PX t", "MSET k v j v", "MGET k j"]
        ),
        new(Atomic: ["HINCRBY k m 1", "HSETNX k m v"], Others: ["HSET k m v", "HGETALL k", "HDEL k m", "HGET k m"]),
        new(Atomic: ["SMOVE k j m"], Others: ["SADD k m", "SMEMBERS k", "SREM k m", "SISMEMBER k m", "SCARD k"]),
        new(Atomic: ["ZPOPMIN k", "ZINCRBY k 1 m"], Others: ["ZADD k v m", "ZRANGE k 0 -1 WITHSCORES", "ZREM k m"]),
        new(
            Atomic: ["LPOP k", "RPOP k", "RPOPLPUSH k j"],
            Others: ["RPUSH k v", "LRANGE k 0 -1", "LPUSH k v", "LLEN k", "BLPOP k 0.02", "BLPOP k j 0.02"]
        ),
        new(
            Atomic: ["XGROUP CREATE k g 0 MKSTREAM", "XREADGROUP GROUP g c STREAMS k >", "XREADGROUP GROUP g d STREAMS k >"],
            Others: ["XADD k * f v", "XRANGE k - +", "XLEN k"]
        ),
    ];

    private static readonly string[] All = [.. Types.Append(AnyType).SelectMany(static family => family.All)];
    private static readonly string[] Atomic = [.. Types.Append(AnyType).SelectMany(static family => family.Atomic)];

    private readonly RequestMix _mix;
    private readonly string[] _keys;
    private readonly Random _random;
    private readonly string[] _selection;
    private int _values;

    public RequestGenerator(RequestMix mix, string name, Random random)
    {
        _mix = mix;
        _keys = [.. mix.Tags.Select((tag, index) => $"{{{tag}}}{name}{(char)('a' + index)}")];
        _random = random;
        var type = random.Next(2) == 0 ? Types[0] : Pick(Types); // strings have the most paths
        var basics = Enumerable.Repeat(type.Others[..2], random.Next(1, 4)).SelectMany(static pair => pair);
        _selection = [.. basics, .. type.All.Where(_ => random.Next(3) > 0), .. AnyType.All.Where(_ => random.Next(3) == 0)];
    }

    public IReadOnlyList<string> Keys => _keys;

    /// <summary>Returns the requests that a client sends together. A write through <c>IToystore</c> is always alone.</summary>
    public IReadOnlyList<Request> NextPipeline()
    {
        var key = Pick(_keys);
        var create = _selection[0];
        var read = _selection[1];
        return _random.Next(12) switch
        {
            0 when !_mix.IsAtomicOnly => [new(RequestForm.Store, [Fill(create == "SET k v" ? Pick([create, "DEL k"]) : "DEL k", key)])],
            1 when !_mix.IsAtomicOnly =>
            [
                new(RequestForm.Command, [Fill("WATCH k", key)]),
                new(RequestForm.Command, [Fill(read, key)]),
                new(RequestForm.Transaction, [Fill(read, key), Fill(Pick(_selection), Pick(_keys))], Watched: key),
            ],
            _ => [.. Enumerable.Range(0, _random.Next(1, _mix.PipelineMax + 1)).Select(_ => Next())],
        };
    }

    /// <summary>Returns a single command that reads a key, or writes it without a condition.</summary>
    public Request NextBasic(bool mayWrite) =>
        new(RequestForm.Command, [Fill(mayWrite ? Pick(_selection[..2]) : _selection[1], Pick(_keys))]);

    /// <summary>Returns requests that show the contents of all keys, whatever their types, and then whether they have an expiry.</summary>
    public IEnumerable<Request> Audit()
    {
        foreach (var key in _keys)
        {
            if (!_mix.IsAtomicOnly)
            {
                yield return Request.Parse($"GET {key}");
            }

            yield return new Request(RequestForm.Script, [.. Types.Select(type => Fill(type.Others[1], key)), Fill("PERSIST k", key)]);
        }
    }

    private Request Next()
    {
        var form = _random.Next(10) switch
        {
            0 => RequestForm.Transaction,
            1 => RequestForm.Script,
            _ => RequestForm.Command,
        };
        var count = form == RequestForm.Command ? 1 : _random.Next(2, 5);
        var templates = Enumerable.Range(0, count).Select(_ => Pick(_random.Next(12) == 0 ? All : _selection)).ToList();
        if (_mix.IsAtomicOnly && !templates.Intersect(Atomic).Any())
        {
            form = RequestForm.Script;
        }

        if (form == RequestForm.Script)
        {
            // Redis 7.0 allows no blocking command in a script.
            templates = templates.ConvertAll(static template =>
                template.StartsWith("BLPOP", StringComparison.Ordinal) ? "LPOP k" : template
            );
        }

        return new Request(form, templates.ConvertAll(template => Fill(template, Pick(_keys))));
    }

    /// <summary>Returns the part of a key that chooses its slot.</summary>
    public static string TagOf(string key) => key.Split('{', '}') is [_, var tag, _] ? tag : key;

    private RedisCommand Fill(string template, string key)
    {
        var maySpanSlots = !_mix.KeepsToSlots || Atomic.Contains(template);
        var others = Array.FindAll(_keys, other => other != key && (maySpanSlots || TagOf(other) == TagOf(key)));
        return new RedisCommand(Array.ConvertAll(template.Split(' '), WordFor));

        string WordFor(string word) =>
            word switch
            {
                "k" => key,
                "j" => others.Length == 0 ? key : Pick(others),
                "m" => Pick(["x", "y"]),
                "v" => (++_values * 100).ToString(CultureInfo.InvariantCulture),
                "t" when _mix.TimeToLiveMax is { } most => _random
                    .Next(2, (int)most.TotalMilliseconds)
                    .ToString(CultureInfo.InvariantCulture),
                "t" => "100000000000",
                _ => word,
            };
    }

    private T Pick<T>(T[] choices) => choices[_random.Next(choices.Length)];

    private sealed record Family(string[] Atomic, string[] Others)
    {
        public IEnumerable<string> All => Atomic.Concat(Others);
    }
}
