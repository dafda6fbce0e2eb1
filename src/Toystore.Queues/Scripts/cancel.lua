-- Deletes the job `id` if it is waiting. Returns 1 if it was there, and otherwise 0.

local jobs, states, waiting, leased, dead, completed, signal, clock, index, control, receipt = unpack(KEYS)
local id = unpack(ARGV)

-- #include deleting.lua

return delete(waiting, id)
