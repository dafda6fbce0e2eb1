namespace Toystore.Queues;

/// <content>
/// The scripts of restores and imports. Their keys are those of <see cref="QueuePart"/>, and then the signal. They leave alone the keys of
/// other types, which another program may keep under these names.
/// </content>
internal static partial class QueueScripts
{
    /// <summary>Returns 1 if the queue has any part, or the signal that a cancelled job leaves. Arguments: the type of each part.</summary>
    public const string Find = """
        for part, kind in ipairs(ARGV) do
          if redis.call('TYPE', KEYS[part]).ok == kind then return 1 end
        end
        return redis.call('TYPE', KEYS[#KEYS]).ok == 'list' and 1 or 0
        """;

    /// <summary>Deletes all parts. Arguments: the type of each.</summary>
    public const string DeleteQueue = """
        for part, kind in ipairs(ARGV) do
          if redis.call('TYPE', KEYS[part]).ok == kind then redis.call('DEL', KEYS[part]) end
        end
        return 1
        """;

    /// <summary>
    /// Adds the jobs whose ids are unknown, and the other elements that the queue lacks. Arguments for each element: the number and type
    /// of its key, its name, its value or score, and the expiries of the key and the element, or 0. All elements of a job come in one call.
    /// </summary>
    /// <remarks>
    /// An export is no snapshot, so it can miss a job that moves from one sorted set to another. Such a job becomes due now.
    /// </remarks>
    public const string Merge = $$"""
        local jobs, states, waiting, leased, dead = unpack(KEYS)
        local partsOfJob, completed, index, signal = 7, KEYS[8], KEYS[16], KEYS[17]
        {{Time}}
        local function isKnown(id)
          return redis.pcall('HEXISTS', jobs, id) == 1 or (tonumber(redis.pcall('ZSCORE', completed, id) or 0) or 0) > now
        end
        local function add(key, kind, name, value, keyExpiry, expiry)
          local isFirst = keyExpiry ~= '0' and call('EXISTS', key) == 0
          if kind == 'zset' then
            call('ZADD', key, 'GT', value, name)
          elseif call('HSETNX', key, name, value) == 1 and expiry ~= '0' then
            call('HPEXPIREAT', key, expiry, 'FIELDS', 1, name)
          end
          if isFirst then
            call('PEXPIREAT', key, keyExpiry)
          elseif keyExpiry ~= '0' then
            call('PEXPIREAT', key, keyExpiry, 'GT')
          end
        end
        local keysOf, ids = {}, {}
        for i = 1, #ARGV, 6 do
          local part, name = tonumber(ARGV[i]), ARGV[i + 2]
          if part <= partsOfJob and keysOf[name] == nil then
            keysOf[name] = not isKnown(name) and {}
            table.insert(ids, name)
          end
          if part > partsOfJob or keysOf[name] then add(KEYS[part], unpack(ARGV, i + 1, i + 5)) end
          if part <= partsOfJob and keysOf[name] then keysOf[name][KEYS[part]] = true end
        end
        local hasJobs = false
        for _, id in ipairs(ids) do
          local has = keysOf[id]
          if has and has[jobs] and has[states] then
            hasJobs = true
            if not (has[waiting] or has[leased] or has[dead]) then call('ZADD', waiting, now, id) end
          end
        end
        if hasJobs then
          call('DEL', index)
          if call('EXISTS', signal) == 0 then call('RPUSH', signal, 1) end
        end
        return 1
        """;
}
