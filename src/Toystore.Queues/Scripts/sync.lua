-- Runs a SyncRequest: settles jobs, renews leases, takes back expired ones, and leases the jobs that are due. Returns the parts of a
-- SyncReply; false if this request or a later one has run already.
--
--   host           the receiver's machine and process
--   token          the token of the leases that this request takes
--   sequence       the number of this request, from 1
--   answered       the number of the last request whose reply arrived
--   isolates       1 if the jobs run beside others, and the receiver runs a suspect alone
--   consumersJson  the receiver's consumers (Consumer.ToJson)
--
-- Then follow, for each consumer, the number of jobs that it wants; `settlements` times a job, its token, a SettleAction, and an error in
-- brief and in detail; and `renewals` times a job and its token.
--
-- The receipt records the last request that ran. Suppose the reply to request 5 is lost. Request 6 then says "answered: 4", so the script
-- puts back the jobs that 5 leased, and confirms the settlements of 5 again. If 5 was only delayed, and arrives after 6, it does nothing.

-- #include next-arguments.lua

local jobs, states, waiting, leased, dead, completed, signal, clock, index, control, receipt = unpack(KEYS)
local host, token, sequence, answered, isolates, consumersJson, settlements, renewals = nextArguments(8)
sequence, answered, isolates = tonumber(sequence), tonumber(answered), isolates == '1'
local consumers, free = cjson.decode(consumersJson), 0
for i, consumer in ipairs(consumers) do
  local wanted = nextArguments(1) -- repeated
  consumer.number, consumer.free = i, tonumber(wanted)
  free = free + consumer.free
end

local batchMax, bytesMax, completedMax, waitMax = 100, 1048576, 100000, 10000
local settled, renewed, received, deadLettered = {}, {}, {}, {}
local record = {sequence = sequence, token = token, received = {}, settled = {}}
local hasScheduled, completions = false, 0

-- #include time.lua
-- #include receipts.lua
-- #include states.lua
-- #include scheduling.lua
-- #include counting.lua
-- #include parking.lua
-- #include sync-settling.lua
-- #include sync-leasing.lua
-- #include sync-rewinding.lua

local last = cjson.decode(call('GET', receipt) or '{"sequence":0,"settled":{}}')
if last.sequence >= sequence then return false end
if last.sequence > answered then
  for _, id in ipairs(last.received) do settle(id, last.token, 'Release') end
end
local isRewinding = rewind()

for i = 1, tonumber(settlements) do
  local id, holder, action, problem, detail = nextArguments(5) -- repeated
  local name = holder .. ' ' .. action .. ' ' .. id
  record.settled[name] = last.settled[name] or settle(id, holder, action, problem, now, detail)
  settled[i] = record.settled[name] and 1 or 0
end
for i = 1, tonumber(renewals) do
  local id, holder = nextArguments(2) -- repeated
  local state = stateOf(id)
  renewed[i] = state.token == holder and 1 or 0
  if renewed[i] == 1 then call('ZADD', leased, 'GT', now + state.lease, id) end
end
if completions > 0 then
  local stale = math.max(call('ZCOUNT', completed, '-inf', now), call('ZCARD', completed) - completedMax)
  if stale > 0 then call('ZREMRANGEBYRANK', completed, 0, math.min(stale, 2 * batchMax) - 1) end
  call('PEXPIREAT', completed, scoreAt(completed, -1))
  call('HINCRBY', clock, 'done', completions)
end

local isPaused = call('HEXISTS', control, 'paused') == 1
if free > 0 then takeBackExpired() end
if free > 0 and not isPaused then
  leaseParked()
  leaseUnparked()
end

if #settled + #renewed + #received > 0 or hasScheduled then noteTime() end
local latest = (isRewinding or isFull()) and now or now + waitMax
local nextDue = not isPaused and scoreAt(waiting, call('ZCARD', index)) or latest
local wait = math.max(0, math.floor(math.min(nextDue, scoreAt(leased, 0) or latest, latest)) - now)
if wait > 0 and free > 0 then
  if call('EXISTS', signal) == 1 then call('DEL', signal) end
elseif wait == 0 or hasScheduled then
  wake()
end
if hasNewKind then signalParked() end
if #settled > 0 or #received > 0 or sequence > answered + 1 then
  call('SET', receipt, cjson.encode(record), 'PX', receiptMilliseconds)
end
return {settled, renewed, received, deadLettered, wait, counts(), tonumber(call('HGET', control, 'parkings') or 0)}
