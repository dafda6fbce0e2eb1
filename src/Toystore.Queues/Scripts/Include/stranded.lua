-- Finds stranded jobs. A job is stranded if it is due or its lease has expired, and no live host would take it. Parked jobs are counted by
-- the index. A busy host parks nothing, so the others are read one by one: 1,000 in a call, and only after five seconds, so that a queue
-- whose hosts keep up costs nothing. Without any host, callers of ReceiveAsync may be at work, and QueueReport.IsUnattended decides.
-- Keys: waiting, leased, index.

-- #include time.lua
-- #include states.lua
-- #include heads.lua
-- #include matching.lua

local function isStranded(live, state)
  for _, host in ipairs(live) do
    for _, consumer in ipairs(host.consumers) do
      if rankOf(consumer, state) > 0 then return false end
    end
  end
  return true
end

local function search(live, found, entries)
  local kinds = {}
  for i = 1, #entries, 2 do
    local state = stateOf(entries[i])
    local kind = (state.name or '') .. ' ' .. (state.type or '')
    if not kinds[kind] then
      kinds[kind] = {state.name or state.type or '', 0}
      if isStranded(live, state) then table.insert(found, kinds[kind]) end
    end
    kinds[kind][2] = kinds[kind][2] + 1
  end
end

-- Returns the types that were found, each with its number of jobs, and a JobCursor if more are to be read.
local function searchWaiting(live, found, first)
  local count = call('ZCOUNT', waiting, '-inf', now - 5000)
  local entries = first < count and call('ZRANGE', waiting, first, math.min(first + 1000, count) - 1, 'WITHSCORES') or {}
  search(live, found, entries)
  return {found, first + 1000 < count and {entries[#entries], entries[#entries - 1]} or {}}
end

local function stranded(live)
  local found = {}
  for _, head in ipairs(allHeads()) do
    if not head.isStale and isStranded(live, head.state) then
      local count = call('ZLEXCOUNT', index, '[' .. head.kind, '(' .. head.kind .. '~')
      table.insert(found, {head.state.name or head.state.type or '', count})
    end
  end
  if #live == 0 and #found == 0 then return {found, {}} end
  search(live, found, call('ZRANGEBYSCORE', leased, '-inf', now - 5000, 'WITHSCORES', 'LIMIT', 0, 1000))
  return searchWaiting(live, found, call('ZCARD', index))
end
