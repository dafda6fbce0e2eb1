-- The lifetimes of receipts. A receipt records that a call has run, so that repeating the call does nothing.

-- A caller's receipt has to outlast its retries (QueueCommands.RetryTime).
local receiptMilliseconds = 120000

-- An outbox keeps a receipt for each row. A job's id would not keep a row from being enqueued twice, since ids are forgotten soon, and
-- cancelling frees them.
local outboxReceiptSeconds = 30 * 86400
