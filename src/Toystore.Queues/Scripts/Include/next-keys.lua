-- Reads the keys in groups, for a script whose number of keys varies.

local keysRead = 0

local function hasKeys() return keysRead < #KEYS end

local function nextKeys(count)
  keysRead = keysRead + count
  return unpack(KEYS, keysRead - count + 1, keysRead)
end
