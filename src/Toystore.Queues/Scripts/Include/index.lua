-- The index by which a host finds its jobs among those of other types. A receiver takes due jobs from the front of `waiting`, and *parks*
-- each that it cannot run now: the job stays in `waiting`, and gets an entry in the index. So the parked jobs are exactly the first of
-- `waiting`, nobody scans them twice, and a queue with one type has no index at all.
--
--   waiting   refund1  mail1  refund2 | mail2  refund3     the index has three entries, so a scan begins at mail2
--   index     MAIL 10:01 mail1,  REFUND 10:00 refund1,  REFUND 10:02 refund2
--
-- An entry is a hash of the job's *kind* (its type, and the mark of a worker of 0.9.0 that has declined it, since both releases must agree
-- on the entries), its due time and its id. A step of the clock or an edit by hand can change `waiting` without the index, so receivers
-- check it as they go, and drop it when it is wrong. Dropping it is always safe: the next scans build it again.

local function kindOf(state)
  return string.sub(redis.sha1hex((state.name or '') .. ' ' .. (state.type or '') .. ' ' .. (state.declined or '')), 1, 12)
end

local function entryOf(id, state, due) return kindOf(state) .. string.format('%019.4f', tonumber(due)) .. id end
