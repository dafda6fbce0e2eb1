-- Makes the dead letter `id` due again, starting at attempt 1. Returns 1 if it was there, and otherwise 0.

local jobs, states, waiting, leased, dead, completed, signal, clock, index, control, receipt = unpack(KEYS)
local id = unpack(ARGV)

-- #include time.lua
-- #include scheduling.lua
-- #include taking.lua

if call('EXISTS', receipt) == 1 then return 1 end
local state = take(dead, id)
if not state then return 0 end
state.attempts, state.excused = 0, nil
schedule(id, state, now)
noteTime()
wake()
return 1
