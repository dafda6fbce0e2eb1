-- Makes the waiting job `id` due. Returns 1 if it was there, and otherwise 0.

local jobs, states, waiting, leased, dead, completed, signal, clock, index, control, receipt = unpack(KEYS)
local id = unpack(ARGV)

-- #include time.lua
-- #include scheduling.lua
-- #include parking.lua
-- #include taking.lua

if call('EXISTS', receipt) == 1 then return 1 end
local state, score = take(waiting, id)
if not state then return 0 end
if tonumber(score) < now + 1 then
  call('ZADD', waiting, score, id)
else
  schedule(id, state, now)
end
parkIfInFront(id, state)
if hasNewKind then signalParked() end
noteTime()
wake()
return 1
