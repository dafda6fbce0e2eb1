namespace Toystore.Queues;

/// <content>The scripts that look jobs up and list them.</content>
internal static partial class QueueScripts
{
    /// <summary>
    /// Returns a <see cref="JobReport"/>, or an empty list if the id is unknown. Arguments: the id, and the bytes of the payload to return.
    /// </summary>
    public const string FindJob = $$"""
        {{WideHeader}}
        {{States}}
        {{Details}}
        {{Reporting}}
        local id = ARGV[1]
        for _, source in ipairs({waiting, leased, dead}) do
          if call('ZSCORE', source, id) then return reportOf(id, stateOf(id), source, tonumber(ARGV[2])) end
        end
        if tonumber(call('ZSCORE', completed, id) or 0) > now then return {id, 'Completed'} end
        return {}
        """;

    /// <summary>
    /// Returns the counts, the number of jobs that were passed to reach a cursor, the jobs beyond it with their scores, and the cursor from
    /// which to go on. Arguments: a <see cref="JobState"/>, 1 for ascending scores, a <see cref="JobCursor"/> or two empty strings, and the
    /// number of jobs. Retries are found among the delayed jobs, of which one call reads at most 1,000.
    /// </summary>
    /// <remarks>
    /// Every renewal reorders <c>leased</c>, so running jobs are sorted by their starts here. The workers' concurrency bounds their number.
    /// </remarks>
    public const string ListJobs = $$"""
        {{WideHeader}}
        {{States}}
        {{Counting}}
        {{Details}}
        {{Reporting}}
        {{Seeking}}
        local wanted, isAscending, score, size = ARGV[1], ARGV[2] == '1', tonumber(ARGV[3]), tonumber(ARGV[5])
        local all = counts()
        local lists = {Ready = {waiting, 0, all[1]}, Running = {leased, 0, all[3]}, Dead = {dead, 0, all[4]} }
        local source, first, count = unpack(lists[wanted] or {waiting, all[1], all[2]})
        local function slice(from, to) return call('ZRANGE', source, first + from, first + to, 'WITHSCORES') end
        if wanted == 'Running' then
          local ids, starts = call('ZRANGE', leased, 0, -1), {}
          for _, id in ipairs(ids) do
            local state = stateOf(id)
            starts[id] = math.floor(tonumber(runOf(state) or state.due or 0))
          end
          table.sort(ids, function(one, other) return starts[one] < starts[other] or starts[one] == starts[other] and one < other end)
          slice = function(from, to)
            local found = {}
            for i = from + 1, to + 1 do
              table.insert(found, ids[i])
              table.insert(found, string.format('%.0f', starts[ids[i]]))
            end
            return found
          end
        end

        local passed = 0
        if score then
          local before = countBefore(slice, count, score, ARGV[4], isAscending)
          passed = isAscending and before or count - before
        end
        local length = math.min(count - passed, wanted == 'Retrying' and 1000 or size)
        local from = isAscending and passed or count - passed - length
        local found, page, cursor = length > 0 and slice(from, from + length - 1) or {}, {}, {}
        for i = 1, length do
          local at = 2 * (isAscending and i or length + 1 - i)
          local id, state = found[at - 1], stateOf(found[at - 1])
          if wanted ~= 'Retrying' or state.attempts > 0 then table.insert(page, {found[at], reportOf(id, state, source, 1000)}) end
          cursor = passed + i < count and {found[at], id} or {}
          if #page == size then break end
        end
        return {all, passed, page, cursor}
        """;

    // A worker of 0.9.0 leaves the `run` of an earlier attempt in the state, so a run counts only with its own token.
    private const string Reporting = """
        local function runOf(state)
          local token, start, host = string.match(state.run or '', '^(%S+) (%d+) (.*)$')
          if token and token == state.token then return start, host end
        end
        local function reportOf(id, state, source, bytes)
          local score = tonumber(call('ZSCORE', source, id))
          local name = source == dead and 'Dead' or source == leased and 'Running' or score < now + 1 and 'Ready'
          local due = source == waiting and score or source == leased and tonumber(state.due or 0) or 0
          local start, host = runOf(state)
          local payload = bytes > 0 and call('HGET', jobs, id) or ''
          return {
            id, name or state.attempts > 0 and 'Retrying' or 'Delayed', state.name or state.type or '', state.attempts, due,
            errorOf(id, state), string.sub(payload, 1, bytes), #payload, source == dead and score or 0, tonumber(start or 0), host or '',
            source == leased and score <= now and 1 or 0
          }
        end
        """;

    // Counts the entries of a list that come before a score and an id, whether or not that job is still there. `slice` returns ids and
    // scores by rank.
    private const string Seeking = """
        local function countBefore(slice, count, score, id, countsEqual)
          local low, high = 0, count
          while low < high do
            local middle = math.floor((low + high) / 2)
            local entry = slice(middle, middle)
            local at = tonumber(entry[2])
            local isBefore = at < score or at == score and (entry[1] < id or countsEqual and entry[1] == id)
            if isBefore then low = middle + 1 else high = middle end
          end
          return low
        end
        """;
}
