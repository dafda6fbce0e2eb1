namespace Toystore.Queues;

/// <content>
/// The scripts of outboxes, which keep a receipt for each row. A job's id would not keep a row from being enqueued twice, since ids are
/// forgotten soon, and cancelling frees them.
/// </content>
internal static partial class QueueScripts
{
    /// <summary>Returns the time of the queue's leader, in Unix milliseconds.</summary>
    public const string ReadTime = $$"""
        {{Header}}
        return now
        """;

    /// <summary>
    /// Enqueues the rows that have no receipt, whose keys follow those of the queue. Arguments: a deadline and the capacity, and for each
    /// row its job's id, payload, class, stable name, due time, and trace parent and state. Returns how many rows it has dealt with,
    /// which is fewer than all if the queue is full; false after the deadline.
    /// </summary>
    public const string EnqueueFromOutbox = $$"""
        {{Header}}
        {{States}}
        {{Scheduling}}
        if now > tonumber(ARGV[1]) then return false end
        local rows = (#ARGV - 2) / 7
        for row = 1, rows do
          local id, payload, class, name, due, parent, trace = unpack(ARGV, 7 * row - 4, 7 * row + 2)
          local rowReceipt = KEYS[#KEYS - rows + row]
          if call('EXISTS', rowReceipt) == 0 then
            if not isKnown(id) then
              if call('HLEN', jobs) >= tonumber(ARGV[2]) then return row - 1 end
              local state = newState(class, name)
              if parent ~= '' then state.traceparent, state.tracestate = parent, trace end
              call('HSET', jobs, id, payload)
              schedule(id, state, math.max(now, tonumber(due)), due ~= '0' and tonumber(due) or nil)
              noteTime()
              wake()
            end
            call('SET', rowReceipt, 1, 'EX', {{OutboxReceiptSeconds}})
          end
        end
        return rows
        """;

    /// <summary>
    /// Stores receipts for the rows that have none, so that relays skip them. Keys: the receipts. Returns 1 if any row is withdrawn.
    /// </summary>
    public const string WithdrawOutboxRows = $$"""
        local isWithdrawn = 0
        for _, receipt in ipairs(KEYS) do
          redis.call('SET', receipt, 'withdrawn', 'NX', 'EX', {{OutboxReceiptSeconds}})
          if redis.call('GET', receipt) == 'withdrawn' then isWithdrawn = 1 end
        end
        return isWithdrawn
        """;

    /// <summary>Returns 1 if a row has a receipt, which is the only key.</summary>
    public const string HasOutboxReceipt = "return redis.call('EXISTS', KEYS[1])";

    /// <summary>Lets the receipts of deleted rows expire in ten minutes. Keys: the receipts.</summary>
    public const string ShortenOutboxReceipts = """
        for _, receipt in ipairs(KEYS) do redis.call('EXPIRE', receipt, 600, 'LT') end
        return 1
        """;

    private const string OutboxReceiptSeconds = "30 * 86400";
}
