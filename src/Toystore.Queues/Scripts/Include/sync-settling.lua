-- The part of sync.lua that ends leases. A lease records the rules of its type, since any host may take it back: attempts, first and
-- longest delay, and deduplication window. A job whose worker has died is not blamed if other jobs ran beside it. Its last attempts then
-- run alone (JobGate), and those count.
-- Of sync.lua, it reads token, consumers and batchMax, and changes deadLettered, completions and hasScheduled.

-- #include time.lua
-- #include states.lua
-- #include scheduling.lua
-- #include parking.lua
-- #include matching.lua
-- #include errors.lua

local actions = {}

local function takeRules(state)
  local rules = state.rules
  for _, consumer in ipairs(consumers) do
    if not rules and isOwn(consumer, state) then rules = consumer.rules end
  end
  rules, state.rules = rules or consumers[1].rules, nil
  return {attempts = rules[1], delay = rules[2], delayMax = rules[3], window = rules[4]}
end

local function retry(id, state, rules, failedAt)
  local delay = math.min(rules.delay * 2 ^ math.min(state.attempts - 1, 40), math.max(rules.delay, rules.delayMax))
  local jitter = tonumber(string.sub(redis.sha1hex(id .. token), 1, 4), 16) / 65536
  schedule(id, state, failedAt + math.ceil(delay * (1 - jitter / 2)))
  parkIfInFront(id, state)
  hasScheduled = true
end

function actions.Complete(id, state, rules)
  call('HDEL', jobs, id)
  call('HDEL', states, id)
  dropDetail(id, state)
  call('ZADD', completed, now + rules.window, id)
  completions = completions + 1
end

function actions.DeadLetter(id, state)
  save(id, state)
  local before = call('ZREVRANGEBYSCORE', dead, horizon, now, 'WITHSCORES', 'LIMIT', 0, 1)[2]
  call('ZADD', dead, before and before + step or now, id)
  table.insert(deadLettered, {id, state.error})
end

function actions.Abandon(id, state, rules, failedAt)
  if state.attempts - (state.excused or 0) >= rules.attempts then return actions.DeadLetter(id, state) end
  retry(id, state, rules, failedAt)
end

function actions.Expire(id, state, rules, failedAt)
  if state.attempts >= rules.attempts then return actions.DeadLetter(id, state) end
  retry(id, state, rules, failedAt)
end

function actions.Excuse(id, state, rules, failedAt)
  state.excused = (state.excused or 0) + 1
  retry(id, state, rules, failedAt)
end

function actions.Release(id, state)
  state.attempts = state.attempts - 1
  save(id, state)
  call('ZADD', waiting, tonumber(state.due) > horizon and now or state.due, id)
  parkIfInFront(id, state)
  hasScheduled = true
end

local function settle(id, holder, action, problem, at, detail)
  local state = stateOf(id)
  if state.token ~= holder then return false end
  state.shared = action == 'Share' and holder or nil
  if action == 'Isolate' or action == 'Share' then
    save(id, state)
    return true
  end
  if action ~= 'Complete' and action ~= 'Release' then noteError(id, state, problem, detail) end
  state.token, state.run = nil, nil
  call('ZREM', leased, id)
  actions[action](id, state, takeRules(state), at)
  return true
end

local function takeBackExpired()
  local expired = call('ZRANGEBYSCORE', leased, '-inf', now, 'WITHSCORES', 'LIMIT', 0, batchMax)
  for i = 1, #expired, 2 do
    local problem = 'The lease expired: the worker died, hung or lost its connection.'
    local state = stateOf(expired[i])
    local action = state.shared and state.shared == state.token and 'Excuse' or 'Expire'
    settle(expired[i], state.token, action, problem, tonumber(expired[i + 1]))
  end
end
