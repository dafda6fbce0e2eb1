-- Lists a page of jobs. Returns the counts, the number of jobs that were passed to reach the cursor, the jobs beyond it with their scores,
-- and the cursor from which to go on. Retries are found among the delayed jobs, of which one call reads at most 1,000.
--
--   wanted                 a JobState
--   ascending              1 for ascending scores, and otherwise 0
--   cursorScore, cursorId  a JobCursor, or two empty strings
--   pageSize               the number of jobs to return at most

local jobs, states, waiting, leased, dead, completed, signal, clock, index, control = unpack(KEYS)
local wanted, ascending, cursorScore, cursorId, pageSize = unpack(ARGV)

-- #include time.lua
-- #include states.lua
-- #include counting.lua
-- #include reports.lua
-- #include seeking.lua

local isAscending, score, size = ascending == '1', tonumber(cursorScore), tonumber(pageSize)
local all = counts()
local lists = {Ready = {waiting, 0, all[1]}, Running = {leased, 0, all[3]}, Dead = {dead, 0, all[4]}}
local source, first, count = unpack(lists[wanted] or {waiting, all[1], all[2]})
local function slice(from, to) return call('ZRANGE', source, first + from, first + to, 'WITHSCORES') end

-- Every renewal reorders `leased`, so running jobs are sorted by their starts here. The workers' concurrency bounds their number.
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
  local before = countBefore(slice, count, score, cursorId, isAscending)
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
