-- Notes that a host has some schedules. Takes the name, cron expression and time zone of each. Returns the time, for each schedule the time
-- after which it has occurrences, and the triggers of all schedules.
--
-- A version that has not been seen for three minutes while another was is forgotten, so a downgrade counts as a change too. An outage or a
-- step of the clock counts as one minute. Times in the future come from a clock that has been corrected since.

local recurring, schedules, triggers = unpack(KEYS)

-- #include next-arguments.lua
-- #include time.lua
-- #include schedules.lua

local function sinceOf(name, cron, zone, isStored)
  local schedule, version = scheduleOf(name), cron .. ' ' .. zone
  local own, isChanged = schedule.versions[version], false
  if not own or own.since > horizon then
    local isFirst = not next(schedule.versions)
    for _, other in pairs(schedule.versions) do other.seen = now end
    own, isChanged = {cron = cron, zone = zone, since = isStored and isFirst and 0 or now, seen = now}, true
    schedule.versions[version] = own
  end
  local gap = now - own.seen
  local unwatched = math.abs(gap) > 60000 and gap - 60000 or 0
  for key, other in pairs(schedule.versions) do
    if key ~= version then
      other.seen = math.min(now, other.seen + unwatched)
      if now - other.seen > 180000 then schedule.versions[key] = nil end
      isChanged = isChanged or not schedule.versions[key]
    end
  end
  if isChanged or math.abs(gap) > 30000 then
    own.seen = now
    saveSchedule(name, schedule)
  end
  return schedule.isPaused and now or own.since
end

local starts = {}
while hasArguments() do
  local name, cron, zone = nextArguments(3) -- repeated
  local done = tonumber(call('HGET', recurring, name))
  local since = sinceOf(name, cron, zone, done ~= nil)
  if not done or done > horizon then
    done = now
    skipToNow(name, scheduleOf(name))
  end
  table.insert(starts, math.max(done, since))
end
return {now, starts, call('HGETALL', triggers)}
