-- Finds the head of each kind in the index, which is its oldest parked job.
-- Keys: waiting, index.

-- #include time.lua
-- #include states.lua
-- #include index.lua

local function headIn(from, to)
  local entry = call('ZRANGEBYLEX', index, from, to, 'LIMIT', 0, 1)[1]
  if not entry then return nil end
  local id = string.sub(entry, 32)
  local head = {entry = entry, kind = string.sub(entry, 1, 12), id = id, state = stateOf(id), due = call('ZSCORE', waiting, id)}
  head.isStale = not head.due or entryOf(id, head.state, head.due) ~= entry
  return head
end

local function headOf(kind) return headIn('[' .. kind, '(' .. kind .. '~') end

local function allHeads()
  local heads, head = {}, headIn('-', '+')
  while head and #heads < 1000 do
    table.insert(heads, head)
    head = headIn('(' .. head.kind .. '~', '+')
  end
  return heads
end
