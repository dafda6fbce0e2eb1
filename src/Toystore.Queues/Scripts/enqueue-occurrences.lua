-- Enqueues the occurrences of schedules that no other host has. Returns how many it has dealt with, which is fewer than all if the queue is
-- full. Takes for each its job, and:
--
--   name       the name of the schedule
--   due        the time of the occurrence, in Unix milliseconds
--   triggered  1 if an operator has triggered it, and otherwise 0
--   capacity   the number of jobs at which the queue is full

local jobs, states, waiting, leased, dead, completed, signal, clock, recurring, schedules, triggers = unpack(KEYS)

-- #include next-arguments.lua
-- #include time.lua
-- #include states.lua
-- #include scheduling.lua
-- #include schedules.lua

local count = 0
while hasArguments() do
  local name, due, triggered, id, payload, class, stableName, capacity = nextArguments(8) -- repeated
  local stored = scheduleOf(name)
  local isDue = tonumber(call('HGET', recurring, name) or 0) < tonumber(due) and not stored.isPaused
  if triggered == '1' then isDue = call('HGET', triggers, name) == due end
  if isDue then
    if not isKnown(id) then
      if call('HLEN', jobs) >= tonumber(capacity) then break end
      call('HSET', jobs, id, payload)
      schedule(id, newState(class, stableName), now)
      noteTime()
      wake()
    end
    if triggered == '1' then
      call('HDEL', triggers, name)
      stored.last = tonumber(due)
      saveSchedule(name, stored)
    else
      call('HSET', recurring, name, due)
    end
  end
  count = count + 1
end
return count
