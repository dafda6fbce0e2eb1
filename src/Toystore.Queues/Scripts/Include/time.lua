-- The leader's time in Unix milliseconds, and `call`. No node's clock is beyond `horizon`, so a later time comes from a clock that has been
-- corrected since. Jobs of the same millisecond are a `step` apart, so that they keep their order.
-- `skewMilliseconds` is a constant of QueueScripts.cs.

local call, time = redis.call, redis.call('TIME')
local now = time[1] * 1000 + math.floor(time[2] / 1000)
local horizon = now + skewMilliseconds
local step = 1 / 1024
