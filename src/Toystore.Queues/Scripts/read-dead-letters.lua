-- Reads a page of the dead letters, which have unique scores. Returns the highest score of all, and for each letter of the page its id,
-- payload, attempts, error, time, score, class and stable name.
--
--   from, to  a range of scores, as ZRANGEBYSCORE takes it

local jobs, states, waiting, leased, dead, completed, signal, clock, index, control = unpack(KEYS)
local from, to = unpack(ARGV)

-- #include time.lua
-- #include states.lua
-- #include errors.lua

local found = call('ZRANGEBYSCORE', dead, from, to, 'WITHSCORES', 'LIMIT', 0, 100)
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
