-- Returns 1 if a row of an outbox has a receipt, and otherwise 0.

local receipt = unpack(KEYS)

return redis.call('EXISTS', receipt)
