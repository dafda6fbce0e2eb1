-- Enqueues the rows of an outbox that have no receipt. Returns how many it has dealt with, which is fewer than all if the queue is full;
-- false after the deadline.
--
--   deadline  a Unix time in milliseconds
--   capacity  the number of jobs at which the queue is full
--
-- Each row has the key of its receipt, and the arguments of its job. `due` is a Unix time in milliseconds, or 0 for now.

-- #include next-keys.lua
-- #include next-arguments.lua

local jobs, states, waiting, leased, dead, completed, signal, clock = nextKeys(8)
local deadline, capacity = nextArguments(2)

-- #include time.lua
-- #include receipts.lua
-- #include states.lua
-- #include scheduling.lua

if now > tonumber(deadline) then return false end
local rows = 0
while hasKeys() do
  local rowReceipt = nextKeys(1) -- repeated
  local id, payload, class, stableName, due, traceParent, traceState = nextArguments(7) -- repeated
  if call('EXISTS', rowReceipt) == 0 then
    if not isKnown(id) then
      if call('HLEN', jobs) >= tonumber(capacity) then break end
      local state = newState(class, stableName)
      if traceParent ~= '' then state.traceparent, state.tracestate = traceParent, traceState end
      call('HSET', jobs, id, payload)
      schedule(id, state, math.max(now, tonumber(due)), due ~= '0' and tonumber(due) or nil)
      noteTime()
      wake()
    end
    call('SET', rowReceipt, 1, 'EX', outboxReceiptSeconds)
  end
  rows = rows + 1
end
return rows
