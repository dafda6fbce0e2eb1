-- Puts jobs into `waiting`, and wakes receivers.
-- Keys: jobs, waiting, completed, signal, clock.

-- #include time.lua
-- #include states.lua

-- The time is noted at most once a second, and kept for as long as the queue has jobs or remembers ids.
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
