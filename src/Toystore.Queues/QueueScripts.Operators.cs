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
        local done, isPaused = tonumber(call('HGET', clock, 'done') or 0), call('HEXISTS', control, 'paused')
        local leases, schedules = call('ZCOUNT', leased, now + 1, '+inf'), call('HLEN', prefix .. 'recurring')
        return {now, counts(), isPaused, done, now - oldest, shown, call('HVALS', types), stranded(live), leases, schedules}
        """;

    /// <summary>Goes on with the search of <see cref="Describe"/> for stranded jobs. Arguments: a <see cref="JobCursor"/>.</summary>
    public const string FindStranded = $$"""
        {{WideHeader}}
        {{States}}
        {{Matching}}
        {{Hosts}}
        {{Seeking}}
        local function slice(from, to) return call('ZRANGE', waiting, from, to, 'WITHSCORES') end
        local first = countBefore(slice, call('ZCARD', waiting), tonumber(ARGV[1]), ARGV[2], true)
        return searchWaiting((readHosts()), {}, first)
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
