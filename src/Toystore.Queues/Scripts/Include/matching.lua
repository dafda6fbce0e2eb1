-- Matches jobs with consumers (Consumer.cs). A stable name decides if both the job and the consumer have one, since another type may have
-- got the old name of a class.

local function isOwn(consumer, state)
  if state.name and consumer.names[state.name] then return true end
  if state.name and consumer.isNamed then return false end
  return (state.type or '') == '' or consumer.names[state.type] == true
end

local function isAmong(subtypes, name, class)
  return name and subtypes[name] or subtypes[class] == 'Unnamed' or subtypes[class] and not name
end

local function definitionOf(name) return name and string.match(name, '^[^%[]*') end

local function isDerived(consumer, state)
  if isAmong(consumer.derived, state.name, state.type) then return true end
  return string.sub(state.type, -2) ~= '[]' and isAmong(consumer.generic, definitionOf(state.name), definitionOf(state.type))
end

-- Returns how well a consumer suits a job: its own class, another of its names, its nearest base type, any type, or 0 for not.
local function rankOf(consumer, state)
  if isOwn(consumer, state) then return consumer.class == state.type and 2000 or 1000 end
  if consumer.derived and isDerived(consumer, state) then return 2 + consumer.depth end
  return consumer.takes == 'All' and 1 or 0
end
