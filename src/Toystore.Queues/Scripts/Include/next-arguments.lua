-- Reads the arguments in groups, for a script whose number of arguments varies.

local argumentsRead = 0

local function hasArguments() return argumentsRead < #ARGV end

local function nextArguments(count)
  argumentsRead = argumentsRead + count
  return unpack(ARGV, argumentsRead - count + 1, argumentsRead)
end
