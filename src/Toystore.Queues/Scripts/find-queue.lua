-- Returns 1 if the queue has any part, or the signal that a cancelled job leaves, and otherwise 0. Takes the signal, and the key and type
-- of each QueuePart. Keys of other types, which another program may keep under these names, do not count.

-- #include next-keys.lua
-- #include next-arguments.lua

local signal = nextKeys(1)
while hasKeys() do
  local part = nextKeys(1) -- repeated
  local kind = nextArguments(1) -- repeated
  if redis.call('TYPE', part).ok == kind then return 1 end
end
return redis.call('TYPE', signal).ok == 'list' and 1 or 0
