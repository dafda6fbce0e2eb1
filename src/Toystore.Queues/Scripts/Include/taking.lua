-- Takes a job out of a sorted set and the index, and stores the caller's receipt. Returns its state and score; nil if it is not there.
-- Keys: index, receipt.

-- #include time.lua
-- #include receipts.lua
-- #include states.lua
-- #include index.lua

local function take(source, id)
  local score = call('ZSCORE', source, id)
  if not score then return nil end
  local state = stateOf(id)
  call('ZREM', source, id)
  call('ZREM', index, entryOf(id, state, score))
  call('SET', receipt, 1, 'PX', receiptMilliseconds)
  return state, score
end
