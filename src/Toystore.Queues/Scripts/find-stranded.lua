-- Goes on with the search of describe.lua for stranded jobs. Returns those that it finds, and the next cursor.
--
--   cursorScore, cursorId  the JobCursor of the last call

local jobs, states, waiting, leased, dead, completed, signal, clock, index, control, types, hosts = unpack(KEYS)
local cursorScore, cursorId = unpack(ARGV)

-- #include time.lua
-- #include hosts.lua
-- #include stranded.lua
-- #include seeking.lua

local function slice(from, to) return call('ZRANGE', waiting, from, to, 'WITHSCORES') end
local first = countBefore(slice, call('ZCARD', waiting), tonumber(cursorScore), cursorId, true)
return searchWaiting((readHosts()), {}, first)
