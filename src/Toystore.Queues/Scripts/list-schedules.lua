-- Lists a page of the schedules. Returns the time, the next cursor, and the parts of each ScheduleReport.
--
--   cursor  that of the last call, at first 0

local recurring, schedules, triggers = unpack(KEYS)
local cursor = unpack(ARGV)

-- #include time.lua
-- #include schedules.lua

local found, page = call('HSCAN', recurring, cursor, 'COUNT', 200), {}
for i = 1, #found[2], 2 do
  local name = found[2][i]
  local schedule, versions = scheduleOf(name), {}
  for _, version in pairs(schedule.versions) do
    table.insert(versions, {version.cron, version.zone, isInUse(version) and 1 or 0})
  end
  local triggered = tonumber(call('HGET', triggers, name) or 0)
  table.insert(page, {name, lastOf(name, schedule), schedule.isPaused and 1 or 0, triggered, versions})
end
return {now, found[1], page}
