-- Stops handing out jobs. Those that are running go on. Returns 1.

local jobs, states, waiting, leased, dead, completed, signal, clock, index, control = unpack(KEYS)

redis.call('HSET', control, 'paused', 1)
return 1
