-- Hands out jobs again. Returns 1.

local jobs, states, waiting, leased, dead, completed, signal, clock, index, control = unpack(KEYS)

-- #include time.lua
-- #include scheduling.lua
-- #include parking.lua

if call('HDEL', control, 'paused') == 1 and call('EXISTS', jobs) == 1 then
  wake()
  signalParked()
end
return 1
