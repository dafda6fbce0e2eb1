-- Deletes the queue. Takes the key and type of each QueuePart. Returns 1. Keys of other types, which another program may keep under these
-- names, are left alone.

-- #include next-keys.lua
-- #include next-arguments.lua

while hasKeys() do
  local part = nextKeys(1) -- repeated
  local kind = nextArguments(1) -- repeated
  if redis.call('TYPE', part).ok == kind then redis.call('DEL', part) end
end
return 1
