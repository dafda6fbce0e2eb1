-- Looks the job `id` up. Returns a JobReport, or an empty list if the id is unknown.
--
--   payloadBytesMax  the bytes of the payload to return

local jobs, states, waiting, leased, dead, completed, signal, clock, index, control = unpack(KEYS)
local id, payloadBytesMax = unpack(ARGV)

-- #include time.lua
-- #include states.lua
-- #include reports.lua

for _, source in ipairs({waiting, leased, dead}) do
  if call('ZSCORE', source, id) then return reportOf(id, stateOf(id), source, tonumber(payloadBytesMax)) end
end
if tonumber(call('ZSCORE', completed, id) or 0) > now then return {id, 'Completed'} end
return {}
