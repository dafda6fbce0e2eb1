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
        {{WideHeader}}
        {{States}}
        {{Scheduling}}
        {{Counting}}
        {{Entries}}
        {{Heads}}
        {{Parking}}
        {{Matching}}
        {{Details}}
        local position = 0
        local function text() position = position + 1 return ARGV[position] end
        local function number() return tonumber(text()) end
        local host, token, sequence, answered, isolates = text(), text(), number(), number(), number() == 1
        local consumers, free = cjson.decode(text()), 0
        for i, consumer in ipairs(consumers) do
          consumer.number, consumer.free = i, number()
          free = free + consumer.free
        end
        local batchMax, bytesMax, completedMax, waitMax = 100, 1048576, 100000, 10000
        local settled, renewed, received, deadLettered = {}, {}, {}, {}
        local record = {sequence = sequence, token = token, received = {}, settled = {} }
        local hasScheduled, completions = false, 0
        {{Actions}}
        {{Leasing}}
        {{Rewinding}}

        local last = cjson.decode(call('GET', receipt) or '{"sequence":0,"settled":{} }')
        if last.sequence >= sequence then return false end
        if last.sequence > answered then
          for _, id in ipairs(last.received) do settle(id, last.token, 'Release') end
        end
        local isRewinding = rewind()

        for i = 1, number() do
          local id, holder, action, problem, detail = text(), text(), text(), text(), text()
          local name = holder .. ' ' .. action .. ' ' .. id
          record.settled[name] = last.settled[name] or settle(id, holder, action, problem, now, detail)
          settled[i] = record.settled[name] and 1 or 0
        end
        for i = 1, number() do
          local id, holder = text(), text()
          local state = stateOf(id)
          renewed[i] = state.token == holder and 1 or 0
          if renewed[i] == 1 then call('ZADD', leased, 'GT', now + state.lease, id) end
        end
        if completions > 0 then
          local stale = math.max(call('ZCOUNT', completed, '-inf', now), call('ZCARD', completed) - completedMax)
          if stale > 0 then call('ZREMRANGEBYRANK', completed, 0, math.min(stale, 2 * batchMax) - 1) end
          call('PEXPIREAT', completed, scoreAt(completed, -1))
          call('HINCRBY', clock, 'done', completions)
        end

        local isPaused = call('HEXISTS', control, 'paused') == 1
        if free > 0 then takeBackExpired() end
        if free > 0 and not isPaused then
          leaseParked()
          leaseUnparked()
        end

        if #settled + #renewed + #received > 0 or hasScheduled then noteTime() end
        local latest = (isRewinding or isFull()) and now or now + waitMax
        local nextDue = not isPaused and scoreAt(waiting, call('ZCARD', index)) or latest
        local wait = math.max(0, math.floor(math.min(nextDue, scoreAt(leased, 0) or latest, latest)) - now)
        if wait > 0 and free > 0 then
          if call('EXISTS', signal) == 1 then call('DEL', signal) end
        elseif wait == 0 or hasScheduled then
          wake()
        end
        if hasNewKind then signalParked() end
        if #settled > 0 or #received > 0 or sequence > answered + 1 then
          call('SET', receipt, cjson.encode(record), 'PX', {{ReceiptMilliseconds}})
        end
        return {settled, renewed, received, deadLettered, wait, counts(), tonumber(call('HGET', control, 'parkings') or 0)}
        """;

    // A lease records the rules of its type, since any host may take it back: attempts, first and longest delay, and deduplication window.
    // A job whose worker has died is not blamed if other jobs ran beside it. Its last attempts then run alone (JobGate), and those count.
    private const string Actions = """
        local actions = {}
        local function takeRules(state)
          local rules = state.rules
          for _, consumer in ipairs(consumers) do
            if not rules and isOwn(consumer, state) then rules = consumer.rules end
          end
          rules, state.rules = rules or consumers[1].rules, nil
          return {attempts = rules[1], delay = rules[2], delayMax = rules[3], window = rules[4]}
        end
        local function retry(id, state, rules, failedAt)
          local delay = math.min(rules.delay * 2 ^ math.min(state.attempts - 1, 40), math.max(rules.delay, rules.delayMax))
          local jitter = tonumber(string.sub(redis.sha1hex(id .. token), 1, 4), 16) / 65536
          schedule(id, state, failedAt + math.ceil(delay * (1 - jitter / 2)))
          parkIfInFront(id, state)
          hasScheduled = true
        end
        function actions.Complete(id, state, rules)
          call('HDEL', jobs, id)
          call('HDEL', states, id)
          dropDetail(id, state)
          call('ZADD', completed, now + rules.window, id)
          completions = completions + 1
        end
        function actions.DeadLetter(id, state)
          save(id, state)
          local before = call('ZREVRANGEBYSCORE', dead, horizon, now, 'WITHSCORES', 'LIMIT', 0, 1)[2]
          call('ZADD', dead, before and before + step or now, id)
          table.insert(deadLettered, {id, state.error})
        end
        function actions.Abandon(id, state, rules, failedAt)
          if state.attempts - (state.excused or 0) >= rules.attempts then return actions.DeadLetter(id, state) end
          retry(id, state, rules, failedAt)
        end
        function actions.Expire(id, state, rules, failedAt)
          if state.attempts >= rules.attempts then return actions.DeadLetter(id, state) end
          retry(id, state, rules, failedAt)
        end
        function actions.Excuse(id, state, rules, failedAt)
          state.excused = (state.excused or 0) + 1
          retry(id, state, rules, failedAt)
        end
        function actions.Release(id, state)
          state.attempts = state.attempts - 1
          save(id, state)
          call('ZADD', waiting, tonumber(state.due) > horizon and now or state.due, id)
          parkIfInFront(id, state)
          hasScheduled = true
        end
        local function settle(id, holder, action, problem, at, detail)
          local state = stateOf(id)
          if state.token ~= holder then return false end
          state.shared = action == 'Share' and holder or nil
          if action == 'Isolate' or action == 'Share' then
            save(id, state)
            return true
          end
          if action ~= 'Complete' and action ~= 'Release' then noteError(id, state, problem, detail) end
          state.token, state.run = nil, nil
          call('ZREM', leased, id)
          actions[action](id, state, takeRules(state), at)
          return true
        end
        local function takeBackExpired()
          local expired = call('ZRANGEBYSCORE', leased, '-inf', now, 'WITHSCORES', 'LIMIT', 0, batchMax)
          for i = 1, #expired, 2 do
            local problem = 'The lease expired: the worker died, hung or lost its connection.'
            local state = stateOf(expired[i])
            local action = state.shared and state.shared == state.token and 'Excuse' or 'Expire'
            settle(expired[i], state.token, action, problem, tonumber(expired[i + 1]))
          end
        end
        """;

    // Parked jobs are older than all others, so they go first. A scan reads at most 500 jobs, and the next request goes on with it.
    // Workers of 0.8.0 take the heads, whose entries are then removed one by one.
    // A job waits for the consumer that suits it best, even if that one is busy.
    private const string Leasing = """
        local bytes = 0
        local function isFull() return #received >= batchMax or bytes >= bytesMax end
        local function consumerFor(state)
          local best, chosen = 1, nil
          for _, consumer in ipairs(consumers) do
            local rank = rankOf(consumer, state)
            if rank > best then best, chosen = rank, nil end
            if rank == best and consumer.free > 0 then chosen = chosen or consumer end
          end
          return chosen
        end
        local function lease(id, state, due, consumer)
          local payload = call('HGET', jobs, id)
          call('ZREM', waiting, id)
          if not payload then return call('HDEL', states, id) end
          state.attempts, state.token, state.due = state.attempts + 1, token, due
          state.lease, state.rules, state.shared = consumer.lease, consumer.rules, isolates and token or nil
          state.run = string.format('%s %.0f %s', token, now, host)
          save(id, state)
          call('ZADD', leased, now + consumer.lease, id)
          table.insert(record.received, id)
          local waited = now - math.floor(tonumber(due))
          local isSuspect = state.excused and state.attempts >= consumer.rules[1] and 1 or 0
          local parent, trace, name = state.traceparent or '', state.tracestate or '', state.name or ''
          table.insert(received, {id, payload, state.attempts, waited, parent, trace, state.type or '', isSuspect, consumer.number, name})
          consumer.free, free, bytes = consumer.free - 1, free - 1, bytes + #payload
        end
        local function freshHeads()
          local heads, budget = {}, 500
          for _, head in ipairs(allHeads()) do
            while head and head.isStale and budget > 0 do
              call('ZREM', index, head.entry)
              head, budget = headOf(head.kind), budget - 1
            end
            heads[#heads + 1] = head
          end
          return heads
        end
        local function leaseParked()
          if call('EXISTS', index) == 0 then return end
          local heads, parked = freshHeads(), call('ZCARD', index)
          if parked == 0 then return end
          local edge = call('ZRANGE', waiting, parked - 1, parked, 'WITHSCORES')
          if not edge[1] or not isParked(edge[1], edge[2]) or edge[3] and isParked(edge[3], edge[4]) then return call('DEL', index) end
          while not isFull() do
            local oldest
            for i, head in ipairs(heads) do
              if head.isStale then return call('DEL', index) end
              if consumerFor(head.state) and (not oldest or tonumber(head.due) < tonumber(heads[oldest].due)) then oldest = i end
            end
            if not oldest then return end
            local head = table.remove(heads, oldest)
            call('ZREM', index, head.entry)
            lease(head.id, head.state, head.due, consumerFor(head.state))
            heads[#heads + 1] = headOf(head.kind)
          end
        end
        local function leaseUnparked()
          local scanned = 0
          while free > 0 and not isFull() and scanned < 500 do
            local first, size = call('ZCARD', index), math.min(math.max(free, scanned), batchMax)
            local page = call('ZRANGE', waiting, first, first + size - 1, 'WITHSCORES')
            for i = 1, #page, 2 do
              local id, due = page[i], page[i + 1]
              if free == 0 or isFull() or tonumber(due) >= now + 1 then return end
              local state = stateOf(id)
              local consumer = consumerFor(state)
              if consumer then
                lease(id, state, due, consumer)
              elseif not park(id, state, due) then
                return call('DEL', index)
              end
            end
            if #page < 2 * size then return end
            scanned = scanned + size
          end
        end
        """;

    // Once the clock has stepped back, the delays, leases and deduplication windows that began in its future begin again. The hash `clock`
    // has the latest time at which the queue was written, and a cursor in each sorted set meanwhile. Returns true if there is more.
    // A job that is due at a given time keeps that time.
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
          local window = 0
          for _, consumer in ipairs(consumers) do window = math.max(window, consumer.rules[4]) end
          if (tonumber(call('HGET', clock, 'at')) or 0) > horizon then
            call('HSET', clock, 'at', now, 'waiting', horizon, 'leased', horizon, 'completed', horizon + window)
          end
          local cursors = call('HMGET', clock, 'waiting', 'leased', 'completed')
          local hasDelays = rewindPage(waiting, 'waiting', cursors[1], function(id, due)
            local state = stateOf(id)
            if (state.at or 0) <= horizon then return end
            local delay = state.dueAt and state.attempts == 0 and state.dueAt - now or math.floor(due) - state.at
            schedule(id, state, now + math.max(0, delay), state.dueAt)
          end)
          local hasLeases = rewindPage(leased, 'leased', cursors[2], function(id)
            call('ZADD', leased, 'LT', now + math.max(consumers[1].lease, stateOf(id).lease or 0), id)
          end)
          local hasIds = rewindPage(completed, 'completed', cursors[3], function(id) call('ZADD', completed, 'LT', now + window, id) end)
          return hasDelays or hasLeases or hasIds
        end
        """;
}
