namespace Toystore.Queues;

/// <content>The script of receivers.</content>
internal static partial class QueueScripts
{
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
        {{States}}
        {{Scheduling}}
        {{Counting}}
        local position = 0
        local function text() position = position + 1 return ARGV[position] end
        local function number() return tonumber(text()) end
        local token, sequence, answered, wanted, isolates = text(), number(), number(), number(), number() == 1
        local lease, maxAttempts, retryDelay, maxRetryDelay, window = number(), number(), number(), number(), number()
        local batchMax, bytesMax, completedMax, waitMax = 100, 1048576, 100000, 10000
        local settled, renewed, received, deadLettered = {}, {}, {}, {}
        local record = {sequence = sequence, token = token, received = {}, settled = {} }
        local hasScheduled, hasCompleted = false, false
        {{Actions}}
        {{Rewinding}}

        local last = cjson.decode(call('GET', receipt) or '{"sequence":0,"settled":{} }')
        if last.sequence >= sequence then return false end
        if last.sequence > answered then
          for _, id in ipairs(last.received) do settle(id, last.token, 'Release') end
        end
        local isRewinding = rewind()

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
            local state = stateOf(expired[i])
            local action = state.shared and state.shared == state.token and 'Excuse' or 'Expire'
            settle(expired[i], state.token, action, problem, tonumber(expired[i + 1]))
          end
          local due = call('ZRANGEBYSCORE', waiting, '-inf', now + 1 - step, 'WITHSCORES', 'LIMIT', 0, wanted)
          local bytes = 0
          for i = 1, #due, 2 do
            local id = due[i]
            local payload, state = call('HGET', jobs, id), stateOf(id)
            call('ZREM', waiting, id)
            if payload then
              state.attempts, state.token, state.due = state.attempts + 1, token, due[i + 1]
              state.lease, state.shared = lease, isolates and token or nil
              save(id, state)
              call('ZADD', leased, now + lease, id)
              local waited = now - math.floor(tonumber(state.due))
              table.insert(record.received, id)
              local isSuspect = state.excused and state.attempts >= maxAttempts and 1 or 0
              local parent, trace = state.traceparent or '', state.tracestate or ''
              table.insert(received, {id, payload, state.attempts, waited, parent, trace, state.type or '', isSuspect})
              bytes = bytes + #payload
              if bytes >= bytesMax then break end
            else
              call('HDEL', states, id)
            end
          end
        end

        if #settled + #renewed + #received > 0 or hasScheduled then noteTime() end
        local latest = isRewinding and now or now + waitMax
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

    // A job whose worker has died is not blamed if other jobs ran beside it. Its last attempts then run alone (JobGate), and those count.
    private const string Actions = """
        local actions = {}
        local function retry(id, state, problem, failedAt)
          state.error = problem
          local delay = math.min(retryDelay * 2 ^ math.min(state.attempts - 1, 40), math.max(retryDelay, maxRetryDelay))
          local jitter = tonumber(string.sub(redis.sha1hex(id .. token), 1, 4), 16) / 65536
          schedule(id, state, failedAt + math.ceil(delay * (1 - jitter / 2)))
          hasScheduled = true
        end
        function actions.Complete(id)
          call('HDEL', jobs, id)
          call('HDEL', states, id)
          call('ZADD', completed, now + window, id)
          hasCompleted = true
        end
        function actions.DeadLetter(id, state, problem)
          state.error = problem
          save(id, state)
          local before = call('ZREVRANGEBYSCORE', dead, horizon, now, 'WITHSCORES', 'LIMIT', 0, 1)[2]
          call('ZADD', dead, before and before + step or now, id)
          table.insert(deadLettered, {id, problem})
        end
        function actions.Abandon(id, state, problem, failedAt)
          if state.attempts - (state.excused or 0) >= maxAttempts then return actions.DeadLetter(id, state, problem) end
          retry(id, state, problem, failedAt)
        end
        function actions.Expire(id, state, problem, failedAt)
          if state.attempts >= maxAttempts then return actions.DeadLetter(id, state, problem) end
          retry(id, state, problem, failedAt)
        end
        function actions.Excuse(id, state, problem, failedAt)
          state.excused = (state.excused or 0) + 1
          retry(id, state, problem, failedAt)
        end
        function actions.Release(id, state)
          state.attempts = state.attempts - 1
          save(id, state)
          call('ZADD', waiting, tonumber(state.due) > horizon and now or state.due, id)
          hasScheduled = true
        end
        local function settle(id, holder, action, problem, at)
          local state = stateOf(id)
          if state.token ~= holder then return false end
          state.shared = action == 'Share' and holder or nil
          if action == 'Isolate' or action == 'Share' then
            save(id, state)
          else
            state.token = nil
            call('ZREM', leased, id)
            actions[action](id, state, problem, at)
          end
          return true
        end
        """;

    // Once the clock has stepped back, the delays, leases and deduplication windows that began in its future begin again. The hash `clock`
    // has the latest time at which the queue was written, and a cursor in each sorted set meanwhile. Returns true if there is more.
    private const string Rewinding = """
        local function rewindPage(key, name, cursor, restart)
          if not cursor then return false end
          local last = call('ZRANGEBYSCORE', key, '(' .. cursor, '+inf', 'WITHSCORES', 'LIMIT', batchMax, 1)[2]
          local found = call('ZRANGEBYSCORE', key, '(' .. cursor, last or '+inf', 'WITHSCORES')
          for i = 1, #found, 2 do restart(found[i], found[i + 1]) end
          if last then call('HSET', clock, name, last) else call('HDEL', clock, name) end
          return last
        end
        local function rewind()
          if (tonumber(call('HGET', clock, 'at')) or 0) > horizon then
            call('HSET', clock, 'at', now, 'waiting', horizon, 'leased', horizon, 'completed', horizon + window)
          end
          local cursors = call('HMGET', clock, 'waiting', 'leased', 'completed')
          local hasDelays = rewindPage(waiting, 'waiting', cursors[1], function(id, due)
            local state = stateOf(id)
            if (state.at or 0) > horizon then schedule(id, state, now + math.max(0, math.floor(due) - state.at)) end
          end)
          local hasLeases = rewindPage(leased, 'leased', cursors[2], function(id)
            call('ZADD', leased, 'LT', now + math.max(lease, stateOf(id).lease or 0), id)
          end)
          local hasIds = rewindPage(completed, 'completed', cursors[3], function(id) call('ZADD', completed, 'LT', now + window, id) end)
          return hasDelays or hasLeases or hasIds
        end
        """;
}
