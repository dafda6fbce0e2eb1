-- Changes the schedule `name`. Returns 1 if it was there, 0 if not, and -1 if a host has a schedule that is to be removed.
--
--   action  a ScheduleAction

local receipt, recurring, schedules, triggers = unpack(KEYS)
local name, action = unpack(ARGV)

-- #include time.lua
-- #include receipts.lua
-- #include schedules.lua

if call('EXISTS', receipt) == 1 then return 1 end
if call('HEXISTS', recurring, name) == 0 then return 0 end
local schedule = scheduleOf(name)
if action == 'Trigger' then
  call('HSETNX', triggers, name, now)
elseif action == 'Remove' then
  for _, version in pairs(schedule.versions) do
    if isInUse(version) then return -1 end
  end
  for _, key in ipairs({recurring, schedules, triggers}) do call('HDEL', key, name) end
elseif action == 'Pause' then
  schedule.isPaused = true
  saveSchedule(name, schedule)
elseif schedule.isPaused then
  schedule.isPaused = nil
  skipToNow(name, schedule)
end
call('SET', receipt, 1, 'PX', receiptMilliseconds)
return 1
