namespace Toystore.Queues;

/// <content>The scripts by which the console and the command line show and change a queue.</content>
internal static partial class QueueScripts
{
    /// <summary>Returns the parts of a <see cref="QueueReport"/>.</summary>
    public const string Describe = $$"""
        {{WideHeader}}
        {{States}}
        {{Counting}}
        {{Entries}}
        {{Heads}}
        {{Matching}}
        {{Hosts}}
        local live, shown = readHosts(), {}
        for _, host in ipairs(live) do
          local hostTypes = {}
          for _, consumer in ipairs(host.consumers) do table.insert(hostTypes, consumer.type) end
          table.insert(shown, {host.name, host.seen, hostTypes})
        end
        local oldest = math.floor(math.min(scoreAt(waiting, 0) or now, scoreAt(leased, 0) or now, now))
        local done = tonumber(call('HGET', clock, 'done') or 0)
        return {now, counts(), call('HEXISTS', control, 'paused'), done, now - oldest, shown, call('HVALS', types), stranded(live)}
        """;

    /// <summary>
    /// Returns where the next page begins (-1 after the last), and a page of jobs. Arguments: a <see cref="JobState"/>, the number of jobs
    /// to skip, and the size of the page. Retries are found among the delayed jobs, of which one call reads at most 1,000.
    /// </summary>
    public const string ListJobs = $$"""
        {{WideHeader}}
        {{States}}
        {{Details}}
        local wanted, skip, size = ARGV[1], tonumber(ARGV[2]), tonumber(ARGV[3])
        local ready = call('ZCOUNT', waiting, '-inf', now + 1 - step)
        local source, first, count = waiting, ready, call('ZCARD', waiting) - ready
        if wanted == 'Ready' then first, count = 0, ready end
        if wanted == 'Running' then source, first, count = leased, 0, call('ZCARD', leased) end
        local stop = math.min(count, skip + (wanted == 'Retrying' and 1000 or size))
        local found = skip < stop and call('ZRANGE', source, first + skip, first + stop - 1, 'WITHSCORES') or {}
        local page = {}
        for i = 1, #found, 2 do
          if #page == size then break end
          local id, state = found[i], stateOf(found[i])
          if wanted ~= 'Retrying' or state.attempts > 0 then
            local due, payload = wanted == 'Running' and state.due or found[i + 1], call('HGET', jobs, id) or ''
            local shown = state.name or state.type or ''
            table.insert(page, {id, shown, tonumber(due), state.attempts, errorOf(id, state), string.sub(payload, 1, 4000), #payload})
          end
          skip = skip + 1
        end
        return {skip < count and skip or -1, page}
        """;

    /// <summary>Makes a waiting job due. Argument: its id. Returns 1 if it was there.</summary>
    public const string RunNow = $$"""
        {{WideHeader}}
        {{States}}
        {{Scheduling}}
        {{Entries}}
        {{Parking}}
        local source = waiting
        {{Take}}
        if tonumber(score) < now + 1 then
          call('ZADD', waiting, score, id)
        else
          schedule(id, state, now)
        end
        parkIfInFront(id, state)
        if hasNewKind then signalParked() end
        noteTime()
        wake()
        return 1
        """;

    /// <summary>
    /// Deletes a job that is waiting or running. A handler's token is cancelled when its lease is next renewed. Argument: the job's id.
    /// Returns 1 if it was there.
    /// </summary>
    public const string CancelEvenIfRunning = $$"""
        {{WideHeader}}
        local source = call('ZSCORE', leased, ARGV[1]) and leased or waiting
        {{Delete}}
        """;

    /// <summary>Stops handing out jobs. Those that are running go on.</summary>
    public const string Pause = $$"""
        {{WideHeader}}
        call('HSET', control, 'paused', 1)
        return 1
        """;

    /// <summary>Hands out jobs again.</summary>
    public const string Resume = $$"""
        {{WideHeader}}
        {{Scheduling}}
        {{Parking}}
        if call('HDEL', control, 'paused') == 1 and call('EXISTS', jobs) == 1 then
          wake()
          signalParked()
        end
        return 1
        """;
}
