-- Lets the receipts of deleted rows expire in ten minutes. Takes the receipt of each row. Returns 1.

-- #include next-keys.lua

while hasKeys() do
  local receipt = nextKeys(1) -- repeated
  redis.call('EXPIRE', receipt, 600, 'LT')
end
return 1
