namespace Toystore.Queues;

/// <content>
/// The scripts of schedules. The hash <c>recurring</c> has the time up to which each is enqueued, as in 0.8.0. The hash <c>schedules</c>
/// has its versions: each expression and zone, with the time from which it applies.
/// </content>
internal static partial class QueueScripts
{
    /// <summary>
    /// Notes that a host has some schedules. Arguments: the name and the version of each. Returns the time, and for each schedule the time
    /// up to which it is enqueued and the time from which this version applies.
    /// </summary>
    /// <remarks>
    /// A version that has not been seen for three minutes while another was is forgotten, so a rollback counts as a change too. An outage
    /// or a step of the clock counts as one minute. Times in the future come from a clock that has been corrected since.
    /// </remarks>
    public const string ReadSchedules = $$"""
        local recurring, schedules = unpack(KEYS)
        local call, time = redis.call, redis.call('TIME')
        local now = time[1] * 1000 + math.floor(time[2] / 1000)
        local horizon = now + {{ClockSteps.SkewMilliseconds}}
        local function sinceOf(name, version, isStored)
          local stored = call('HGET', schedules, name)
          local schedule = cjson.decode(stored or '{"versions":{} }')
          local own, isChanged = schedule.versions[version], false
          if not own or own.since > horizon then
            for _, other in pairs(schedule.versions) do other.seen = now end
            own, isChanged = {since = isStored and not stored and 0 or now, seen = now}, true
            schedule.versions[version] = own
          end
          local gap = now - own.seen
          local unwatched = math.abs(gap) > 60000 and gap - 60000 or 0
          for key, other in pairs(schedule.versions) do
            if key ~= version then
              other.seen = math.min(now, other.seen + unwatched)
              if now - other.seen > 180000 then schedule.versions[key] = nil end
              isChanged = isChanged or math.abs(gap) > 30000 or not schedule.versions[key]
            end
          end
          if isChanged then
            own.seen = now
            call('HSET', schedules, name, cjson.encode(schedule))
          end
          return own.since
        end
        local found = {}
        for i = 1, #ARGV, 2 do
          local done = tonumber(call('HGET', recurring, ARGV[i]))
          local since = sinceOf(ARGV[i], ARGV[i + 1], done ~= nil)
          if not done or done > horizon then
            done = now
            call('HSET', recurring, ARGV[i], done)
          end
          table.insert(found, {done, since})
        end
        return {now, found}
        """;

    /// <summary>
    /// Enqueues the occurrences that no other host has. Arguments for each: the schedule's name, the time of the occurrence, and the job's
    /// id, payload, type and capacity. Returns how many it has dealt with, which is fewer than all if the queue is full.
    /// </summary>
    public const string EnqueueOccurrences = $$"""
        {{Header}}
        {{States}}
        {{Scheduling}}
        local recurring, count = KEYS[#KEYS], 0
        for i = 1, #ARGV, 6 do
          local name, due, id, payload, jobType, capacity = unpack(ARGV, i, i + 5)
          if tonumber(call('HGET', recurring, name) or 0) < tonumber(due) then
            if not isKnown(id) then
              if call('HLEN', jobs) >= tonumber(capacity) then break end
              call('HSET', jobs, id, payload)
              schedule(id, {attempts = 0, type = jobType}, now)
              noteTime()
              wake()
            end
            call('HSET', recurring, name, due)
          end
          count = count + 1
        end
        return count
        """;
}
