-- Counts the jobs. Returns the numbers of WorkQueueCounts.

local jobs, states, waiting, leased, dead, completed, signal, clock = unpack(KEYS)

-- #include counting.lua

return counts()
