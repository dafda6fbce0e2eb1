namespace Toystore.Queues;

/// <summary>
/// The Lua scripts of a work queue. Each is safe to repeat, and does a bounded amount of work. A job is always in exactly one of the sorted
/// sets <c>waiting</c>, <c>leased</c> and <c>dead</c> (<see cref="QueueKeys"/>).
/// </summary>
/// <remarks>
/// Streams were rejected: they have no delays, and <c>XACK</c> does not check who holds an entry.
/// </remarks>
internal static class QueueScripts
{
    /// <summary>Adds a job, or returns 0 if its id is known. Arguments: id, payload, delay, trace parent and state, capacity.</summary>
    public const string Enqueue = $$"""
        {{Header}}
        {{Scheduling}}
        local id = ARGV[1]
        if call('HEXISTS', jobs, id) == 1 or tonumber(call('ZSCORE', completed, id) or 0) > now then return 0 end
        if call('HLEN', jobs) >= tonumber(ARGV[6]) then
          return redis.error_reply('ERR The queue is full (' .. ARGV[6] .. ' jobs). Add workers, delete dead letters, or raise Capacity.')
        end
        call('HSET', jobs, id, ARGV[2])
        if ARGV[4] ~= '' then call('HSET', states, id, cjson.encode({attempts = 0, traceparent = ARGV[4], tracestate = ARGV[5]})) end
        schedule(id, now + ARGV[3])
        wake()
        return 1
        """;

    /// <summary>
    /// Runs a <see cref="SyncRequest"/>: settles jobs, renews leases, takes back expired ones, and leases the jobs that are due.
    /// </summary>
    /// <remarks>
    /// A receiver numbers its requests, and names the last one that was answered. Its receipt records the last one that ran. Suppose the
    /// reply to request 5 is lost. Request 6 then says "answered: 4", so the script puts back the jobs that 5 leased, and confirms the
    /// settlements of 5 again. If 5 was only delayed, and arrives after 6, it does nothing.
    /// </remarks>
    public const string Sync = $$"""
        {{Header}}
        {{Scheduling}}
        {{States}}
        {{Counting}}
        local position = 0
        local function text() position = position + 1 return ARGV[position] end
        local function number() return tonumber(text()) end
        local token, sequence, answered, wanted = text(), number(), number(), number()
        local lease, maxAttempts, retryDelay, maxRetryDelay, window = number(), number(), number(), number(), number()
        local batchMax, bytesMax, completedMax, waitMax = 100, 1048576, 100000, 10000
        local settled, renewed, received, deadLettered = {}, {}, {}, {}
        local record = {sequence = sequence, token = token, received = {}, settled = {} }
        local hasScheduled, hasCompleted = false, false

        local actions = {}
        function actions.Complete(id)
          call('HDEL', jobs, id)
          call('HDEL', states, id)
          call('ZADD', completed, now + window, id)
          hasCompleted = true
        end
        function actions.DeadLetter(id, state, problem)
          state.error = problem
          save(id, state)
          call('ZADD', dead, math.max(now, (scoreAt(dead, -1) or 0) + step), id)
          table.insert(deadLettered, {id, problem})
        end
        function actions.Abandon(id, state, problem, failedAt)
          if state.attempts >= maxAttempts then return actions.DeadLetter(id, state, problem) end
          state.error = problem
          save(id, state)
          local delay = math.min(retryDelay * 2 ^ math.min(state.attempts - 1, 40), math.max(retryDelay, maxRetryDelay))
          local jitter = tonumber(string.sub(redis.sha1hex(id .. token), 1, 4), 16) / 65536
          schedule(id, failedAt + math.ceil(delay * (1 - jitter / 2)))
          hasScheduled = true
        end
        function actions.Release(id, state)
          state.attempts = state.attempts - 1
          save(id, state)
          call('ZADD', waiting, state.due, id)
          hasScheduled = true
        end
        local function settle(id, holder, action, problem, at)
          local state = stateOf(id)
          if state.token ~= holder then return false end
          state.token = nil
          call('ZREM', leased, id)
          actions[action](id, state, problem, at)
          return true
        end

        local last = cjson.decode(call('GET', receipt) or '{"sequence":0,"settled":{} }')
        if last.sequence >= sequence then return false end
        if last.sequence > answered then
          for _, id in ipairs(last.received) do settle(id, last.token, 'Release') end
        end

        for i = 1, number() do
          local id, holder, action, problem = text(), text(), text(), text()
          local name = holder .. ' ' .. action .. ' ' .. id
          record.settled[name] = last.settled[name] or settle(id, holder, action, problem, now)
          settled[i] = record.settled[name] and 1 or 0
        end
        for i = 1, number() do
          local id, holder = text(), text()
          renewed[i] = stateOf(id).token == holder and 1 or 0
          if renewed[i] == 1 then call('ZADD', leased, 'GT', now + lease, id) end
        end
        if hasCompleted then
          local stale = math.max(call('ZCOUNT', completed, '-inf', now), call('ZCARD', completed) - completedMax)
          if stale > 0 then call('ZREMRANGEBYRANK', completed, 0, math.min(stale, 2 * batchMax) - 1) end
          call('PEXPIREAT', completed, scoreAt(completed, -1))
        end

        if wanted > 0 then
          local expired = call('ZRANGEBYSCORE', leased, '-inf', now, 'WITHSCORES', 'LIMIT', 0, batchMax)
          for i = 1, #expired, 2 do
            local problem = 'The lease expired: the worker died, hung or lost its connection.'
            settle(expired[i], stateOf(expired[i]).token, 'Abandon', problem, tonumber(expired[i + 1]))
          end
          local due = call('ZRANGEBYSCORE', waiting, '-inf', now + 1 - step, 'WITHSCORES', 'LIMIT', 0, wanted)
          local bytes = 0
          for i = 1, #due, 2 do
            local id = due[i]
            local payload, state = call('HGET', jobs, id), stateOf(id)
            call('ZREM', waiting, id)
            if payload then
              state.attempts, state.token, state.due = state.attempts + 1, token, due[i + 1]
              save(id, state)
              call('ZADD', leased, now + lease, id)
              local waited = now - math.floor(tonumber(state.due))
              table.insert(record.received, id)
              table.insert(received, {id, payload, state.attempts, waited, state.traceparent or '', state.tracestate or ''})
              bytes = bytes + #payload
              if bytes >= bytesMax then break end
            else
              call('HDEL', states, id)
            end
          end
        end

        local latest = now + waitMax
        local wait = math.max(0, math.floor(math.min(scoreAt(waiting, 0) or latest, scoreAt(leased, 0) or latest, latest)) - now)
        if wait > 0 and #received < wanted then
          if call('EXISTS', signal) == 1 then call('DEL', signal) end
        elseif wait == 0 or hasScheduled then
          wake()
        end
        if #settled > 0 or #received > 0 or sequence > answered + 1 then
          call('SET', receipt, cjson.encode(record), 'PX', {{ReceiptMilliseconds}})
        end
        return {settled, renewed, received, deadLettered, wait, counts()}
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
        {{Header}}
        {{States}}
        local found = call('ZRANGEBYSCORE', dead, ARGV[1], ARGV[2], 'WITHSCORES', 'LIMIT', 0, 100)
        local page, bytes = {}, 0
        for i = 1, #found, 2 do
          local payload, state = call('HGET', jobs, found[i]) or '', stateOf(found[i])
          table.insert(page, {found[i], payload, state.attempts, state.error or '', tonumber(found[i + 1]), found[i + 1]})
          bytes = bytes + #payload
          if bytes >= 1048576 then break end
        end
        return {call('ZRANGE', dead, -1, -1, 'WITHSCORES')[2] or '0', page}
        """;

    /// <summary>Makes a dead letter due again. Argument: its id. Returns 1 if it was there.</summary>
    public const string RetryDeadLetter = $$"""
        {{Header}}
        {{Scheduling}}
        {{States}}
        {{TakeDeadLetter}}
        local state = stateOf(id)
        state.attempts = 0
        save(id, state)
        schedule(id, now)
        wake()
        return 1
        """;

    /// <summary>Deletes a dead letter. Argument: its id. Returns 1 if it was there.</summary>
    public const string DeleteDeadLetter = $$"""
        {{Header}}
        {{TakeDeadLetter}}
        call('HDEL', jobs, id)
        call('HDEL', states, id)
        return 1
        """;

    // A receipt has to outlast the retries of its caller (QueueCommands.RetryTime).
    private const string ReceiptMilliseconds = "120000";

    // Jobs of the same millisecond are a step apart, so that they keep their order.
    private const string Header = """
        local jobs, states, waiting, leased, dead, completed, signal, receipt = unpack(KEYS)
        local call, time = redis.call, redis.call('TIME')
        local now, step = time[1] * 1000 + math.floor(time[2] / 1000), 1 / 1024
        """;

    private const string Scheduling = """
        local function schedule(id, due)
          local limit = due + 1 - step
          local before = call('ZREVRANGEBYSCORE', waiting, limit, due, 'WITHSCORES', 'LIMIT', 0, 1)[2]
          call('ZADD', waiting, before and math.min(before + step, limit) or due, id)
        end
        local function wake()
          if call('EXISTS', signal) == 0 then call('RPUSH', signal, 1) end
        end
        """;

    private const string States = """
        local function stateOf(id) return cjson.decode(call('HGET', states, id) or '{"attempts":0}') end
        local function save(id, state) call('HSET', states, id, cjson.encode(state)) end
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

    private const string TakeDeadLetter = $$"""
        local id = ARGV[1]
        if call('EXISTS', receipt) == 1 then return 1 end
        if call('ZREM', dead, id) == 0 then return 0 end
        call('SET', receipt, 1, 'PX', {{ReceiptMilliseconds}})
        """;
}
