-- Forgets the type that has the name `typeName`, with all of its names. Returns 1 if it was registered, 0 if not, and -1 if a live host has
-- it.

local jobs, states, waiting, leased, dead, completed, signal, clock, index, control, receipt, types, hosts = unpack(KEYS)
local typeName = unpack(ARGV)

-- #include time.lua
-- #include receipts.lua
-- #include hosts.lua

if call('EXISTS', receipt) == 1 then return 1 end
local shown = call('HGET', types, typeName)
if not shown then return 0 end
local inUse = {}
for _, host in ipairs((readHosts())) do
  for _, consumer in ipairs(host.consumers) do
    for name in pairs(consumer.names) do inUse[name] = true end
  end
end
if inUse[typeName] then return -1 end
local all = call('HGETALL', types)
for i = 1, #all, 2 do
  if all[i + 1] == shown and not inUse[all[i]] then call('HDEL', types, all[i]) end
end
call('SET', receipt, 1, 'PX', receiptMilliseconds)
return 1
