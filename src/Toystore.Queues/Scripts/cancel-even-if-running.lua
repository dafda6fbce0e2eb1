-- Deletes the job `id` if it is waiting or running. A handler's token is cancelled when its lease is next renewed. Returns 1 if it was
-- there, and otherwise 0.

local jobs, states, waiting, leased, dead, completed, signal, clock, index, control, receipt = unpack(KEYS)
local id = unpack(ARGV)

-- #include time.lua
-- #include deleting.lua

return delete(call('ZSCORE', leased, id) and leased or waiting, id)
