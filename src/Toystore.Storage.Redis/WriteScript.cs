using System.Globalization;
using StackExchange.Redis;

namespace Toystore.Storage.Redis;

/// <summary>
/// One step of a store's writer in Redis. It makes all of its changes or none, and only if the step before it is still the last one there.
/// Redis runs scripts one at a time, and logs each as one transaction.
/// </summary>
/// <remarks>
/// The key <c>writer</c> names the last step: its writer and its number. Each step names those that it may follow, and takes their place.
/// So a delayed step (from an abandoned connection, or a server that hung) is refused once another one has taken its place. The same holds
/// for a process whose store another one has opened since, and for every step after the server has lost one. A transaction of MULTI and
/// EXEC would need WATCH and another round trip for that.
/// <para>The key also has the number of places (<see cref="WriterMark"/>), because a server that evicts some when its memory is full
/// reports it to nobody.</para>
/// </remarks>
internal sealed class WriteScript
{
    /// <summary>
    /// The text of the script. It applies the changes that the methods below have collected, and returns the step that is now the last.
    /// </summary>
    public const string Text = """
        local last, places = string.match(redis.call('GET', KEYS[1]) or '', '^([^|]*)|?(%d*)')
        places = tonumber(places)
        if ARGV[2] ~= 'opens' and last ~= ARGV[4] and last ~= ARGV[5] and last ~= ARGV[6] then
          return last
        end
        if ARGV[1] == 'reserve' then
          redis.call('DEL', KEYS[1]) -- what follows a removal is not refused for want of memory
        end
        redis.call('SET', KEYS[1], ARGV[3])
        local i = 8
        while ARGV[i] do
          local place = KEYS[tonumber(ARGV[i + 1])]
          if ARGV[i] == 'put' then
            local isNew = redis.call('EXISTS', place) == 0
            redis.call('HSET', place, ARGV[i + 2], ARGV[i + 3])
            places = places and isNew and places + 1 or places
            i = i + 4
          elseif ARGV[i] == 'delete' then
            local isGone = redis.call('HDEL', place, ARGV[i + 2]) == 1 and redis.call('EXISTS', place) == 0
            places = places and isGone and places - 1 or places
            i = i + 3
          elseif ARGV[i] == 'drop' then
            local gone = redis.call('UNLINK', place)
            places = places and places - gone
            i = i + 2
          else
            places = tonumber(ARGV[i + 1])
            i = i + 2
          end
        end
        redis.call('SET', KEYS[1], ARGV[3] .. '|' .. (places or '') .. '|' .. ARGV[7])
        return ARGV[3]
        """;

    private readonly PlaceNames _names;
    private readonly Dictionary<StorePlace, int> _numbers = [];
    private readonly List<RedisKey> _keys;
    private readonly List<RedisValue> _words;

    /// <summary>
    /// Creates a step that may follow any of up to three others, or any step at all if it <paramref name="opens"/> the store. With
    /// <paramref name="mayUseReserve"/>, it is allowed even when Redis has no memory left.
    /// </summary>
    public WriteScript(PlaceNames names, bool mayUseReserve, bool opens, string step, string marks, string[] after)
    {
        _names = names;
        _keys = [names.Writer];
        _words = [mayUseReserve ? "reserve" : "", opens ? "opens" : "", step, after[0], after[^1], after[after.Length / 2], marks];
        Step = step;
    }

    /// <summary>The name of the step in Redis.</summary>
    public string Step { get; }

    /// <summary>The names of all keys that the script touches.</summary>
    public RedisKey[] Keys => [.. _keys];

    /// <summary>The arguments of the script.</summary>
    public RedisValue[] Words => [.. _words];

    /// <summary>Adds a change that writes a record.</summary>
    public void Put(in StoreKey key, ReadOnlyMemory<byte> bytes) => _words.AddRange(["put", Number(key.Place), key.Key.Memory, bytes]);

    /// <summary>Adds a change that removes a record.</summary>
    public void Delete(in StoreKey key) => _words.AddRange(["delete", Number(key.Place), key.Key.Memory]);

    /// <summary>Adds a change that removes all records of a place.</summary>
    public void Drop(in StorePlace place) => _words.AddRange(["drop", Number(place)]);

    /// <summary>Adds a change that sets the number of places.</summary>
    public void Count(int places) => _words.AddRange(["count", places.ToString(CultureInfo.InvariantCulture)]);

    private RedisValue Number(in StorePlace place)
    {
        if (!_numbers.TryGetValue(place, out var number))
        {
            _keys.Add(_names.Of(place));
            number = _keys.Count;
            _numbers.Add(place, number);
        }

        return number.ToString(CultureInfo.InvariantCulture);
    }
}
