-- Returns the time of the queue's leader, in Unix milliseconds. The key only leads the call there.

local jobs = unpack(KEYS)

-- #include time.lua

return now
