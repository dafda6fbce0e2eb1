namespace Toystore.Queues;

/// <content>
/// The scripts of schedules. The hash <c>recurring</c> has the time up to which each is enqueued, as in 0.8.0. The hash <c>schedules</c>
/// has whether it is paused, and its versions: each expression and zone, with the time from which it applies. Only
/// the application can make a job, so a trigger is a request in the hash <c>triggers</c>, which the next host fulfils.
/// </content>
internal static partial class QueueScripts
{
    /// <summary>
    /// Notes that a host has some schedules. Arguments: the name, expression and zone of each. Returns the time, for each schedule the
    /// time after which it has occurrences, and the triggers of all schedules.
    /// </summary>
    /// <remarks>
    /// A version that has not been seen for three minutes while another was is forgotten, so a downgrade counts as a change too. An outage
    /// or a step of the clock counts as one minute. Times in the future come from a clock that has been corrected since.
    /// </remarks>
    public const string ReadSchedules = $$"""
        {{ScheduleHeader}}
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
        for i = 1, #ARGV, 3 do
          local done = tonumber(call('HGET', recurring, ARGV[i]))
          local since = sinceOf(ARGV[i], ARGV[i + 1], ARGV[i + 2], done ~= nil)
          if not done or done > horizon then
            done = now
            skipToNow(ARGV[i], scheduleOf(ARGV[i]))
          end
          table.insert(starts, math.max(done, since))
        end
        return {now, starts, call('HGETALL', triggers)}
        """;

    /// <summary>
    /// Enqueues the occurrences that no other host has. Arguments for each: the schedule's name, the time of the occurrence, 1 if it is
    /// triggered, and the job's id, payload, class, stable name and capacity. Returns how many it has dealt with, which is fewer than all
    /// if the queue is full.
    /// </summary>
    public const string EnqueueOccurrences = $$"""
        {{Header}}
        {{States}}
        {{Scheduling}}
        {{Schedules}}
        local count = 0
        for i = 1, #ARGV, 8 do
          local name, due, triggered, id, payload, class, stableName, capacity = unpack(ARGV, i, i + 7)
          local stored = scheduleOf(name)
          local isDue = tonumber(call('HGET', recurring, name) or 0) < tonumber(due) and not stored.isPaused
          if triggered == '1' then isDue = call('HGET', triggers, name) == due end
          if isDue then
            if not isKnown(id) then
              if call('HLEN', jobs) >= tonumber(capacity) then break end
              call('HSET', jobs, id, payload)
              schedule(id, newState(class, stableName), now)
              noteTime()
              wake()
            end
            if triggered == '1' then
              call('HDEL', triggers, name)
              stored.last = tonumber(due)
              saveSchedule(name, stored)
            else
              call('HSET', recurring, name, due)
            end
          end
          count = count + 1
        end
        return count
        """;

    /// <summary>Returns the time, the next cursor, and a page of <see cref="ScheduleReport"/>s. Argument: a cursor, at first 0.</summary>
    public const string ListSchedules = $$"""
        {{ScheduleHeader}}
        local found, page = call('HSCAN', recurring, ARGV[1], 'COUNT', 200), {}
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
        """;

    /// <summary>
    /// Changes a schedule. Arguments: its name, and a <see cref="ScheduleAction"/>. Returns 1 if it was there, 0 if not, and -1 if a host
    /// has a schedule that is to be removed.
    /// </summary>
    public const string ChangeSchedule = $$"""
        {{ScheduleHeader}}
        local receipt, name, action = KEYS[1], ARGV[1], ARGV[2]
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
        call('SET', receipt, 1, 'PX', {{ReceiptMilliseconds}})
        return 1
        """;

    private const string ScheduleHeader = $$"""
        {{Time}}
        {{Schedules}}
        """;

    // The three hashes are the last keys. A host notes its version of a schedule once a minute. The time in `recurring` is that of
    // its last job, unless it is the one to which the schedule has skipped.
    private const string Schedules = """
        local recurring, schedules, triggers = unpack(KEYS, #KEYS - 2)
        local function scheduleOf(name) return cjson.decode(call('HGET', schedules, name) or '{"versions":{} }') end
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
        """;
}
