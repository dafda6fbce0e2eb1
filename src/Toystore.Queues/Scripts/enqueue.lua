-- Adds a job. Returns 1, or 0 if its id is known, or an error if the queue is full. With a receipt, a repeated call returns 1 if the first
-- one did.
--
--   delay              the milliseconds until the job is due
--   dueTime            a Unix time in milliseconds that replaces the delay, or empty
--   capacity           the number of jobs at which the queue is full
--   class, stableName  the names of the job's type (JobTypeName)
--
-- `queueIsFull` is a constant of QueueScripts.cs.

-- #include next-keys.lua

local jobs, states, waiting, leased, dead, completed, signal, clock = nextKeys(8)
local receipt = nextKeys(1) -- optional
local id, payload, delay, dueTime, capacity, class, stableName, traceParent, traceState = unpack(ARGV)

-- #include time.lua
-- #include receipts.lua
-- #include states.lua
-- #include scheduling.lua

if receipt and call('EXISTS', receipt) == 1 then return 1 end
if isKnown(id) then return 0 end
if call('HLEN', jobs) >= tonumber(capacity) then
  return redis.error_reply('ERR ' .. queueIsFull .. ' (' .. capacity .. ' jobs). Add workers, delete dead letters, or raise Capacity.')
end
local state = newState(class, stableName)
if traceParent ~= '' then state.traceparent, state.tracestate = traceParent, traceState end
local isAdded, problem = pcall(function()
  call('HSET', jobs, id, payload)
  local dueAt = tonumber(dueTime)
  schedule(id, state, dueAt and math.max(now, dueAt) or now + delay, dueAt)
end)
if not isAdded then
  problem = type(problem) == 'table' and problem.err or problem
  local size = string.match(problem, '^OOM A collection has to fit into (%d+ MiB)')
  local advice = 'Add workers, delete dead letters, or keep large data out of jobs.'
  return redis.error_reply(size and 'ERR ' .. queueIsFull .. ' (' .. size .. '). ' .. advice or problem)
end
noteTime()
wake()
if receipt then call('SET', receipt, 1, 'PX', receiptMilliseconds) end
return 1
