namespace Toystore.Queues;

/// <content>
/// The scripts by which hosts make themselves known. The hash <c>types</c> has every name of every type that a host has registered, with
/// the name by which the type is shown, until an operator forgets it. The hash <c>hosts</c> has the hosts, each of which counts as live
/// for 45 s after its last announcement.
/// </content>
internal static partial class QueueScripts
{
    /// <summary>
    /// Registers the types of a host, and notes that it is live. Arguments: its id, its name and its consumers. Returns the types of the
    /// jobs that no live host can run, with their numbers.
    /// </summary>
    /// <remarks>
    /// Also checks a page of the index. Receivers check only its ends and heads, which misses a job that a worker of 0.8.0 has put back
    /// while it took another.
    /// </remarks>
    public const string Announce = $$"""
        {{WideHeader}}
        {{States}}
        {{Scheduling}}
        {{Entries}}
        {{Heads}}
        {{Parking}}
        {{Matching}}
        {{Hosts}}
        local consumers = cjson.decode(ARGV[3])
        for _, consumer in ipairs(consumers) do
          for name in pairs(consumer.names) do
            local shown = call('HGET', types, name)
            if not shown or consumer.isNamed and shown ~= consumer.type then call('HSET', types, name, consumer.type) end
          end
        end
        call('HSET', hosts, ARGV[1], cjson.encode({name = ARGV[2], seen = now, consumers = consumers}))
        call('PEXPIRE', hosts, liveTime)
        local live, gone = readHosts()
        for _, id in ipairs(gone) do call('HDEL', hosts, id) end

        local parked = call('ZCARD', index)
        if parked > 0 then
          local first = math.floor(now / 15000) % math.ceil(parked / 100) * 100
          local page = call('ZRANGE', waiting, first, math.min(first + 100, parked) - 1, 'WITHSCORES')
          for i = 1, #page, 2 do
            if not isParked(page[i], page[i + 1]) then
              call('DEL', index)
              wake()
              break
            end
          end
        end
        return stranded(live)[1]
        """;

    /// <summary>Notes that a host has stopped. Key: <c>hosts</c>. Argument: its id.</summary>
    public const string Leave = "return redis.call('HDEL', KEYS[1], ARGV[1])";

    /// <summary>
    /// Forgets a type with all of its names. Argument: one of its names. Returns 1 if it was registered, 0 if not, and -1 if a live host
    /// has it.
    /// </summary>
    public const string ForgetType = $$"""
        {{WideHeader}}
        {{Hosts}}
        if call('EXISTS', receipt) == 1 then return 1 end
        local shown = call('HGET', types, ARGV[1])
        if not shown then return 0 end
        local inUse = {}
        for _, host in ipairs((readHosts())) do
          for _, consumer in ipairs(host.consumers) do
            for name in pairs(consumer.names) do inUse[name] = true end
          end
        end
        if inUse[ARGV[1]] then return -1 end
        local all = call('HGETALL', types)
        for i = 1, #all, 2 do
          if all[i + 1] == shown and not inUse[all[i]] then call('HDEL', types, all[i]) end
        end
        call('SET', receipt, 1, 'PX', {{ReceiptMilliseconds}})
        return 1
        """;

    // A job is stranded if it is due or its lease has expired, and no live host would take it. Parked jobs are counted by the index. A busy
    // host parks nothing, so the others are read one by one: 1,000 in a call, and only after five seconds, so that a queue whose hosts keep
    // up costs nothing. Without any host, callers of ReceiveAsync may be at work, and QueueReport.IsUnattended decides.
    private const string Hosts = """
        local liveTime = 45000
        local function readHosts()
          local live, gone, all = {}, {}, call('HGETALL', hosts)
          for i = 1, #all, 2 do
            local host = cjson.decode(all[i + 1])
            if host.seen > now - liveTime and host.seen <= horizon then table.insert(live, host) else table.insert(gone, all[i]) end
          end
          return live, gone
        end
        local function isStranded(live, state)
          for _, host in ipairs(live) do
            for _, consumer in ipairs(host.consumers) do
              if rankOf(consumer, state) > 0 then return false end
            end
          end
          return true
        end
        local function search(live, found, entries)
          local kinds = {}
          for i = 1, #entries, 2 do
            local state = stateOf(entries[i])
            local kind = (state.name or '') .. ' ' .. (state.type or '')
            if not kinds[kind] then
              kinds[kind] = {state.name or state.type or '', 0}
              if isStranded(live, state) then table.insert(found, kinds[kind]) end
            end
            kinds[kind][2] = kinds[kind][2] + 1
          end
        end
        local function searchWaiting(live, found, first)
          local count = call('ZCOUNT', waiting, '-inf', now - 5000)
          local entries = first < count and call('ZRANGE', waiting, first, math.min(first + 1000, count) - 1, 'WITHSCORES') or {}
          search(live, found, entries)
          return {found, first + 1000 < count and {entries[#entries], entries[#entries - 1]} or {} }
        end
        local function stranded(live)
          local found = {}
          for _, head in ipairs(allHeads()) do
            if not head.isStale and isStranded(live, head.state) then
              local count = call('ZLEXCOUNT', index, '[' .. head.kind, '(' .. head.kind .. '~')
              table.insert(found, {head.state.name or head.state.type or '', count})
            end
          end
          if #live == 0 and #found == 0 then return {found, {} } end
          search(live, found, call('ZRANGEBYSCORE', leased, '-inf', now - 5000, 'WITHSCORES', 'LIMIT', 0, 1000))
          return searchWaiting(live, found, call('ZCARD', index))
        end
        """;
}
