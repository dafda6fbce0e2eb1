-- Adds a batch of a QueueCopy: the jobs whose ids are unknown, and the other elements that the queue lacks. All elements of a job come in
-- one call. Returns 1. Takes for each element:
--
--   key, kind          its key, and that key's type: hash or zset
--   name, value        its name, and its value or score
--   keyExpiry, expiry  the Unix times in milliseconds at which the key and the element expire, or 0

local jobs, states, waiting, leased, dead, errors, failures, completed, clock, types, hosts, recurring, schedules, triggers, control, index,
  signal = unpack(KEYS)

-- #include next-arguments.lua
-- #include time.lua

local function isKnown(id)
  return redis.pcall('HEXISTS', jobs, id) == 1 or (tonumber(redis.pcall('ZSCORE', completed, id) or 0) or 0) > now
end

local function add(key, kind, name, value, keyExpiry, expiry)
  local isFirst = keyExpiry ~= '0' and call('EXISTS', key) == 0
  if kind == 'zset' then
    call('ZADD', key, 'GT', value, name)
  elseif call('HSETNX', key, name, value) == 1 and expiry ~= '0' then
    call('HPEXPIREAT', key, expiry, 'FIELDS', 1, name)
  end
  if isFirst then
    call('PEXPIREAT', key, keyExpiry)
  elseif keyExpiry ~= '0' then
    call('PEXPIREAT', key, keyExpiry, 'GT')
  end
end

local isPartOfJob = {[jobs] = true, [states] = true, [waiting] = true, [leased] = true, [dead] = true, [errors] = true, [failures] = true}
local keysOf, ids = {}, {}
while hasArguments() do
  local key, kind, name, value, keyExpiry, expiry = nextArguments(6) -- repeated
  if isPartOfJob[key] and keysOf[name] == nil then
    keysOf[name] = not isKnown(name) and {}
    table.insert(ids, name)
  end
  if not isPartOfJob[key] or keysOf[name] then add(key, kind, name, value, keyExpiry, expiry) end
  if isPartOfJob[key] and keysOf[name] then keysOf[name][key] = true end
end

-- An export is no snapshot, so it can miss a job that moves from one sorted set to another. Such a job becomes due now.
local hasJobs = false
for _, id in ipairs(ids) do
  local has = keysOf[id]
  if has and has[jobs] and has[states] then
    hasJobs = true
    if not (has[waiting] or has[leased] or has[dead]) then call('ZADD', waiting, now, id) end
  end
end
if hasJobs then
  call('DEL', index)
  if call('EXISTS', signal) == 0 then call('RPUSH', signal, 1) end
end
return 1
