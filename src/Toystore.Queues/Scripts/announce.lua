-- Registers the types of a host, and notes that it is live. `types` keeps every name of every type, with the name by which the type is
-- shown, until an operator forgets it. Returns the types of the jobs that no live host can run, with their numbers.
--
--   hostId, hostName  the host's random id, and its machine and process
--   consumersJson     its consumers (Consumer.ToJson)

local jobs, states, waiting, leased, dead, completed, signal, clock, index, control, types, hosts = unpack(KEYS)
local hostId, hostName, consumersJson = unpack(ARGV)

-- #include time.lua
-- #include scheduling.lua
-- #include hosts.lua
-- #include stranded.lua

local consumers = cjson.decode(consumersJson)
for _, consumer in ipairs(consumers) do
  for name in pairs(consumer.names) do
    local shown = call('HGET', types, name)
    if not shown or consumer.isNamed and shown ~= consumer.type then call('HSET', types, name, consumer.type) end
  end
end
call('HSET', hosts, hostId, cjson.encode({name = hostName, seen = now, consumers = consumers}))
call('PEXPIRE', hosts, liveTime)
local live, gone = readHosts()
for _, id in ipairs(gone) do call('HDEL', hosts, id) end
local found = stranded(live)[1]

-- A stored index may be wrong in its middle, where receivers do not check: workers of 0.8.0 moved jobs without it. So it is dropped once.
if call('EXISTS', index) == 1 and call('HSETNX', control, 'reindexed', 1) == 1 then
  call('DEL', index)
  wake()
end
return found
