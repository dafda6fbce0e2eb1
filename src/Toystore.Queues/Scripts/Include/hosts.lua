-- Reads the hosts, each of which counts as live for 45 s after its last announcement.
-- Keys: hosts.

-- #include time.lua

local liveTime = 45000

local function readHosts()
  local live, gone, all = {}, {}, call('HGETALL', hosts)
  for i = 1, #all, 2 do
    local host = cjson.decode(all[i + 1])
    if host.seen > now - liveTime and host.seen <= horizon then table.insert(live, host) else table.insert(gone, all[i]) end
  end
  return live, gone
end
