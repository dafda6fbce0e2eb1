namespace Toystore.Queues;

/// <summary>
/// The Lua scripts of a work queue. Each is safe to repeat, and does a bounded amount of work. A job is always in exactly one of the sorted
/// sets <c>waiting</c>, <c>leased</c> and <c>dead</c> (<see cref="QueueKeys"/>).
/// </summary>
/// <remarks>
/// Streams were rejected: they have no delays, and <c>XACK</c> does not check who holds an entry.
/// </remarks>
internal static partial class QueueScripts
{
    /// <summary>The beginning of the error for a queue that has no capacity for another job.</summary>
    public const string IsFull = ToystoreException.QueueIsFull;

    /// <summary>
    /// Adds a job, or returns 0 if its id is known. Arguments: id, payload, delay, trace parent and state, capacity, class, stable name,
    /// and a due time that replaces the delay unless it is empty. With a receipt, a repeated call returns 1 if the first one did.
    /// </summary>
    public const string Enqueue = $$"""
        {{Header}}
        {{States}}
        {{Scheduling}}
        local id, receipt = ARGV[1], KEYS[9]
        if receipt and call('EXISTS', receipt) == 1 then return 1 end
        if isKnown(id) then return 0 end
        if call('HLEN', jobs) >= tonumber(ARGV[6]) then
          return redis.error_reply('ERR {{IsFull}} (' .. ARGV[6] .. ' jobs). Add workers, delete dead letters, or raise Capacity.')
        end
        local state = newState(ARGV[7], ARGV[8])
        if ARGV[4] ~= '' then state.traceparent, state.tracestate = ARGV[4], ARGV[5] end
        local isAdded, problem = pcall(function()
          call('HSET', jobs, id, ARGV[2])
          local dueAt = tonumber(ARGV[9])
          schedule(id, state, dueAt and math.max(now, dueAt) or now + ARGV[3], dueAt)
        end)
        if not isAdded then
          problem = type(problem) == 'table' and problem.err or problem
          local size = string.match(problem, '^OOM A collection has to fit into (%d+ MiB)')
          local advice = 'Add workers, delete dead letters, or keep large data out of jobs.'
          return redis.error_reply(size and 'ERR {{IsFull}} (' .. size .. '). ' .. advice or problem)
        end
        noteTime()
        wake()
        if receipt then call('SET', receipt, 1, 'PX', {{ReceiptMilliseconds}}) end
        return 1
        """;

    /// <summary>Returns the numbers of <see cref="WorkQueueCounts"/>.</summary>
    public const string Count = $$"""
        {{Header}}
        {{Counting}}
        return counts()
        """;

    /// <summary>
    /// Returns the highest score of all dead letters, and a page of them. Arguments: a range of scores. Dead letters have unique scores.
    /// </summary>
    public const string ReadDeadLetters = $$"""
        {{WideHeader}}
        {{States}}
        {{Details}}
        local found = call('ZRANGEBYSCORE', dead, ARGV[1], ARGV[2], 'WITHSCORES', 'LIMIT', 0, 100)
        local page, bytes = {}, 0
        for i = 1, #found, 2 do
          local payload, state = call('HGET', jobs, found[i]) or '', stateOf(found[i])
          local score = found[i + 1]
          local problem = errorOf(found[i], state)
          table.insert(page, {found[i], payload, state.attempts, problem, tonumber(score), score, state.type or '', state.name or ''})
          bytes = bytes + #payload
          if bytes >= 1048576 then break end
        end
        return {call('ZRANGE', dead, -1, -1, 'WITHSCORES')[2] or '0', page}
        """;

    /// <summary>Makes a dead letter due again. Argument: its id. Returns 1 if it was there.</summary>
    public const string RetryDeadLetter = $$"""
        {{WideHeader}}
        {{States}}
        {{Scheduling}}
        {{Entries}}
        local source = dead
        {{Take}}
        state.attempts, state.excused = 0, nil
        schedule(id, state, now)
        noteTime()
        wake()
        return 1
        """;

    /// <summary>Deletes a dead letter. Argument: its id. Returns 1 if it was there.</summary>
    public const string DeleteDeadLetter = $$"""
        {{WideHeader}}
        local source = dead
        {{Delete}}
        """;

    /// <summary>Deletes a job that is waiting. Argument: its id. Returns 1 if it was there.</summary>
    public const string Cancel = $$"""
        {{WideHeader}}
        local source = waiting
        {{Delete}}
        """;

    // A receipt has to outlast the retries of its caller (QueueCommands.RetryTime).
    private const string ReceiptMilliseconds = "120000";

    // No node's clock is beyond the horizon, so a later time comes from a clock that has been corrected since.
    private const string Time = $$"""
        local call, time = redis.call, redis.call('TIME')
        local now = time[1] * 1000 + math.floor(time[2] / 1000)
        local horizon = now + {{ClockSteps.SkewMilliseconds}}
        """;

    // Jobs of the same millisecond are a step apart, so that they keep their order.
    private const string Header = $$"""
        local jobs, states, waiting, leased, dead, completed, signal, clock = unpack(KEYS)
        {{Time}}
        local step = 1 / 1024
        """;

    // Producers name only the first eight keys. Those that most calls do not use are not named at all, since a named key costs a read.
    private const string WideHeader = $$"""
        {{Header}}
        local index, control, receipt = unpack(KEYS, 9)
        local prefix = string.sub(jobs, 1, -#'jobs' - 1)
        local types, hosts, errors, failures = prefix .. 'types', prefix .. 'receipt:hosts', prefix .. 'errors', prefix .. 'failures'
        """;

    // The time is noted at most once a second, and kept for as long as the queue has jobs or remembers ids.
    private const string Scheduling = """
        local function noteTime()
          if now > (tonumber(call('HGET', clock, 'at')) or 0) + 1000 then call('HSET', clock, 'at', now) end
          if call('EXISTS', jobs) == 0 then
            call('PEXPIREAT', clock, call('ZRANGE', completed, -1, -1, 'WITHSCORES')[2] or now)
          elseif call('PTTL', clock) >= 0 then
            call('PERSIST', clock)
          end
        end
        local function schedule(id, state, due, dueAt)
          state.at, state.dueAt = now, dueAt
          save(id, state)
          local limit = due + 1 - step
          local before = call('ZREVRANGEBYSCORE', waiting, limit, due, 'WITHSCORES', 'LIMIT', 0, 1)[2]
          call('ZADD', waiting, before and math.min(before + step, limit) or due, id)
        end
        local function isKnown(id)
          return call('HEXISTS', jobs, id) == 1 or tonumber(call('ZSCORE', completed, id) or 0) > now
        end
        local function wake()
          if call('EXISTS', signal) == 0 then call('RPUSH', signal, 1) end
        end
        """;

    private const string States = """
        local function stateOf(id) return cjson.decode(call('HGET', states, id) or '{"attempts":0}') end
        local function save(id, state) call('HSET', states, id, cjson.encode(state)) end
        local function newState(class, name) return {attempts = 0, type = class, name = name ~= '' and name or nil} end
        """;

    // A job's state has the beginning of its last error, and the newest 1,000 failures have more in `errors`. A worker of 0.8.0 replaces
    // only the beginning, so a detail counts only if it begins that way.
    private const string Details = $$"""
        local function dropDetail(id, state)
          if not state.hasDetail then return end
          state.hasDetail = nil
          call('HDEL', errors, id)
          call('ZREM', failures, id)
        end
        local function noteError(id, state, problem, detail)
          dropDetail(id, state)
          state.error = problem
          if not detail or detail == '' then return end
          state.hasDetail = true
          local newest = call('ZRANGE', failures, -1, -1, 'WITHSCORES')[2] or 0
          call('ZADD', failures, newest + 1, id)
          if call('ZCARD', failures) > 1000 then call('HDEL', errors, call('ZPOPMIN', failures)[1]) end
          call('HSET', errors, id, detail)
        end
        local function errorOf(id, state)
          local brief, detail = state.error or '', state.hasDetail and call('HGET', errors, id)
          local length = #brief - #'{{ErrorText.CutMark}}'
          return detail and length > 0 and string.sub(detail, 1, length) == string.sub(brief, 1, length) and detail or brief
        end
        """;

    private const string Counting = """
        local function scoreAt(key, rank)
          local score = call('ZRANGE', key, rank, rank, 'WITHSCORES')[2]
          return score and tonumber(score)
        end
        local function counts()
          local ready = call('ZCOUNT', waiting, '-inf', now + 1 - step)
          return {ready, call('ZCARD', waiting) - ready, call('ZCARD', leased), call('ZCARD', dead)}
        end
        """;

    private const string Delete = $$"""
        {{States}}
        {{Scheduling}}
        {{Entries}}
        {{Details}}
        {{Take}}
        call('HDEL', jobs, id)
        call('HDEL', states, id)
        dropDetail(id, state)
        noteTime()
        return 1
        """;

    private const string Take = $$"""
        local id = ARGV[1]
        if call('EXISTS', receipt) == 1 then return 1 end
        local score, state = call('ZSCORE', source, id), stateOf(id)
        if not score then return 0 end
        call('ZREM', source, id)
        call('ZREM', index, entryOf(id, state, score))
        call('SET', receipt, 1, 'PX', {{ReceiptMilliseconds}})
        """;
}
