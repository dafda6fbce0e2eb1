-- Stores receipts for the rows that have none, so that relays skip them. Takes the receipt of each row. Returns 1 if any row is withdrawn,
-- and otherwise 0.

-- #include next-keys.lua
-- #include receipts.lua

local isWithdrawn = 0
while hasKeys() do
  local receipt = nextKeys(1) -- repeated
  redis.call('SET', receipt, 'withdrawn', 'NX', 'EX', outboxReceiptSeconds)
  if redis.call('GET', receipt) == 'withdrawn' then isWithdrawn = 1 end
end
return isWithdrawn
