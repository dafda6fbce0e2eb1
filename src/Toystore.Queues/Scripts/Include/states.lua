-- Reads and writes the state of a job: its type, attempts, lease, last error and trace context.
-- Keys: states.

-- #include time.lua

local function stateOf(id) return cjson.decode(call('HGET', states, id) or '{"attempts":0}') end

local function save(id, state) call('HSET', states, id, cjson.encode(state)) end

local function newState(class, name) return {attempts = 0, type = class, name = name ~= '' and name or nil} end
