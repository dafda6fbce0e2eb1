-- Describes the queue. Returns the parts of a QueueReport: the time, the counts, 1 if it is paused, the number of completed jobs, the
-- longest wait, the live hosts, the registered types, the stranded jobs with a cursor, the number of live leases, and that of schedules.

local jobs, states, waiting, leased, dead, completed, signal, clock, index, control, types, hosts = unpack(KEYS)

-- #include time.lua
-- #include prefix.lua
-- #include counting.lua
-- #include hosts.lua
-- #include stranded.lua

local live, shown = readHosts(), {}
for _, host in ipairs(live) do
  local hostTypes = {}
  for _, consumer in ipairs(host.consumers) do table.insert(hostTypes, consumer.type) end
  table.insert(shown, {host.name, host.seen, hostTypes})
end
local oldest = math.floor(math.min(scoreAt(waiting, 0) or now, scoreAt(leased, 0) or now, now))
local done, isPaused = tonumber(call('HGET', clock, 'done') or 0), call('HEXISTS', control, 'paused')
local leases, schedules = call('ZCOUNT', leased, now + 1, '+inf'), call('HLEN', prefix .. 'recurring')
return {now, counts(), isPaused, done, now - oldest, shown, call('HVALS', types), stranded(live), leases, schedules}
