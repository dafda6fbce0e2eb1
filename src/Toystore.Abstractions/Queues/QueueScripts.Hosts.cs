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
        return stranded(live)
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

    // A job is stranded if it is parked, and no live host would take it.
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
        local function stranded(live)
          local found = {}
          for _, head in ipairs(allHeads()) do
            local isStranded = not head.isStale
            for _, host in ipairs(live) do
              for _, consumer in ipairs(host.consumers) do isStranded = isStranded and rankOf(consumer, head.state) == 0 end
            end
            if isStranded then
              table.insert(found, {head.state.name or head.state.type or '', call('ZLEXCOUNT', index, '[' .. head.kind, '(' .. head.kind .. '~')})
            end
          end
          return found
        end
        """;
}
