-- The part of sync.lua that leases due jobs. Parked jobs are older than all others, so they go first.
-- Of sync.lua, it reads host, token, isolates, batchMax and bytesMax, and changes consumers, free, received and record.

-- #include time.lua
-- #include states.lua
-- #include heads.lua
-- #include parking.lua
-- #include matching.lua

local bytes = 0

local function isFull() return #received >= batchMax or bytes >= bytesMax end

-- A job waits for the consumer that suits it best, even if that one is busy.
local function consumerFor(state)
  local best, chosen = 1, nil
  for _, consumer in ipairs(consumers) do
    local rank = rankOf(consumer, state)
    if rank > best then best, chosen = rank, nil end
    if rank == best and consumer.free > 0 then chosen = chosen or consumer end
  end
  return chosen
end

local function lease(id, state, due, consumer)
  local payload = call('HGET', jobs, id)
  call('ZREM', waiting, id)
  if not payload then return call('HDEL', states, id) end
  state.attempts, state.token, state.due = state.attempts + 1, token, due
  state.lease, state.rules, state.shared = consumer.lease, consumer.rules, isolates and token or nil
  state.run = string.format('%s %.0f %s', token, now, host)
  save(id, state)
  call('ZADD', leased, now + consumer.lease, id)
  table.insert(record.received, id)
  local waited = now - math.floor(tonumber(due))
  local isSuspect = state.excused and state.attempts >= consumer.rules[1] and 1 or 0
  local parent, trace, name = state.traceparent or '', state.tracestate or '', state.name or ''
  table.insert(received, {id, payload, state.attempts, waited, parent, trace, state.type or '', isSuspect, consumer.number, name})
  consumer.free, free, bytes = consumer.free - 1, free - 1, bytes + #payload
end

local function leaseParked()
  if call('EXISTS', index) == 0 then return end
  local heads, parked = allHeads(), call('ZCARD', index)
  local edge = call('ZRANGE', waiting, parked - 1, parked, 'WITHSCORES')
  if not edge[1] or not isParked(edge[1], edge[2]) or edge[3] and isParked(edge[3], edge[4]) then return call('DEL', index) end
  while not isFull() do
    local oldest
    for i, head in ipairs(heads) do
      if head.isStale then return call('DEL', index) end
      if consumerFor(head.state) and (not oldest or tonumber(head.due) < tonumber(heads[oldest].due)) then oldest = i end
    end
    if not oldest then return end
    local head = table.remove(heads, oldest)
    call('ZREM', index, head.entry)
    lease(head.id, head.state, head.due, consumerFor(head.state))
    heads[#heads + 1] = headOf(head.kind)
  end
end

-- A scan reads at most 500 jobs, and the next request goes on with it.
local function leaseUnparked()
  local scanned = 0
  while free > 0 and not isFull() and scanned < 500 do
    local first, size = call('ZCARD', index), math.min(math.max(free, scanned), batchMax)
    local page = call('ZRANGE', waiting, first, first + size - 1, 'WITHSCORES')
    for i = 1, #page, 2 do
      local id, due = page[i], page[i + 1]
      if free == 0 or isFull() or tonumber(due) >= now + 1 then return end
      local state = stateOf(id)
      local consumer = consumerFor(state)
      if consumer then
        lease(id, state, due, consumer)
      elseif not park(id, state, due) then
        return call('DEL', index)
      end
    end
    if #page < 2 * size then return end
    scanned = scanned + size
  end
end
