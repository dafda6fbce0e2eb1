-- The common beginning of the queue's keys. Keys that most calls do not use are made from it, since a key that is passed costs a read.
-- Keys: jobs.

local prefix = string.sub(jobs, 1, -#'jobs' - 1)
