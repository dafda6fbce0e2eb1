-- Notes that the host `hostId` has stopped. Returns 1 if it was listed, and otherwise 0.

local hosts = unpack(KEYS)
local hostId = unpack(ARGV)

return redis.call('HDEL', hosts, hostId)
