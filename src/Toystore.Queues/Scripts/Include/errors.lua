-- The errors of jobs. A job's state has the beginning of its last error, and the newest 1,000 failures have more in `errors`.

-- #include time.lua
-- #include prefix.lua

local errors, failures = prefix .. 'errors', prefix .. 'failures'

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

-- A stored job may have the detail of an earlier error, since workers of 0.8.0 replaced only the beginning. `cutMark` is a constant of
-- QueueScripts.cs.
local function errorOf(id, state)
  local brief, detail = state.error or '', state.hasDetail and call('HGET', errors, id)
  local length = #brief - #cutMark
  return detail and length > 0 and string.sub(detail, 1, length) == string.sub(brief, 1, length) and detail or brief
end
