-- Reads and writes schedules. `recurring` has the time up to which each is enqueued: that of its last job, unless it is the one to which
-- the schedule has skipped. `schedules` has whether it is paused, and its versions: each expression and zone, with the time from which it
-- applies. A host notes its version once a minute. Only the application can make a job, so a trigger is a request in `triggers`, which the
-- next host fulfils.
-- Keys: recurring, schedules.

-- #include time.lua

local function scheduleOf(name) return cjson.decode(call('HGET', schedules, name) or '{"versions":{}}') end

local function saveSchedule(name, schedule) call('HSET', schedules, name, cjson.encode(schedule)) end

local function lastOf(name, schedule)
  local done = tonumber(call('HGET', recurring, name) or 0)
  return math.max(schedule.last or 0, done ~= schedule.skippedTo and done <= horizon and done or 0)
end

local function skipToNow(name, schedule)
  schedule.last, schedule.skippedTo = lastOf(name, schedule), now
  saveSchedule(name, schedule)
  call('HSET', recurring, name, now)
end

local function isInUse(version) return now - version.seen <= 120000 end
