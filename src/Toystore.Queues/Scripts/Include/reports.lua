-- Describes a job, as JobReport does.
-- Keys: jobs, waiting, leased, dead.

-- #include time.lua
-- #include errors.lua

-- A worker of 0.9.0 leaves the `run` of an earlier attempt in the state, so a run counts only with its own token.
local function runOf(state)
  local token, start, host = string.match(state.run or '', '^(%S+) (%d+) (.*)$')
  if token and token == state.token then return start, host end
end

local function reportOf(id, state, source, bytes)
  local score = tonumber(call('ZSCORE', source, id))
  local name = source == dead and 'Dead' or source == leased and 'Running' or score < now + 1 and 'Ready'
  local due = source == waiting and score or source == leased and tonumber(state.due or 0) or 0
  local start, host = runOf(state)
  local payload = bytes > 0 and call('HGET', jobs, id) or ''
  return {
    id, name or state.attempts > 0 and 'Retrying' or 'Delayed', state.name or state.type or '', state.attempts, due,
    errorOf(id, state), string.sub(payload, 1, bytes), #payload, source == dead and score or 0, tonumber(start or 0), host or '',
    source == leased and score <= now and 1 or 0
  }
end
