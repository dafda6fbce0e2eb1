namespace Toystore.Queues;

/// <content>
/// The index by which a host finds its jobs among those of other types. A receiver takes due jobs from the front of <c>waiting</c>, and
/// <em>parks</em> each that it cannot run now: the job stays in <c>waiting</c>, and gets an entry in the index. So the parked jobs are
/// exactly the first of <c>waiting</c>, nobody scans them twice, and a queue with one type has no index at all.
/// <code>
/// waiting   refund1  mail1  refund2 | mail2  refund3     the index has three entries, so a scan begins at mail2
/// index     MAIL 10:01 mail1,  REFUND 10:00 refund1,  REFUND 10:02 refund2
/// </code>
/// An entry is a hash of the job's <em>kind</em> (its type, and the mark of a worker of 0.9.0 that has declined it, since both releases
/// must agree on the entries), its due time and its id. Producers and workers of 0.8.0 change <c>waiting</c> without the index, so
/// receivers check it as they go, and drop it when it is wrong.
/// </content>
internal static partial class QueueScripts
{
    private const string Entries = """
        local function kindOf(state)
          return string.sub(redis.sha1hex((state.name or '') .. ' ' .. (state.type or '') .. ' ' .. (state.declined or '')), 1, 12)
        end
        local function entryOf(id, state, due) return kindOf(state) .. string.format('%019.4f', tonumber(due)) .. id end
        """;

    // The head of a kind is its oldest parked job.
    private const string Heads = """
        local function headIn(from, to)
          local entry = call('ZRANGEBYLEX', index, from, to, 'LIMIT', 0, 1)[1]
          if not entry then return nil end
          local id = string.sub(entry, 32)
          local head = {entry = entry, kind = string.sub(entry, 1, 12), id = id, state = stateOf(id), due = call('ZSCORE', waiting, id)}
          head.isStale = not head.due or entryOf(id, head.state, head.due) ~= entry
          return head
        end
        local function headOf(kind) return headIn('[' .. kind, '(' .. kind .. '~') end
        local function allHeads()
          local heads, head = {}, headIn('-', '+')
          while head and #heads < 1000 do
            table.insert(heads, head)
            head = headIn('(' .. head.kind .. '~', '+')
          end
          return heads
        end
        """;

    // A host that cannot run a due job must clear the signal, or it would spin. So those that can are woken by a second one: each waits
    // on the list whose number is in `control`, which then gets an item that nobody clears, and the number goes up.
    private const string Parking = """
        local function isParked(id, due) return call('ZSCORE', index, entryOf(id, stateOf(id), due)) ~= false end
        local function signalParked()
          local list = prefix .. 'receipt:parked:' .. (call('HINCRBY', control, 'parkings', 1) - 1)
          call('RPUSH', list, 1)
          call('PEXPIRE', list, 10000)
        end
        local hasNewKind, parkedKinds = false, {}
        local function park(id, state, due)
          local entry = entryOf(id, state, due)
          local kind = string.sub(entry, 1, 12)
          if not parkedKinds[kind] and call('ZLEXCOUNT', index, '[' .. kind, '(' .. kind .. '~') == 0 then hasNewKind = true end
          parkedKinds[kind] = true
          return call('ZADD', index, 0, entry) == 1
        end
        local function parkIfInFront(id, state)
          local parked = call('ZCARD', index)
          if parked > 0 and call('ZRANK', waiting, id) < parked then park(id, state, call('ZSCORE', waiting, id)) end
        end
        """;

    // A stable name decides if both the job and the consumer have one, since another type may have got the old name of a class.
    // The rank says how well a consumer suits a job: its own class, another of its names, its nearest base type, any type, or 0 for not.
    private const string Matching = """
        local function isOwn(consumer, state)
          if state.name and consumer.names[state.name] then return true end
          if state.name and consumer.isNamed then return false end
          return (state.type or '') == '' or consumer.names[state.type] == true
        end
        local function isAmong(subtypes, name, class)
          return name and subtypes[name] or subtypes[class] == 'Unnamed' or subtypes[class] and not name
        end
        local function definitionOf(name) return name and string.match(name, '^[^%[]*') end
        local function isDerived(consumer, state)
          if isAmong(consumer.derived, state.name, state.type) then return true end
          return string.sub(state.type, -2) ~= '[]' and isAmong(consumer.generic, definitionOf(state.name), definitionOf(state.type))
        end
        local function rankOf(consumer, state)
          if isOwn(consumer, state) then return consumer.class == state.type and 2000 or 1000 end
          if consumer.derived and isDerived(consumer, state) then return 2 + consumer.depth end
          return consumer.takes == 'All' and 1 or 0
        end
        """;
}
