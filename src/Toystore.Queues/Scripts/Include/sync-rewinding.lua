-- The part of sync.lua that follows a clock that has stepped back: the delays, leases and deduplication windows that began in its future
-- begin again. A job that is due at a given time keeps that time. `clock` has the latest time at which the queue was written, and a cursor
-- in each sorted set meanwhile.
-- Of sync.lua, it reads consumers and batchMax.

-- #include time.lua
-- #include states.lua
-- #include scheduling.lua

local function rewindPage(key, name, cursor, restart)
  if not cursor then return false end
  local last = call('ZRANGEBYSCORE', key, '(' .. cursor, '+inf', 'WITHSCORES', 'LIMIT', batchMax, 1)[2]
  local found = call('ZRANGEBYSCORE', key, '(' .. cursor, last or '+inf', 'WITHSCORES')
  for i = 1, #found, 2 do restart(found[i], found[i + 1]) end
  if last then call('HSET', clock, name, last) else call('HDEL', clock, name) end
  return last
end

-- Rewinds a page of each sorted set. Returns true if there is more.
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
