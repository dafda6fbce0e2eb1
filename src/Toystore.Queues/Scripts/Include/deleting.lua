-- Deletes a job that is in a sorted set. Returns 1 if it was there, for this call or an earlier one with the same receipt, and otherwise 0.
-- Keys: jobs, states, receipt.

-- #include time.lua
-- #include scheduling.lua
-- #include errors.lua
-- #include taking.lua

local function delete(source, id)
  if call('EXISTS', receipt) == 1 then return 1 end
  local state = take(source, id)
  if not state then return 0 end
  call('HDEL', jobs, id)
  call('HDEL', states, id)
  dropDetail(id, state)
  noteTime()
  return 1
end
