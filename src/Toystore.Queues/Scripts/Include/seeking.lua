-- Counts the entries of a list that come before a score and an id, whether or not that job is still there. `slice` returns ids and scores
-- by rank.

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
