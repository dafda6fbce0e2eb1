-- Counts the jobs: ready, delayed, running and dead, as in WorkQueueCounts.
-- Keys: waiting, leased, dead.

-- #include time.lua

local function scoreAt(key, rank)
  local score = call('ZRANGE', key, rank, rank, 'WITHSCORES')[2]
  return score and tonumber(score)
end

local function counts()
  local ready = call('ZCOUNT', waiting, '-inf', now + 1 - step)
  return {ready, call('ZCARD', waiting) - ready, call('ZCARD', leased), call('ZCARD', dead)}
end
