-- Adds jobs to the index. A host that cannot run a due job must clear the signal, or it would spin. So those that can are woken by a second
-- one: each waits on the list whose number is in `control`, which then gets an item that nobody clears, and the number goes up.
-- Keys: waiting, index, control.

-- #include time.lua
-- #include prefix.lua
-- #include states.lua
-- #include index.lua

local function isParked(id, due) return call('ZSCORE', index, entryOf(id, stateOf(id), due)) ~= false end

local function signalParked()
  local list = prefix .. 'receipt:parked:' .. (call('HINCRBY', control, 'parkings', 1) - 1)
  call('RPUSH', list, 1)
  call('PEXPIRE', list, 10000)
end

local hasNewKind, parkedKinds = false, {}

local function park(id, state, due)
  local entry = entryOf(id, state, due)
  local kind = string.sub(entry, 1, 12)
  if not parkedKinds[kind] and call('ZLEXCOUNT', index, '[' .. kind, '(' .. kind .. '~') == 0 then hasNewKind = true end
  parkedKinds[kind] = true
  return call('ZADD', index, 0, entry) == 1
end

local function parkIfInFront(id, state)
  local parked = call('ZCARD', index)
  if parked > 0 and call('ZRANK', waiting, id) < parked then park(id, state, call('ZSCORE', waiting, id)) end
end
